// WriteQueue: the writes of a group, in order.
#pragma once

#include <cstddef>
#include <memory>
#include <vector>

#include "absl/status/status.h"

#include "base/containers/ring.h"
#include "raft/message.h"
#include "replication/log/log_store.h"

namespace warren::replication {

// A write, and what to do when it is durable.
struct PendingWrite {
  log::Write write;
  // False if there is nothing to write: the item only waits for earlier writes.
  bool writes = true;
  bool must_store = false;           // The core must be told when it is durable.
  std::vector<raft::Message> after;  // Messages that may be sent when it is durable.
  raft::SnapshotRef installed;       // The leader's snapshot in this write.
  raft::SnapshotRef taken;           // This replica's own snapshot in this write.
  bool is_of_move = false;           // It copies entries from memory; see Group::MoveToDisk().
  base::IntervalSet fetched;         // The fetched entries in this write.
};

// The writes of one group on their way to the disk and back:
//
//    Push -> [ waiting ... | submitted ... | durable ... ] -> Pop
//             newest                           oldest
//
// If the log refuses a write for now, it waits here, and all later writes wait behind it. Writes
// complete in the order of submission. The caller removes durable writes, the oldest first, and may
// delay that.
class WriteQueue {
 public:
  // Consecutive items that write nothing become one, with the latest answer of each kind for each
  // member. Members repeat their questions for as long as the disk takes.
  void Push(PendingWrite write);
  // Discards the waiting writes, and pushes one that makes them unnecessary. The submitted writes
  // lose `must_store`, because they belong to an earlier core.
  void Supersede(PendingWrite write);
  // For a write that the log has already accepted. Requires: no write is waiting.
  void PushSubmitted(PendingWrite write);

  // Submits waiting writes. Also returns OK if the log accepts no more at present (see IsStuck()).
  // An error means that a write is invalid or that the log has failed.
  absl::Status Submit(log::LogStore& log);
  bool IsStuck() const { return submitted_ < items_.size(); }

  // The oldest submitted write has become durable. Returns it. Requires: a write is submitted.
  PendingWrite& OnCompleted();

  // Returns the oldest write if it is durable, otherwise null.
  PendingWrite* Done();
  void Pop();  // Removes the oldest write. Requires: Done() is not null.

  bool empty() const { return items_.empty(); }
  size_t waiting_bytes() const { return waiting_bytes_; }

 private:
  struct Item {
    PendingWrite write;
    size_t bytes = 0;
    bool durable = false;
  };
  void SkipWhatWritesNothing();

  base::Ring<std::unique_ptr<Item>> items_;  // Oldest first.
  size_t durable_ = 0;    // This many items from the front are durable or need no write.
  size_t submitted_ = 0;  // This many items from the front have been submitted.
  size_t waiting_bytes_ = 0;
};

}  // namespace warren::replication
