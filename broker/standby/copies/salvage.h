// Salvage: the messages of a copy that was set aside.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "absl/status/status.h"

#include "standby/copied_queue.h"
#include "standby/copy.h"
#include "standby/index_map.h"
#include "standby/site_calls.h"

namespace warren::broker {

// Has the messages that a take-over of the copy would have. If the copy was still catching up, it
// also has all messages of the later contents. No state describes those, so they must be *scanned*
// first. The sequences are the same as long as the copy does not change: for a queue the numbers of
// the messages, and for a stream their offsets plus 1.
//
// Work and memory: proportional to the number of a queue's messages. Thread safety: a plain value.
class Salvage {
 public:
  // `machine` has the state of the copy's machine, and is changed.
  Salvage(standby::Copy copy, standby::CopiedMachine* machine, standby::IndexMap map,
          bool stores_chunks);

  const standby::IndexMap& map() const { return map_; }  // Only the entries with such messages.
  std::optional<raft::Index> NextToScan() const;         // In the copy's own log.
  // Takes entries of that log, and ignores those that it does not need or has had.
  absl::Status Scan(std::span<const raft::Entry> entries);

  // The next two require that nothing is left to scan.
  uint64_t last_sequence() const { return last_sequence_; }
  // Appends the messages of an entry of the source. Returns DATA_LOSS if it lacks them.
  absl::Status Read(raft::Index source, const base::Bytes& payload, raft::LogTime now,
                    std::vector<standby::ReturnedMessage>* to) const;

 private:
  absl::Status AddContents(raft::Index source, const raft::Entry& entry);

  bool stores_chunks_;
  standby::IndexMap map_;
  raft::Index scanned_;  // The messages of the own entries up to this one are known.
  std::vector<standby::KeptMessage> messages_;  // Of a queue, in the order of their positions.
  uint64_t last_sequence_ = 0;
};

}  // namespace warren::broker
