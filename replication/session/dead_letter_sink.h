// DeadLetterSink: receives dead letters.
#pragma once

#include <cstdint>
#include <memory>
#include <span>

#include "base/bytes.h"
#include "queue/effect.h"
#include "replication/protocol/types.h"

namespace warren::replication {

struct DeadLetterWithContent {
  queue::DeadLetter letter;
  base::Bytes content;  // As published.
};

// Implemented by the application, which publishes the dead letters. Called on the group's shard,
// only on the leader. Must not call back before it returns.
class DeadLetterSink {
 public:
  virtual ~DeadLetterSink() = default;
  // Returns whether the application accepts dead letters of this group now. If not, the leader asks
  // again after 10 ms, then less often; until then, their contents remain in the log.
  virtual bool HasRoom(GroupId group) const = 0;
  // Announces that the leader reads contents of up to `bytes`. It keeps the result until they have
  // arrived, so that the application can count them against its room. Only called after HasRoom().
  virtual std::shared_ptr<void> Reserve(GroupId /*group*/, uint64_t /*bytes*/) { return nullptr; }
  // Letters with `confirm` must be answered with QueueReplica::ConfirmDeadLetters(), in any order
  // and grouping. They are repeated after a change of leader. All others are sent at most once.
  // Also called without room, for letters whose contents were requested while there was room.
  virtual void OnDeadLetters(GroupId group, std::span<const DeadLetterWithContent> letters) = 0;
  // This member no longer leads, or the queue was deleted. `letters` dead letters without `confirm`
  // were still waiting for room, and are dropped.
  virtual void OnDeadLettersLost(GroupId group, uint64_t letters) = 0;
};

}  // namespace warren::replication
