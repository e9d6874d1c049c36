// How long a session waits for the leader of its queue.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

#include "base/back_off.h"
#include "base/monotonic_time.h"
#include "replication/session/session.h"

namespace warren::replication {

inline constexpr int kTimeoutGrowthMax = 1024;

// The attempts of a session that is not attached. Failed attempts lengthen the delay before the
// next one, and unanswered ones its timeout.
//
// Thread safety: a plain value.
class AttachAttempts {
 public:
  uint32_t count() const { return count_; }  // Since the session was last attached.
  base::MonotonicTime deadline() const { return deadline_; }  // Of the attempt, or of the delay.
  base::MonotonicTime since() const { return since_; }

  void BeginSearch(base::MonotonicTime now) { since_ = now; }
  void OnAttempt(const SessionConfig& config, base::MonotonicTime now) {
    deadline_ = now + config.attach_timeout * base::Doubled(1, timeouts_, kTimeoutGrowthMax);
    ++count_;
  }
  void OnTimeout() { ++timeouts_; }
  void WaitUntil(base::MonotonicTime at) { deadline_ = at; }
  absl::Duration NextDelay(const SessionConfig& config) const {
    return base::Doubled(config.retry_min, std::max(count_, 1U) - 1, config.retry_max);
  }
  void Hurry() { count_ = 0; }  // The next attempt follows at once.
  void OnAttached() { count_ = timeouts_ = 0; }

 private:
  base::MonotonicTime deadline_;
  base::MonotonicTime since_;
  uint32_t count_ = 0;
  uint32_t timeouts_ = 0;
};

// The answer that the leader owes to an attached session. Each leader that stays silent doubles the
// time of the next one.
//
// Thread safety: a plain value.
class AnswerWatch {
 public:
  std::optional<base::MonotonicTime> deadline() const { return deadline_; }
  uint32_t silences() const { return silences_; }  // In a row.

  // `bytes` wait to be replicated. If the leader is only busy, repeating them would make that
  // worse.
  void Start(const SessionConfig& config, size_t bytes, base::MonotonicTime now) {
    const auto timeouts = static_cast<int64_t>(1 + bytes / kBytesPerTimeout);
    deadline_ =
        now + config.answer_timeout * timeouts * base::Doubled(1, silences_, kTimeoutGrowthMax);
  }
  void Stop() { deadline_.reset(); }
  // Returns whether the time is over, and counts that.
  bool CountSilence(base::MonotonicTime now) {
    if (!deadline_ || now < *deadline_) return false;
    ++silences_;
    return true;
  }
  void OnCommandExecuted() { silences_ = 0; }

  // A probe repeats the last command. Returns false if the previous one has no answer yet.
  bool BeginProbe() { return !std::exchange(is_probing_, true); }
  void EndProbe() { is_probing_ = false; }

 private:
  static constexpr size_t kBytesPerTimeout = size_t{16} << 20;

  std::optional<base::MonotonicTime> deadline_;
  uint32_t silences_ = 0;
  bool is_probing_ = false;
};

}  // namespace warren::replication
