// ReadQueue: reads that wait until the leader has confirmed its leadership.
#pragma once

#include <cstdint>
#include <vector>

#include "base/containers/ring.h"
#include "raft/membership.h"
#include "raft/node_set.h"
#include "raft/types.h"

namespace warren::raft {

// A linearizable read may use the state at its commit index only after a majority has answered a
// heartbeat that was sent after the read arrived. Before that, another leader may have been elected
// and have committed more entries (Raft thesis section 6.4).
//
// Reads are numbered in order of arrival. A heartbeat carries the number of the newest read, so one
// round of heartbeats confirms all reads before it.
class ReadQueue {
 public:
  struct Read {
    NodeId from;  // The requesting member: this leader itself, or a follower.
    ReadId id;
    Index index;  // The commit index at the time of arrival.
  };

  void Add(const Read& read) { waiting_.PushBack(read); }
  bool empty() const { return waiting_.empty(); }

  // The number to send with the next heartbeat; 0 if no read is waiting.
  uint64_t NewestRead() const { return waiting_.empty() ? 0 : confirmed_ + waiting_.size(); }

  // Records that `from` has answered a heartbeat with `number`.
  void Acknowledge(NodeId from, uint64_t number);
  // Moves the reads that a majority has confirmed to the end of `out`.
  void TakeConfirmed(const Membership& membership, std::vector<Read>& out);

 private:
  struct Ack {
    NodeId from;
    uint64_t number = 0;
  };

  base::Ring<Read> waiting_;  // The reads with the numbers confirmed_ + 1 and up.
  uint64_t confirmed_ = 0;
  std::vector<Ack> acks_;  // The newest number that each member has confirmed.
};

}  // namespace warren::raft
