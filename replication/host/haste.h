// Haste: how soon a message must leave its node.
#pragma once

#include <cstdint>

namespace warren::replication {

// Raft's messages on a stream keep their order, so an urgent one takes the earlier ones along.
enum class Haste : uint8_t {
  kNow,        // At the end of the shard's pass.
  kWithRound,  // With the shared round that the shard has joined.
  kWithNext,   // No client waits for it. On a busy node, it goes with the next frame.
};

}  // namespace warren::replication
