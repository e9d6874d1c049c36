// Salvage: the messages of a copy that was set aside.
#pragma once

#include <cstdint>
#include <vector>

#include "absl/status/status.h"

#include "standby/copied_queue.h"
#include "standby/copy.h"
#include "standby/index_map.h"
#include "standby/site_calls.h"

namespace warren::broker {

// Has the messages that a take-over of the copy would have. Their sequences are the same as long as
// the copy does not change: for a queue their numbers, and for a stream their offsets plus 1.
//
// Work and memory: proportional to the number of a queue's messages. Thread safety: a plain value.
class Salvage {
 public:
  // `machine` has the state of the copy's machine, and is changed.
  Salvage(standby::Copy copy, standby::CopiedMachine* machine, standby::IndexMap map,
          bool is_stream);

  const standby::IndexMap& map() const { return map_; }  // Only the entries with such messages.
  uint64_t last_sequence() const { return last_sequence_; }
  // Appends the messages of an entry of the source. Returns DATA_LOSS if it lacks them.
  absl::Status Read(raft::Index source, const base::Bytes& payload, raft::LogTime now,
                    std::vector<standby::ReturnedMessage>* to) const;

 private:
  bool is_stream_;
  standby::IndexMap map_;
  std::vector<standby::KeptMessage> messages_;  // Of a queue, in the order of their positions.
  uint64_t last_sequence_ = 0;
};

}  // namespace warren::broker
