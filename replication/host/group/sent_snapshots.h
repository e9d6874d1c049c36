// SentSnapshots: the snapshots that a leader has sent and that are not acknowledged yet.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "absl/time/time.h"

#include "base/monotonic_time.h"
#include "raft/types.h"

namespace warren::replication {

// A member acknowledges a snapshot only when it has fetched all entries, which can take any time.
// So each timeout doubles the next one. There is at most one snapshot for each peer.
//
// Thread safety: a plain value.
class SentSnapshots {
 public:
  static constexpr int kFetchTimeouts = 5;  // The first timeout.

  void Add(raft::NodeId peer, base::MonotonicTime now) {
    Remove(peer);
    sent_.push_back({.peer = peer, .at = now});
  }
  // Returns whether the peer had one.
  bool Remove(raft::NodeId peer) {
    return std::erase_if(sent_, [peer](const Sent& each) { return each.peer == peer; }) > 0;
  }
  // Removes and returns the peers whose time is over.
  std::vector<raft::NodeId> TakeLate(base::MonotonicTime now, absl::Duration fetch_timeout) {
    std::vector<raft::NodeId> late;
    std::erase_if(sent_, [&](const Sent& each) {
      if (now - each.at < fetch_timeout * (kFetchTimeouts << doublings_)) return false;
      late.push_back(each.peer);
      return true;
    });
    return late;
  }
  // Call if a late peer still needs a snapshot.
  void DoubleTimeout() { doublings_ = std::min(doublings_ + 1, kDoublingsMax); }
  // Call when all members are up to date.
  void Clear() {
    sent_.clear();
    doublings_ = 0;
  }

 private:
  static constexpr uint32_t kDoublingsMax = 8;
  struct Sent {
    raft::NodeId peer;
    base::MonotonicTime at;
  };
  std::vector<Sent> sent_;
  uint32_t doublings_ = 0;
};

}  // namespace warren::replication
