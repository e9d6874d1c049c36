#include "auth/guarded_backend.h"

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/hash/hash.h"
#include "absl/strings/str_cat.h"

#include "base/text/text.h"

namespace warren::auth {

using broker::AccessRequest;
using broker::Answer;
using broker::Decision;
using broker::Login;

namespace {

// The tags of external users do not depend on the topology.
base::Share ShareOf(const broker::Principal& user) {
  return {.owner = user.identity().ToText(),
          .is_privileged = user.HasTag(*broker::Topology::Empty(), "administrator")};
}

}  // namespace

class GuardedBackend::RememberingPrincipal final
    : public broker::Principal,
      public std::enable_shared_from_this<RememberingPrincipal> {
 public:
  RememberingPrincipal(std::shared_ptr<GuardedBackend> guard, broker::PrincipalPointer user)
      : guard_(std::move(guard)),
        user_(std::move(user)),
        share_(ShareOf(*user_)),
        first_tick_(guard_->calls_.ticks()) {}

  const std::string& name() const override { return user_->name(); }
  const std::string& login_name() const override { return user_->login_name(); }
  std::string_view backend() const override { return user_->backend(); }
  broker::UserIdentity identity() const override { return user_->identity(); }
  std::vector<std::string> Tags(const broker::Topology& topology) const override {
    return user_->Tags(topology);
  }
  // Counts from the login, so that the clients of a node do not all ask at the same time.
  uint64_t version() const override {
    return (guard_->calls_.ticks() - first_tick_) / PendingCalls::kTicksPerRefresh + revocations_ +
           guard_->expirations_ + user_->version();
  }
  std::optional<absl::Duration> check_interval() const override {
    return guard_->settings_.refresh_interval / 4;
  }
  std::string Explain(const AccessRequest& request,
                      const broker::Topology& topology) const override {
    return user_->Explain(request, topology);
  }
  Decision Decide(const AccessRequest& request, const broker::Topology& topology,
                  cluster::AccessRules* rules) const override;
  void Ask(const AccessRequest& request, AnswerFn done) const override;

 private:
  static constexpr size_t kResourcesMax = 2048;
  static constexpr size_t kPublishedKeysMax = 256;
  struct Remembered {
    bool is_allowed = false;
    base::MonotonicTime at;
    uint64_t expirations = 0;
    bool is_asked_again = false;
    std::optional<base::MonotonicTime> skipped_since = {};  // See OnSkipped().
  };
  using Answers = absl::flat_hash_map<std::string, Remembered>;
  static constexpr char kIsPublishedKey = 'p';
  static constexpr char kIsBoundKey = 'b';
  static std::string KeyOf(const AccessRequest& request) {
    const char use = request.right == broker::Right::kRead ? kIsBoundKey : kIsPublishedKey;
    return absl::StrCat(
        std::string(1, request.key.empty() ? '-' : use), static_cast<int>(request.kind),
        static_cast<int>(request.right), request.vhost.size(), ",", request.name.size(), ",",
        request.client_id.size(), ",", base::Text(request.vhost), base::Text(request.name),
        base::Text(request.client_id), base::Text(request.key));
  }
  Answers& AnswersFor(const std::string& key) const {
    if (key.front() == kIsPublishedKey) return published_keys_;
    return key.front() == kIsBoundKey ? bound_keys_ : resources_;
  }
  bool WasAllowed(const std::string& key) const;
  void Remember(const std::string& key, const Answer& answer, uint64_t expirations) const;
  void OnSkipped(const std::string& key, base::MonotonicTime began) const;

  const std::shared_ptr<GuardedBackend> guard_;
  const broker::PrincipalPointer user_;
  const base::Share share_;
  const uint64_t first_tick_;
  mutable std::atomic<uint64_t> revocations_ = 0;
  mutable std::mutex mutex_;
  // Guarded by mutex_. Separate, so that many routing keys do not displace the permission of a
  // consumer or a subscriber.
  mutable Answers resources_;
  mutable Answers bound_keys_;
  mutable Answers published_keys_;
};

Decision GuardedBackend::RememberingPrincipal::Decide(const AccessRequest& request,
                                                      const broker::Topology& topology,
                                                      cluster::AccessRules* rules) const {
  // Each change of the catalog makes all channels ask again. This limits the load on the server.
  constexpr absl::Duration kFreshWithoutCache = absl::Seconds(1);
  const Decision decision = user_->Decide(request, topology, rules);
  if (decision != Decision::kPending) return decision;
  const absl::Duration fresh =
      guard_->is_cached_ ? guard_->settings_.cache_time : kFreshWithoutCache;
  const std::string key = KeyOf(request);
  std::unique_lock lock(mutex_);
  const auto found = AnswersFor(key).find(key);
  if (found == AnswersFor(key).end()) return Decision::kPending;
  Remembered& known = found->second;
  if (guard_->clock_.Now() - known.at < fresh && known.expirations == guard_->expirations_) {
    return known.is_allowed ? Decision::kAllowed : Decision::kRefused;
  }
  if (!known.is_allowed || !guard_->calls_.IsSlow()) return Decision::kPending;
  const bool must_ask = !std::exchange(known.is_asked_again, true);
  lock.unlock();
  if (must_ask) Ask(request, nullptr);
  return Decision::kAllowed;
}

void GuardedBackend::RememberingPrincipal::Ask(const AccessRequest& request, AnswerFn done) const {
  constexpr size_t kKeyBytesMax = 1536;  // Only MQTT has names above 255 bytes.
  const std::string key = KeyOf(request);
  if (key.size() > kKeyBytesMax) return done({.reason = "the name is too long"});
  const auto self = shared_from_this();
  const auto answer = std::make_shared<AnswerFn>(std::move(done));
  const auto fail = [self, key, answer](const std::string& why) {
    const bool was_allowed = self->WasAllowed(key);
    self->guard_->log_.Warning("auth.check_failed", {{"backend", self->backend()},
                                                     {"user", self->name()},
                                                     {"allowed", was_allowed},
                                                     {"why", why}});
    (*answer)({.is_allowed = was_allowed, .is_error = !was_allowed, .reason = why});
  };
  const base::MonotonicTime began = guard_->clock_.Now();
  auto start = [self, key, answer, fail, began, asked = request, vhost = std::string(request.vhost),
                name = std::string(request.name), routing_key = std::string(request.key),
                client_id = std::string(request.client_id)](std::optional<uint64_t> id) {
    if (!id) return self->OnSkipped(key, began);
    self->user_->Ask({asked.kind, asked.right, vhost, name, routing_key, client_id},
                     [self, key, answer, fail, began, id = *id,
                      expirations = self->guard_->expirations_.load()](Answer given) {
                       self->Remember(key, given, expirations);
                       self->guard_->Count(&BackendCounters::checks, began, given.is_allowed,
                                           given.is_error);
                       if (!self->guard_->calls_.End(id, given.is_error)) return;
                       if (given.is_error) return fail(given.reason);
                       (*answer)(std::move(given));
                     });
  };
  // A revocation must not wait for the user's questions about new names.
  const bool was_allowed = WasAllowed(key);
  const absl::Status begun = guard_->calls_.Begin(
      {.share = {(was_allowed ? "again " : "first ") + share_.owner, share_.is_privileged},
       .wait = was_allowed ? PendingCalls::kUsualTime : absl::InfiniteDuration(),
       .give_up = fail,
       .start = std::move(start)});
  if (begun.ok()) return;
  OnSkipped(key, began);
  fail(std::string(begun.message()));
}

// The server was not asked, because too many checks were waiting. If it answers those, the user has
// caused the backlog, and must not keep a revoked permission that way.
void GuardedBackend::RememberingPrincipal::OnSkipped(const std::string& key,
                                                     base::MonotonicTime began) const {
  guard_->Count(&BackendCounters::checks, began, /*is_allowed=*/false, /*is_error=*/true);
  const bool is_outage = !guard_->calls_.HasJustAnswered();
  const base::MonotonicTime now = guard_->clock_.Now();
  const std::lock_guard lock(mutex_);
  const auto found = AnswersFor(key).find(key);
  if (found == AnswersFor(key).end()) return;
  Remembered& known = found->second;
  known.is_asked_again = false;
  const base::MonotonicTime since = known.skipped_since.value_or(now);
  known.skipped_since = is_outage ? std::nullopt : std::optional(since);
  if (is_outage || now - since < 2 * guard_->settings_.timeout) return;
  AnswersFor(key).erase(found);
  ++revocations_;
}

bool GuardedBackend::RememberingPrincipal::WasAllowed(const std::string& key) const {
  const std::lock_guard lock(mutex_);
  const auto found = AnswersFor(key).find(key);
  return found != AnswersFor(key).end() && found->second.is_allowed;
}

void GuardedBackend::RememberingPrincipal::Remember(const std::string& key, const Answer& answer,
                                                    uint64_t expirations) const {
  const std::lock_guard lock(mutex_);
  Answers& answers = AnswersFor(key);
  if (const auto found = answers.find(key); found != answers.end()) {
    found->second.is_asked_again = false;
    found->second.skipped_since.reset();
    if (answer.is_error) return;
    if (found->second.is_allowed && !answer.is_allowed) ++revocations_;
    answers.erase(found);
  }
  const bool keeps_refusal = guard_->is_cached_ && guard_->settings_.caches_refusals;
  if (answer.is_error || (!answer.is_allowed && !keeps_refusal)) return;
  if (answers.size() >= (&answers == &published_keys_ ? kPublishedKeysMax : kResourcesMax)) {
    answers.erase(answers.begin());
  }
  answers[key] = {
      .is_allowed = answer.is_allowed, .at = guard_->clock_.Now(), .expirations = expirations};
}

GuardedBackend::GuardedBackend(Kind kind, std::shared_ptr<broker::AuthBackend> backend,
                               const Settings* settings, const base::Clock* clock, base::Logger log)
    : kind_(kind),
      backend_(std::move(backend)),
      settings_(*settings),
      clock_(*clock),
      log_(std::move(log)),
      is_cached_(settings->Uses(Kind::kCache) && settings->cached.Has(kind)),
      counters_{.backend = NameOf(kind)},
      calls_(settings, clock) {}

void GuardedBackend::LogIn(const broker::Credentials& credentials, const broker::Peer& peer,
                           broker::LoginFn done) {
  const base::MonotonicTime began = clock_.Now();
  if (kind_ == Kind::kInternal || kind_ == Kind::kInternalLoopback) {  // It answers at once.
    const bool is_remote =
        !peer.is_loopback && credentials.kind != broker::Credentials::Kind::kStoredUser;
    const auto count = [&](Login login) {
      CountLogin(began, login);
      done(std::move(login));
    };
    if (kind_ == Kind::kInternal || !is_remote) return backend_->LogIn(credentials, peer, count);
    return count({.why_not = "only clients on this machine are accepted"});
  }
  const auto answer = std::make_shared<broker::LoginFn>(std::move(done));
  const size_t key = absl::HashOf(credentials.kind, credentials.user, credentials.secret.Reveal());
  PendingCalls::Call call = LoginCall(key, peer.address);
  call.give_up = [answer](const std::string& why) {
    (*answer)({.why_not = why, .is_error = true});
  };
  call.start = [self = shared_from_this(), credentials, peer, key, answer,
                began](std::optional<uint64_t> id) {
    if (!id) return self->CountLogin(began, {.is_error = true});
    self->backend_->LogIn(credentials, peer, [self, key, answer, began, id = *id](Login login) {
      self->CountLogin(began, login);
      if (login.principal != nullptr) self->RememberCredentials(key, *login.principal);
      if (!self->calls_.End(id, login.is_error)) return;
      // A token contains its permissions.
      if (login.principal != nullptr && self->kind_ != Kind::kOauth) {
        login.principal = std::make_shared<RememberingPrincipal>(self, std::move(login.principal));
      }
      (*answer)(std::move(login));
    });
  };
  const absl::Status begun = calls_.Begin(std::move(call));
  if (begun.ok()) return;
  CountLogin(began, {.is_error = true});
  (*answer)({.why_not = std::string(begun.message()), .is_error = true});
}

PendingCalls::Call GuardedBackend::LoginCall(size_t key, const std::string& address) const {
  const std::lock_guard lock(mutex_);
  const auto user = known_.find(key);
  if (user == known_.end()) return {.kind = PendingCalls::Call::Kind::kLogin, .share = {address}};
  return {.kind = PendingCalls::Call::Kind::kKnownLogin,
          .share = {absl::StrCat(address, " ", user->second.owner), user->second.is_privileged}};
}

void GuardedBackend::RememberCredentials(size_t key, const broker::Principal& user) {
  constexpr size_t kKnownMax = 10'000;
  base::Share share = ShareOf(user);
  const std::lock_guard lock(mutex_);
  if (known_.size() >= kKnownMax && !known_.contains(key)) known_.erase(known_.begin());
  known_[key] = std::move(share);
}

void GuardedBackend::Stop() {
  calls_.Stop();
  backend_->Stop();
}

void GuardedBackend::CountLogin(base::MonotonicTime began, const Login& login) {
  Count(&BackendCounters::logins, began, login.principal != nullptr, login.is_error);
}

void GuardedBackend::Count(CallCounts BackendCounters::*which, base::MonotonicTime began,
                           bool is_allowed, bool is_error) {
  const std::lock_guard lock(mutex_);
  CallCounts& counts = counters_.*which;
  ++(is_allowed ? counts.allowed : is_error ? counts.failed : counts.refused);
  counts.seconds += absl::ToDoubleSeconds(clock_.Now() - began);
}

BackendCounters GuardedBackend::counters() const {
  const std::lock_guard lock(mutex_);
  BackendCounters copy = counters_;
  copy.pending = calls_.size();
  return copy;
}

}  // namespace warren::auth
