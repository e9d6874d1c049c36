// GuardedBackend: protects the clients of a node from a slow or dead backend.
#pragma once

#include <atomic>
#include <memory>
#include <mutex>

#include "auth/counters.h"
#include "auth/pending_calls.h"
#include "auth/settings.h"
#include "base/logging.h"
#include "broker/access/authenticator.h"

namespace warren::auth {

// Counts the calls of a backend, gives each one a deadline, and limits their number.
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

  // All clients ask again at their next use of a permission.
  void ExpireAnswers() { ++expirations_; }
  BackendCounters counters() const;

 private:
  class RememberingPrincipal;
  // Counts a call that has ended.
  void Count(CallCounts BackendCounters::*which, base::MonotonicTime began, bool is_allowed,
             bool is_error);
  void CountLogin(base::MonotonicTime began, const broker::Login& login);

  const Kind kind_;
  const std::shared_ptr<broker::AuthBackend> backend_;
  const Settings& settings_;
  const base::Clock& clock_;
  const base::Logger log_;
  const bool is_cached_;
  std::atomic<uint64_t> expirations_ = 0;
  mutable std::mutex mutex_;
  BackendCounters counters_;  // Guarded by mutex_.
  PendingCalls calls_;
};

}  // namespace warren::auth
