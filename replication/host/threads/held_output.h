// HeldOutput: the Raft messages and writes of a node that wait for each other.
#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"

#include "base/bytes_chain.h"
#include "base/clock.h"
#include "replication/host/haste.h"
#include "replication/host/threads/shared_rounds.h"
#include "replication/transport/transport.h"

namespace warren::replication {

// All shards share it, so a round needs one frame for each peer and one sync. It has no thread: a
// shard that has added anything calls ReleaseDue() until that has left. So a busy shard delays no
// other one.
//
// Messages of sessions do not pass through it. Each of their frames would begin a round.
//
// Thread safety: any thread.
class HeldOutput {
 public:
  struct Platform {
    const base::Clock* clock = nullptr;
    // A message that it drops is repeated by Raft.
    std::function<void(NodeId, StreamClass, base::BytesChain)> queue;
    std::function<void(NodeId, StreamClass)> flush;
    std::function<void()> start_round;  // Of the log.
  };

  // See HostConfig::round_interval.
  HeldOutput(absl::Duration interval, Platform platform)
      : platform_(std::move(platform)), rounds_(interval) {}

  // See GroupPorts::JoinRound(). Returns the time of the round.
  std::optional<base::MonotonicTime> JoinRound(size_t members);
  // Takes the message and returns when it is due, if it can wait. Otherwise queues the messages
  // that wait for this stream; the caller then queues its own, and flushes the stream.
  std::optional<base::MonotonicTime> Hold(NodeId to, StreamClass stream, base::BytesChain& message,
                                          Haste haste);
  void OnFrameSent() { rounds_.OnFrameSent(platform_.clock->Now()); }
  // Returns when the next messages are due.
  std::optional<base::MonotonicTime> ReleaseDue(base::MonotonicTime now);

 private:
  struct Stream {
    NodeId to;
    StreamClass stream = StreamClass::kData;
    base::MonotonicTime due;
    std::vector<base::BytesChain> messages{};
  };

  std::optional<base::MonotonicTime> DueOf(Haste haste) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Queue(Stream& held) const;

  const Platform platform_;
  SharedRounds rounds_;
  // Urgent messages need no lock while nothing waits. Cleared only after the messages are queued.
  std::atomic<bool> holds_messages_ = false;
  absl::Mutex mutex_;
  std::vector<Stream> streams_ ABSL_GUARDED_BY(mutex_);
  std::optional<base::MonotonicTime> round_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace warren::replication
