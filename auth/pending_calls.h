// PendingCalls: the calls that one backend has not answered yet.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <thread>

#include "absl/container/flat_hash_map.h"
#include "absl/status/statusor.h"

#include "auth/settings.h"
#include "base/callback.h"
#include "base/clock.h"

namespace warren::auth {

// Limits the number of calls, and ends the wait of their callers in time. A call counts as pending
// until its answer or Settings::timeout, even if its caller has stopped waiting before.
//
// Thread safety: any thread. Has one thread, which starts with the first call.
class PendingCalls {
 public:
  // A server that needs longer than this is slow.
  static constexpr absl::Duration kUsualTime = absl::Milliseconds(250);
  // While the server is silent, callers wait only this long. Then the next backend of the chain is
  // reached before clients give up.
  static constexpr absl::Duration kWaitWhileSilent = absl::Seconds(1);
  static constexpr uint64_t kTicksPerRefresh = 8;

  // Borrows the pointers.
  PendingCalls(const Settings* settings, const base::Clock* clock)
      : settings_(*settings), clock_(*clock) {}
  ~PendingCalls() { Stop(); }

  struct Call {
    std::optional<std::string> address = {};  // Of the client. Only logins have one.
    absl::Duration wait = absl::InfiniteDuration();
    // Called at most once, if the caller must not wait any longer.
    base::Callback<void(const std::string& why)> give_up = nullptr;
  };
  // Returns the id of the call, or an error if there are too many.
  absl::StatusOr<uint64_t> Begin(Call call);
  // Returns whether the caller still waits, because `give_up` was not called.
  bool End(uint64_t id, bool is_error);
  void Stop();  // Gives up all present and later calls.

  bool IsSlow() const;
  uint64_t size() const;
  // Increases by kTicksPerRefresh in each Settings::refresh_interval.
  uint64_t ticks() const { return ticks_.load(std::memory_order_relaxed); }

 private:
  struct Pending {
    Call call;
    base::MonotonicTime began;
  };
  using Calls = std::map<uint64_t, Pending>;  // The oldest call is first.
  void Run();
  void GiveUpOverdue(std::unique_lock<std::mutex>& lock);
  Calls::iterator Erase(Calls::iterator call);

  const Settings& settings_;
  const base::Clock& clock_;
  std::atomic<uint64_t> ticks_ = 0;
  mutable std::mutex mutex_;  // Guards the following members.
  std::condition_variable changed_;
  Calls calls_;
  uint64_t last_id_ = 0;
  uint32_t logins_ = 0;
  absl::flat_hash_map<std::string, uint32_t> logins_by_address_;
  bool is_silent_ = false;  // The latest call that ended has timed out.
  bool is_idle_ = false;    // The thread sleeps until the next tick.
  bool is_stopped_ = false;
  std::thread thread_;
};

}  // namespace warren::auth
