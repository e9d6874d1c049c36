// QueueFiller: sends the contents of one replayed queue to a node.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>

#include "absl/status/statusor.h"

#include "cli/backup/replay.h"
#include "cli/backup/step_batcher.h"
#include "proto/backup_admin.pb.h"

namespace warren::backup {

// Its steps wait in a StepBatcher, and may outlast it.
//
// Thread safety: one thread.
class QueueFiller {
 public:
  virtual ~QueueFiller() = default;

  // Call for the entries of the queue in their order. Ignores those that are not needed.
  virtual absl::Status Add(const raft::Entry& entry) = 0;
  virtual size_t bytes() const = 0;  // That it has not sent yet.
  virtual absl::Status Send() = 0;
  virtual absl::Status Finish() { return Send(); }
};

struct Destination {
  const ReplayedQueue* queue = nullptr;  // Has a machine. Must outlive the filler.
  admin::v1::RestoreStep step{};         // Without an action.
  StepBatcher* batcher = nullptr;
  uint64_t ttl_extension_us = 0;
  bool allows_duplicates = false;   // Appended messages bypass the deduplication of the queue.
  int64_t clock_correction_us = 0;  // The wall clock minus the log clock of the backup's cluster.
  // The node's log clock is ahead of the backup's by this time, which must not count as age.
  int64_t clock_shift_us = 0;
};

// Asks how far an earlier attempt has filled the copy. If that has taken over, the node opens it.
absl::Status ProbeCopy(const Destination& destination, StepBatcher::ReplyFn done);
// Fills a copy with the exact state. `probed` is the reply to ProbeCopy().
std::unique_ptr<QueueFiller> FillCopy(Destination destination,
                                      const admin::v1::RestoreReply& probed);
// Makes the filled copy a queue that serves clients.
absl::Status TakeOverCopy(const Destination& destination, StepBatcher::ReplyFn done);

// Publishes the messages to a queue that serves clients, with their remaining delay and TTL.
std::unique_ptr<QueueFiller> AppendToQueue(Destination destination);

}  // namespace warren::backup
