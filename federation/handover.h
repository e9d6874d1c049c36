// Handover: keeps the order of messages while two runs of a link overlap.
#pragma once

#include <cstdint>
#include <optional>

#include "base/back_off.h"
#include "base/monotonic_time.h"
#include "links/command_channel.h"
#include "links/link_logic.h"

namespace warren::federation {

// A queue that would drop messages or delete itself needs a consumer all the time, so its old link
// goes on until the next one has subscribed. The two share only the brokers. Their lock is an
// exclusive queue in the other cluster, which also ends if its owner fails.
//
//   old run   Lock() ... HasSuccessor(), cancels its consumer, gets its last confirm, Unlock()
//   new run      subscribes with a higher priority, Announce(), keeps its messages ... HasTurn()
//
// The announcement is a second exclusive queue.
// If the other cluster refuses the lock, for example because of a limit, the new run does not wait.
// So the old run must end at once.
//
// Threads: the links' thread. Must live until the connections are closed.
class Handover {
 public:
  Handover(links::LinkRun* run, links::End remote);

  // Returns a consumer priority below those of applications, and above those of earlier runs.
  // If clocks differ or the number wraps, the order stays too: only equal priorities take turns.
  int64_t Priority() const;

  bool HasTurn() const { return turn_ == Turn::kOwn; }
  bool FollowsOldRun() const { return turn_ == Turn::kOldRun; }
  absl::Duration TimeAsFollower() const {
    return run_->Now() - follows_since_.value_or(run_->Now());
  }
  void Announce();  // Shows the old run that this one is ready.

  // Looks for an announcement, sooner if the source's other `consumers` have grown.
  // `may_be_hidden`: a successor would not be among them. After `wait_max`, a further consumer
  // counts as a successor.
  void LookForSuccessor(uint32_t consumers, bool may_be_hidden, absl::Duration wait_max);
  bool has_looked() const { return consumers_.has_value(); }
  bool HasSuccessor() const { return has_successor_; }
  bool HasSubscribedSuccessor() const { return has_successor_ && grown_at_; }
  void Lock() { wants_lock_ = true; }
  void Unlock() { wants_lock_ = false; }
  bool is_locked() const { return is_locked_; }
  bool IsLocking() const { return wants_lock_ && !is_locked_; }

  void Tick();  // Call in each LinkLogic::OnWake().
  void OnConnectionLost();

 private:
  static constexpr absl::Duration kLockPauseMax = absl::Milliseconds(200);

  enum class Turn : uint8_t { kUnknown, kOldRun, kOwn };

  amqp::client::QueueSpec QueueFor(const char* purpose) const;
  void TryLock(links::CommandChannel* commands, bool only_looks);

  links::LinkRun* const run_;
  links::CommandChannel commands_;
  // The connection to the source is not read while the run holds too many bytes.
  std::optional<links::CommandChannel> spare_commands_;
  Turn turn_ = Turn::kUnknown;
  bool wants_lock_ = false;
  bool is_locked_ = false;
  bool is_announced_ = false;
  bool has_sign_ = false;
  bool has_successor_ = false;
  std::optional<uint32_t> consumers_;  // The least number so far.
  std::optional<base::MonotonicTime> grown_at_;
  std::optional<base::MonotonicTime> follows_since_;
  base::MonotonicTime looked_at_;
  base::MonotonicTime idle_at_;  // Of commands_.
  base::MonotonicTime next_attempt_;
  base::BackOff pauses_{absl::Milliseconds(20), kLockPauseMax};  // RabbitMQ logs each refusal.
};

}  // namespace warren::federation
