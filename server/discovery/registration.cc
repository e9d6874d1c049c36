#include "server/discovery/registration.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/status_macros.h"
#include "base/threads/thread_name.h"
#include "server/config/value.h"

namespace warren::server {
namespace {

using SeedLock = cluster::Seeds::Lock;

constexpr auto kFirstRegistryTimeout = std::chrono::seconds(2);
constexpr absl::Duration kMemberPauseMax = absl::Seconds(3);
constexpr absl::Duration kNewNodePauseMax = absl::Seconds(1);
constexpr size_t kRegisteredSeedsMax = 256;

}  // namespace

Registration::Registration(const Config& config, Registry::Self self, uint64_t random,
                           const base::Clock* clock, base::Logger log)
    : clock_(clock),
      log_(std::move(log)),
      registers_(config.cluster.registers),
      ttl_min_(config.cluster.discovery == Discovery::kConsul ? config.consul.ttl
                                                              : config.etcd.ttl),
      pause_(std::min(ttl_min_ / 3, kMemberPauseMax)),
      holder_(absl::StrCat(self.name, " ", random)),
      registry_([&] {
        const auto send = [this](net::HttpCall call) { return Send(std::move(call)); };
        return config.cluster.discovery == Discovery::kConsul
                   ? MakeConsul(config.consul, std::move(self), send)
                   : MakeEtcd(config.etcd, std::move(self), send);
      }()),
      seeds_{.addresses = {},
             .is_first = true,
             .expected = config.cluster.target_nodes > 1 ? config.cluster.target_nodes : 0,
             .lock = SeedLock::kMissing,
             .obstacle = registry_->Describe() + " has not answered yet"},
      timeout_(kFirstRegistryTimeout) {}

void Registration::Start(Role role) {
  role_ = role;
  if (!thread_.joinable()) thread_ = std::thread([this] { Run(); });
}

void Registration::Stop() {
  if (!thread_.joinable()) return;
  stops_.Notify();
  http_->Stop();
  thread_.join();
  if (!registers_ || logged_ != absl::StatusCode::kOk) return;
  http_ = std::make_unique<net::HttpClient>();
  timeout_.Reset();
  if (const absl::Status left = registry_->Deregister(); !left.ok()) {
    log_.Warning("discovery.not_deregistered", {{"why", left}});
  }
}

cluster::Seeds Registration::seeds() const {
  const std::lock_guard lock(mutex_);
  return seeds_;
}

void Registration::Run() {
  base::NameThisThread("discovery");
  do {
    const base::MonotonicTime began = clock_->Now();
    const absl::StatusOr<cluster::Seeds> result = Round();
    last_round_ = clock_->Now() - began;
    if (stops_.WaitFor(absl::ZeroDuration())) return;
    Publish(result);
  } while (!stops_.WaitFor(role_ == Role::kMember ? pause_ : std::min(pause_, kNewNodePauseMax)));
}

absl::StatusOr<cluster::Seeds> Registration::Round() {
  WARREN_RETURN_IF_ERROR(Renew());
  WARREN_ASSIGN_OR_RETURN(std::optional<std::string> holder, registry_->ReadLock());
  if (!holder.has_value() && MayCreateLock()) {
    WARREN_RETURN_IF_ERROR(registry_->CreateLock(holder_));
    WARREN_ASSIGN_OR_RETURN(holder, registry_->ReadLock());
  }
  // The entry must outlast a round, however slow the registry is.
  const absl::Duration needed = std::max(ttl_min_, 2 * (last_round_ + pause_));
  if (registers_ && (!ttl_ || *ttl_ < needed || *ttl_ > 4 * needed)) {
    ttl_.reset();
    const absl::Duration ttl = needed == ttl_min_ ? needed : 2 * needed;
    WARREN_RETURN_IF_ERROR(registry_->Register(ttl));
    ttl_ = ttl;
    log_.Info("discovery.registered", {{"registry", registry_->Describe()}, {"ttl", ttl}});
  }
  WARREN_ASSIGN_OR_RETURN(const std::vector<std::string> listed, registry_->List());
  cluster::Seeds found = seeds();
  found.addresses.clear();
  for (const std::string& each : listed) {
    const std::optional<std::string> address = ParseNodeAddress(each);
    if (address && found.addresses.size() < kRegisteredSeedsMax) {
      found.addresses.push_back(*address);
    }
  }
  found.lock = holder == holder_ ? SeedLock::kHeld : SeedLock::kMissing;
  found.obstacle.clear();
  if (holder.has_value() && holder != holder_) {
    found.obstacle = absl::StrCat("a cluster was created before, as the key ", registry_->LockKey(),
                                  " in ", registry_->Describe(),
                                  " shows. Start its nodes. If their data is lost, delete the key");
  } else if (found.addresses.empty()) {
    found.obstacle = registry_->Describe() +
                     " lists no healthy node, not even this one. Check the permission to read";
  }
  return found;
}

absl::Status Registration::Renew() {
  if (!ttl_.has_value()) return absl::OkStatus();
  WARREN_ASSIGN_OR_RETURN(const bool exists, registry_->Renew());
  if (!exists) {
    ttl_.reset();
    works_since_.reset();
  }
  return absl::OkStatus();
}

// The registry may have just started without its data. Running members get time for two rounds.
bool Registration::MayCreateLock() const {
  if (role_ == Role::kMember) return true;
  return wants_lock_ && works_since_ && clock_->Now() >= *works_since_ + 2 * (pause_ + last_round_);
}

void Registration::Publish(const absl::StatusOr<cluster::Seeds>& result) {
  const std::lock_guard lock(mutex_);
  const bool is_new = std::exchange(logged_, result.status().code()) != result.status().code();
  if (result.ok()) {
    seeds_ = *result;
    if (!works_since_) works_since_ = clock_->Now();
    if (is_new) log_.Info("discovery.resumed", {{"registry", registry_->Describe()}});
    return;
  }
  works_since_.reset();
  seeds_.obstacle =
      absl::StrCat(registry_->Describe(), " cannot be used: ", result.status().message());
  if (is_new) log_.Warning("discovery.failed", {{"why", seeds_.obstacle}});
}

absl::StatusOr<net::HttpReply> Registration::Send(net::HttpCall call) {
  call.connect_timeout = call.timeout = absl::FromChrono(timeout_.limit());
  const base::MonotonicTime began = clock_->Now();
  absl::StatusOr<net::HttpReply> reply = http_->SendAndWait(std::move(call));
  if (absl::IsDeadlineExceeded(reply.status())) {
    timeout_.OnTimeout();
    if (stops_.WaitFor(absl::ZeroDuration())) http_->Stop();  // A shutdown waits only once.
  }
  if (reply.ok()) timeout_.OnSuccess(absl::ToChronoNanoseconds(clock_->Now() - began));
  return reply;
}

}  // namespace warren::server
