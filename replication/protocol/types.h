// Common types of groups and sessions.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/bytes.h"
#include "raft/types.h"

namespace warren::replication {

using raft::GroupId;
using raft::Incarnation;
using raft::NodeId;

// The number of an event loop of a node. A group's id determines its shard; a session belongs to
// the shard that has opened it.
using ShardNo = uint16_t;

// The type of a group's state machine. The library has queues; an application chooses the numbers
// of its own kinds from 2 to 255, and registers them with their GroupTraits. Kinds are stored on
// disk: never reuse one.
enum class GroupKind : uint8_t { kQueue = 1 };

// Where the log of a group is stored. Fixed when the group is created.
enum class Durability : uint8_t {
  kOnDisk = 0,    // On disk: acknowledged entries are synced.
  kInMemory = 1,  // In memory: no disk access; the data is lost when the process ends.
};

// A payload with the checksum that was computed when it was encoded. Network, disk and readers
// verify it, but never compute a new one.
struct SealedPayload {
  base::Bytes bytes;
  uint32_t crc = 0;  // base::Crc32c(bytes)
  friend bool operator==(const SealedPayload&, const SealedPayload&) = default;
};

// A change that the failure detector has observed on another node.
enum class NodeNews : uint8_t {
  kSuspected,  // No heartbeats for a while, or its streams broke and it is unreachable.
  kTrusted,    // Heartbeats arrive (again).
  kRestarted,  // The node has a later incarnation: its previous process has ended.
  kBroken,     // A stream from or to the node broke: messages may be lost.
};

}  // namespace warren::replication
