// CacheBackend: keeps the logins of another backend for a short time.
#pragma once

#include <deque>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include "absl/container/flat_hash_map.h"

#include "auth/counters.h"
#include "auth/settings.h"
#include "base/clock.h"
#include "broker/access/authenticator.h"

namespace warren::auth {

// Logins with the same credentials from the same address get the same principal, and so share the
// answers that it remembers. Never keeps errors. The keys are salted digests of the credentials.
//
// Thread safety: any thread.
class CacheBackend final : public broker::AuthBackend {
 public:
  static constexpr size_t kLoginsMax = 10'000;  // Then the oldest one is dropped.

  // Borrows `settings` and `clock`.
  CacheBackend(std::shared_ptr<broker::AuthBackend> backend, const Settings* settings,
               const base::Clock* clock);

  std::string_view name() const override { return backend_->name(); }
  void LogIn(const broker::Credentials& credentials, const broker::Peer& peer,
             broker::LoginFn done) override;
  void Stop() override { backend_->Stop(); }

  void Clear();
  BackendCounters counters() const;  // Of the logins that the cache has answered.

 private:
  std::string KeyOf(const broker::Credentials& credentials, const broker::Peer& peer) const;
  void DropOld();  // Requires: the mutex is locked.

  const std::shared_ptr<broker::AuthBackend> backend_;
  const Settings& settings_;
  const base::Clock& clock_;
  const std::string salt_;
  mutable std::mutex mutex_;  // Guards the following members.
  absl::flat_hash_map<std::string, broker::Login> logins_;
  std::deque<std::pair<base::MonotonicTime, std::string>> keys_by_age_;
  uint64_t clears_ = 0;
  CallCounts hits_;
};

}  // namespace warren::auth
