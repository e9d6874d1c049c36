// GuardedBackend: protects the clients of a node from a slow or dead backend.
#pragma once

#include <atomic>
#include <cstddef>
#include <memory>
#include <mutex>
#include <string>

#include "absl/container/flat_hash_map.h"

#include "auth/counters.h"
#include "auth/pending_calls.h"
#include "auth/settings.h"
#include "base/logging/logger.h"
#include "broker/access/authenticator.h"

namespace warren::auth {

// Counts the calls of a backend, gives each one a deadline, and charges it to a share. A check is
// charged to its user. A login is charged to its address, because anyone can claim a name. With
// credentials that the backend has accepted before, it has a share of its own at that address.
//
// If a server decides about permissions, each login remembers what the server has allowed. A client
// asks again at the next use after Settings::refresh_interval. If the server fails or is slow then,
// the remembered answer applies. So connected clients continue, but get no new permissions.
//
// Thread safety: any thread.
class GuardedBackend final : public broker::AuthBackend,
                             public std::enable_shared_from_this<GuardedBackend> {
 public:
  // Borrows `settings` and `clock`.
  GuardedBackend(Kind kind, std::shared_ptr<broker::AuthBackend> backend, const Settings* settings,
                 const base::Clock* clock, base::Logger log);

  std::string_view name() const override { return backend_->name(); }
  void LogIn(const broker::Credentials& credentials, const broker::Peer& peer,
             broker::LoginFn done) override;
  void Stop() override;

  void SetPlaces(size_t places) { calls_.SetPlaces(places); }  // See PendingCalls.
  // All clients ask again at their next use of a permission.
  void ExpireAnswers() { ++expirations_; }
  BackendCounters counters() const;

 private:
  class RememberingPrincipal;
  // Counts a call that has ended.
  void Count(CallCounts BackendCounters::*which, base::MonotonicTime began, bool is_allowed,
             bool is_error);
  void CountLogin(base::MonotonicTime began, const broker::Login& login);
  // Returns a call with its kind and share. `key` is a hash of the credentials.
  PendingCalls::Call LoginCall(size_t key, const std::string& address) const;
  void RememberCredentials(size_t key, const broker::Principal& user);

  const Kind kind_;
  const std::shared_ptr<broker::AuthBackend> backend_;
  const Settings& settings_;
  const base::Clock& clock_;
  const base::Logger log_;
  const bool is_cached_;
  std::atomic<uint64_t> expirations_ = 0;
  mutable std::mutex mutex_;
  BackendCounters counters_;  // Guarded by mutex_.
  // Guarded by mutex_. Users by the hash of their credentials. Only decides the order of logins.
  absl::flat_hash_map<size_t, base::Share> known_;
  PendingCalls calls_;
};

}  // namespace warren::auth
