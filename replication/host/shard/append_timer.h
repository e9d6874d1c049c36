// AppendTimer: measures how long other nodes take to store and acknowledge entries.
#pragma once

#include <cstdint>
#include <map>

#include "base/clock.h"
#include "base/duration_sampler.h"
#include "base/histogram.h"
#include "raft/message.h"
#include "replication/protocol/types.h"

namespace warren::replication {

// The time includes the way to the node, its disk write and the way back. Times one message per
// node at a time.
//
// Thread safety: a plain value.
class AppendTimer {
 public:
  // Borrows the clock.
  explicit AppendTimer(const base::Clock* clock) : clock_(*clock) {}

  void OnSent(GroupId group, const raft::Message& message) {
    if (message.type != raft::MessageType::kAppend || message.entries.empty()) return;
    Peer& peer = peers_[message.to];
    const auto now = [this] { return clock_.Now(); };
    if (!peer.sampler.Begin(++peer.sent, now, &times_)) return;
    peer.timed = peer.sent;
    peer.group = group;
    peer.last = message.entries.back().id.index;
  }

  void OnReceived(GroupId group, const raft::Message& message) {
    if (message.type != raft::MessageType::kAppendResponse || message.reject) return;
    const auto found = peers_.find(message.from);
    if (found == peers_.end()) return;
    Peer& peer = found->second;
    if (peer.group != group || message.index < peer.last) return;
    const auto now = [this] { return clock_.Now(); };
    peer.sampler.End(peer.timed, peer.timed, now, &times_);
  }

  const base::Histogram& times() const { return times_; }  // In nanoseconds.

 private:
  struct Peer {
    base::DurationSampler sampler;
    uint64_t sent = 0;   // Number of messages.
    uint64_t timed = 0;  // The number of the message that is timed, with its group and last entry.
    GroupId group;
    raft::Index last;
  };

  const base::Clock& clock_;
  std::map<NodeId, Peer> peers_;
  base::Histogram times_;
};

}  // namespace warren::replication
