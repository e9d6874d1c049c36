// PublishedRow: a peer's published view of itself and its own peers.
#pragma once

#include <cstdint>
#include <vector>

#include "base/monotonic_time.h"
#include "replication/liveness/heartbeat.h"
#include "replication/liveness/matrix.h"

namespace warren::replication {

// Thread safety: a plain value.
class PublishedRow {
 public:
  explicit PublishedRow(base::MonotonicTime now) : heard_at_(now) {}

  // Returns true if the content has changed, apart from durations and counters.
  bool Update(const Heartbeat& beat, base::MonotonicTime now);

  MatrixRow ToRow(NodeId observer, base::MonotonicTime now) const;
  // Returns the peer's view of `node` as of its last heartbeat, or null.
  const PeerView* Find(NodeId node) const;
  bool holds_lease() const { return holds_lease_; }

 private:
  struct Shard {
    uint64_t progress = 0;
    base::MonotonicTime moved_at;
  };

  base::MonotonicTime heard_at_;  // The last heartbeat, or when the node became a peer.
  Incarnation incarnation_;
  std::vector<PeerView> sees_;  // Durations are as of heard_at_.
  bool holds_lease_ = false;
  uint32_t timeout_factor_ = 1;
  std::vector<Shard> shards_;
};

}  // namespace warren::replication
