#include "replication/transport/grpc/peer_authenticator.h"

#include <utility>

#include "base/text/text.h"
#include "replication/transport/grpc/hmac.h"

namespace warren::replication {
namespace {

constexpr size_t kHalf = kChallengeBytes / 2;
constexpr size_t kPeriodKeyBytes = 32;

// Returns random bytes, followed by a code that identifies them.
std::string MakeChallenge(std::string_view key, std::string_view random, std::string_view client) {
  std::string challenge(random);
  challenge.append(BytesOf(HmacOf(key, {random, client})).substr(0, kHalf));
  return challenge;
}

}  // namespace

bool PeerSecrets::Set(const base::Secret& own, const base::Secret& accepted) {
  const std::pair secrets(own, accepted);
  const std::lock_guard lock(mutex_);
  return std::exchange(secrets_, secrets) != secrets;
}

std::pair<base::Secret, base::Secret> PeerSecrets::both() const {
  const std::lock_guard lock(mutex_);
  return secrets_;
}

PeerAuthenticator::PeerAuthenticator(base::Secret secret, const base::Clock* clock,
                                     base::Logger log)
    : PeerAuthenticator(std::make_shared<PeerSecrets>(std::move(secret)), clock, std::move(log)) {}

PeerAuthenticator::PeerAuthenticator(std::shared_ptr<const PeerSecrets> secrets,
                                     const base::Clock* clock, base::Logger log)
    : secrets_(std::move(secrets)), clock_(clock), log_(std::move(log)) {
  for (Period& period : periods_) period = {RandomBytes(kPeriodKeyBytes), clock->Now(), {}};
}

std::string PeerAuthenticator::NewChallenge(std::string_view client) {
  connections_.CountCall(client);
  const std::lock_guard lock(mutex_);
  BeginPeriodIfDue();
  return MakeChallenge(periods_[0].key, RandomBytes(kHalf), client);
}

absl::StatusOr<CallCipher> PeerAuthenticator::Admit(std::string_view method,
                                                    std::string_view client,
                                                    std::string_view proof) {
  connections_.CountCall(client);
  const std::lock_guard lock(mutex_);
  BeginPeriodIfDue();
  const std::string challenge(proof.substr(0, kChallengeBytes));
  Period* const period = PeriodOf(challenge, client);
  const bool is_valid = period != nullptr && !period->used.contains(challenge);
  if (!is_valid && proof.size() == kCallProofBytes) {
    return absl::UnavailableError("the challenge has expired");
  }
  const auto [own, accepted] = secrets_->both();
  absl::StatusOr<CallCipher> seal = CallCipher::ForServer(own, method, proof);
  if (!seal.ok() && !accepted.empty()) seal = CallCipher::ForServer(accepted, method, proof);
  if (!seal.ok()) {
    LogRefusal(client);
    return seal;
  }
  period->used.insert(challenge);
  connections_.Release(client);
  return seal;
}

void PeerAuthenticator::BeginPeriodIfDue() {
  const base::MonotonicTime now = clock_->Now();
  const absl::Duration age = now - periods_[0].begun;
  if (age < kChallengeLife) return;
  if (age < 2 * kChallengeLife) {
    const base::MonotonicTime begun = periods_[0].begun + kChallengeLife;
    periods_[1] = std::exchange(periods_[0], {RandomBytes(kPeriodKeyBytes), begun, {}});
  } else {
    for (Period& period : periods_) period = {RandomBytes(kPeriodKeyBytes), now, {}};
  }
}

PeerAuthenticator::Period* PeerAuthenticator::PeriodOf(std::string_view challenge,
                                                       std::string_view client) {
  for (Period& period : periods_) {
    if (IsEqual(MakeChallenge(period.key, challenge.substr(0, kHalf), client), challenge)) {
      return &period;
    }
  }
  return nullptr;
}

void PeerAuthenticator::LogRefusal(std::string_view client) {
  const std::string_view host = client.substr(0, client.rfind(':'));
  if (!refusals_.ShouldLog(std::string(host), clock_->Now())) return;
  log_.Warning("peer.refused",
               {{"address", client},
                {"reason", "the caller did not prove that it knows this cluster's secret"}});
}

}  // namespace warren::replication
