// PendingCalls: the calls that one backend has not answered yet.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <thread>

#include "absl/status/status.h"

#include "auth/settings.h"
#include "base/callback.h"
#include "base/clock.h"
#include "base/containers/fair_queue.h"

namespace warren::auth {

// Passes calls to the backend in fair shares, and ends the wait of their callers in time. Logins
// and permission checks have separate places, so that neither can displace the other. A call waits
// for a place, and then for its answer, for up to Settings::timeout each, even if its caller has
// stopped waiting before.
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
  static constexpr size_t kUsualPlaces = 128;

  // Borrows the pointers.
  PendingCalls(const Settings* settings, const base::Clock* clock)
      : settings_(*settings), clock_(*clock) {
    SetPlaces(kUsualPlaces);
  }
  ~PendingCalls() { Stop(); }

  // Sets how many logins, and how many checks, the backend gets at a time.
  void SetPlaces(size_t places);

  struct Call {
    // kKnownLogin: the backend has accepted these credentials before.
    enum class Kind : uint8_t { kCheck, kLogin, kKnownLogin };
    Kind kind = Kind::kCheck;
    base::Share share = {};
    absl::Duration wait = absl::InfiniteDuration();
    // Called at most once, if the caller must not wait any longer.
    base::Callback<void(const std::string& why)> give_up = nullptr;
    // Called once, on any thread. Must ask the backend, and call End() with the id when it has
    // answered. nullopt: the call has got no place, and `give_up` was called.
    base::Callback<void(std::optional<uint64_t> id)> start = nullptr;
  };
  // Returns an error, and calls no callback, if there are too many calls.
  absl::Status Begin(Call call);
  // Returns whether the caller still waits, because `give_up` was not called.
  bool End(uint64_t id, bool is_error);
  void Stop();  // Gives up all present and later calls.

  bool IsSlow() const;
  bool HasJustAnswered() const;  // Without an error, within kWaitWhileSilent.
  uint64_t size() const;
  // Increases by kTicksPerRefresh in each Settings::refresh_interval.
  uint64_t ticks() const { return ticks_.load(std::memory_order_relaxed); }

 private:
  struct Pending {
    Call call;
    base::MonotonicTime began;
    std::optional<base::MonotonicTime> started = {};
  };
  using Calls = std::map<uint64_t, Pending>;  // The oldest call is first.
  using Queue = base::FairQueue<uint64_t>;
  Queue& QueueOf(const Call& call) { return call.kind == Call::Kind::kCheck ? checks_ : logins_; }
  absl::Status CheckRoom(const Call& call) const;
  void StartWaiting(std::unique_lock<std::mutex>& lock);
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
  Queue logins_{Queue::Limits()};
  Queue checks_{Queue::Limits()};
  std::multiset<base::MonotonicTime> starts_;  // Of the calls that the backend has.
  std::optional<base::MonotonicTime> answered_;
  std::set<std::thread::id> starting_;  // The threads in StartWaiting().
  bool is_silent_ = false;              // The latest call that ended has timed out.
  bool is_idle_ = false;                // The thread sleeps until the next tick.
  bool is_stopped_ = false;
  std::thread thread_;
};

}  // namespace warren::auth
