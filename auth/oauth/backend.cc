#include "auth/oauth/backend.h"

#include <condition_variable>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "auth/oauth/browser_login.h"
#include "auth/oauth/token.h"
#include "auth/oauth/token_user.h"
#include "auth/oauth/verifier.h"
#include "base/containers/fair_queue.h"
#include "base/status_macros.h"
#include "base/threads/thread_name.h"
#include "base/threads/timed_wait.h"

namespace warren::auth::oauth {
namespace {

// Logins without an answer, with up to 32 MiB. An address gets more only while it has fewer bytes
// than are free, so its forged tokens leave room for others.
struct PendingLogins {
  struct Entry {
    base::Secret token = {};
    std::string address = {};
    broker::LoginFn done = nullptr;
  };
  std::vector<Entry> all = {};
  size_t bytes = 0;
  std::map<std::string, size_t> bytes_by_address = {};

  bool HasRoom(const std::string& address) const {
    const auto own = bytes_by_address.find(address);
    return bytes + (own == bytes_by_address.end() ? 0 : own->second) < size_t{32} << 20;
  }
  void Add(Entry entry) {
    const size_t size = entry.token.Reveal().size() + 1024;
    bytes += size;
    bytes_by_address[entry.address] += size;
    all.push_back(std::move(entry));
  }
  // Returns the room of logins that were moved to `finished`.
  void Release(const PendingLogins& finished) {
    bytes -= finished.bytes;
    for (const auto& [address, size] : finished.bytes_by_address) {
      if ((bytes_by_address[address] -= size) == 0) bytes_by_address.erase(address);
    }
  }
};

broker::Login Undecided(const char* why) { return {.why_not = why, .is_error = true}; }

// Only a token with a valid signature can be costly, so the subject needs no verification here.
base::Share ShareOf(const PendingLogins::Entry& entry) {
  const absl::StatusOr<Token> token = ParseToken(entry.token.Reveal());
  return {.owner = token.ok() ? TextIn(token->claims, "sub").substr(0, UINT8_MAX) : ""};
}

void VerifyAll(PendingLogins logins, const Verifier& verifier, Verifier::Attempt attempt,
               const base::Clock& clock, PendingLogins* waiting) {
  for (PendingLogins::Entry& entry : logins.all) {
    std::optional<broker::Login> login =
        verifier.Verify(entry.token.Reveal(), attempt, clock.WallNow());
    if (login) {
      entry.done(*std::move(login));
    } else if (!waiting->HasRoom(entry.address)) {
      entry.done(Undecided("too many logins are waiting for the provider's keys"));
    } else {
      waiting->Add(std::move(entry));
    }
  }
}

}  // namespace

struct Backend::Shared {
  std::mutex mutex;
  std::condition_variable changed;
  std::shared_ptr<const Verifier> verifier;
  std::shared_ptr<const BrowserLogin> browser_login;
  PendingLogins arrived;
  bool has_download_ended = false;
  bool is_stopped = false;
};

Backend::Backend(net::HttpClient* http, base::Logger log, const base::Clock* clock)
    : http_(http),
      log_(std::move(log)),
      clock_(clock == nullptr ? system_clock_ : *clock),
      shared_(std::make_shared<Shared>()) {}

Backend::~Backend() { Stop(); }

absl::StatusOr<std::shared_ptr<Backend>> Backend::Create(Settings settings, net::HttpClient* http,
                                                         base::Logger log,
                                                         const base::Clock* clock) {
  std::shared_ptr<Backend> backend(new Backend(http, std::move(log), clock));
  WARREN_RETURN_IF_ERROR(backend->Reload(std::move(settings)));
  return backend;
}

absl::Status Backend::Reload(Settings settings) {
  const auto on_end = [weak = std::weak_ptr(shared_)] {
    const std::shared_ptr<Shared> shared = weak.lock();
    if (shared == nullptr) return;
    const std::lock_guard lock(shared->mutex);
    shared->has_download_ended = true;
    shared->changed.notify_one();
  };
  std::unique_lock lock(shared_->mutex);
  const std::shared_ptr<const Verifier> previous = shared_->verifier;
  lock.unlock();  // Shards must not wait for the key files.
  WARREN_ASSIGN_OR_RETURN(
      Verifier verifier,
      Verifier::Create(std::move(settings), {http_, log_, on_end}, previous.get()));
  WARREN_ASSIGN_OR_RETURN(BrowserLogin login, BrowserLogin::Create(verifier.settings(), http_));
  lock.lock();
  shared_->verifier = std::make_shared<const Verifier>(std::move(verifier));
  shared_->browser_login = std::make_shared<const BrowserLogin>(std::move(login));
  return absl::OkStatus();
}

std::shared_ptr<const BrowserLogin> Backend::browser_login() const {
  const std::lock_guard lock(shared_->mutex);
  return shared_->browser_login;
}

std::string_view Backend::name() const { return kBackendName; }

void Backend::LogIn(const broker::Credentials& credentials, const broker::Peer& peer,
                    broker::LoginFn done) {
  using Kind = broker::Credentials::Kind;
  if (credentials.kind != Kind::kToken && credentials.kind != Kind::kPassword) {
    return done({.why_not = "OAuth 2 needs a token; it cannot look up a user by name"});
  }
  const absl::Status form = CheckForm(credentials.secret.Reveal());
  if (!form.ok()) return done({.why_not = std::string(form.message())});
  std::unique_lock lock(shared_->mutex);
  if (shared_->is_stopped || !shared_->arrived.HasRoom(peer.address)) {
    const char* const why =
        shared_->is_stopped ? "the node is stopping" : "too many tokens at once";
    lock.unlock();
    return done(Undecided(why));
  }
  shared_->arrived.Add({credentials.secret, peer.address, std::move(done)});
  if (!thread_.joinable()) thread_ = std::thread([this] { Work(); });
  shared_->changed.notify_one();
}

void Backend::Work() {
  base::NameThisThread("oauth");
  Shared& shared = *shared_;
  PendingLogins waiting;
  base::FairQueue<std::pair<base::Share, PendingLogins::Entry>> turns({.running_max = 1});
  PendingLogins next;
  for (bool is_stopped = false; !is_stopped || turns.size() > 0;) {
    std::unique_lock lock(shared.mutex);
    shared.arrived.Release(std::exchange(next, {}));  // Tokens count until they are verified.
    base::WaitFor(shared.changed, lock, shared.verifier->settings().key_retry_interval, [&] {
      return shared.is_stopped || shared.has_download_ended || !shared.arrived.all.empty() ||
             turns.size() > 0;
    });
    is_stopped = shared.is_stopped;
    const std::shared_ptr<const Verifier> verifier = shared.verifier;
    auto arrived = std::exchange(shared.arrived.all, {});
    const bool has_download_ended = std::exchange(shared.has_download_ended, false);
    lock.unlock();
    if (has_download_ended) {
      VerifyAll(std::exchange(waiting, {}), *verifier, Verifier::Attempt::kAfterDownload, clock_,
                &waiting);
    }
    for (PendingLogins::Entry& entry : arrived) {
      const base::Share share = ShareOf(entry);
      turns.Push(share, {share, std::move(entry)});
    }
    if (auto turn = turns.Take()) {
      next.Add(std::move(turn->second));
      turns.Finish(turn->first);
    }
    VerifyAll({.all = std::exchange(next.all, {})}, *verifier, Verifier::Attempt::kFirst, clock_,
              &waiting);
    if (!is_stopped) verifier->RefreshKeys();
  }
  for (PendingLogins::Entry& entry : waiting.all) entry.done(Undecided("the node is stopping"));
}

void Backend::Stop() {
  std::unique_lock lock(shared_->mutex);
  shared_->is_stopped = true;
  shared_->changed.notify_one();
  std::thread thread = std::move(thread_);
  lock.unlock();
  if (thread.joinable()) thread.join();
}

}  // namespace warren::auth::oauth
