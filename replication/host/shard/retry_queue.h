// RetryQueue: messages waiting for room in a peer's stream.
#pragma once

#include <cstddef>
#include <deque>
#include <map>
#include <optional>
#include <vector>

#include "absl/functional/function_ref.h"

#include "base/bytes_chain.h"
#include "base/monotonic_time.h"
#include "replication/protocol/types.h"

namespace warren::replication {

// Raft messages may be dropped, because Raft repeats them. A session notices a lost delivery only
// when the next message arrives, and could wait for that indefinitely. So messages of sessions are
// queued here and retried in order. Later messages to the same peer queue behind them.
//
// Each peer has a limit in bytes; messages beyond it are dropped, and the caller must handle that.
// Pure; owned by one shard.
class RetryQueue {
 public:
  using SendFn = absl::FunctionRef<bool(NodeId to, base::BytesChain message)>;

  explicit RetryQueue(size_t bytes_max) : bytes_max_(bytes_max) {}

  // Returns false if the message was dropped.
  bool Send(base::MonotonicTime now, NodeId to, base::BytesChain message, SendFn send);
  // Returns the peers that have accepted messages. There is room for new messages to them.
  std::vector<NodeId> TryAgain(base::MonotonicTime now, SendFn send);
  void Forget(NodeId to) { peers_.erase(to); }
  std::optional<base::MonotonicTime> NextDeadline() const;

 private:
  struct Peer {
    std::deque<base::BytesChain> messages;  // Not empty.
    size_t bytes = 0;
    base::MonotonicTime again_at;
    absl::Duration pause;
  };

  const size_t bytes_max_;
  std::map<NodeId, Peer> peers_;
};

}  // namespace warren::replication
