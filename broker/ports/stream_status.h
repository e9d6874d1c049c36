// The offsets, sizes, publishers and consumers of a stream, for clients and operators.

#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "formats/stream/types.h"
#include "replication/protocol/types.h"

namespace warren::broker {

struct StreamStatus {
  replication::NodeId leader;  // Set in the answers of the leader.
  stream::Offset first;        // Of the oldest message; equal to `next` if there is none.
  stream::Offset next;         // The offset that the next message gets.
  // These three are valid only if there are messages.
  stream::Offset last_chunk;  // The offset of the first message in the last chunk.
  stream::Timestamp first_time;
  stream::Timestamp last_time;
  uint64_t bytes = 0;  // Of the chunks. Retention compares this with its limit.
  uint64_t segments = 0;
  uint64_t consumers = 0;  // Of all nodes and protocols.

  // ---- Only in the status of a local replica, not in answers
  // All else in the log entries that it keeps, such as stored offsets and publishers' names.
  uint64_t other_bytes = 0;
  // The names that it has forgotten because it had too many. Offsets include positions of links.
  uint64_t forgotten_offsets = 0;
  uint64_t forgotten_publishers = 0;
  // The part of messages() that was damaged on all replicas, and the first and last offset of it.
  uint64_t lost = 0;
  stream::Offset first_lost;
  stream::Offset last_lost;

  uint64_t messages() const { return next - first; }
};

// The highest publishing id of a named publisher, or the offset that a consumer has stored.
struct TrackedValue {
  std::string reference;
  uint64_t value = 0;
};

// The consumers of a stream that have the same name form a group, in which one of them is active.
struct ConsumerGroupName {
  std::string name;
  std::optional<uint32_t> partition;  // The position of the stream in its super stream.
};

enum class GroupRole : uint8_t {
  kWaiting,
  kActive,
  kReleasing,  // Was active, and must stop before the next member becomes active.
  kRefused,    // The group has members with another partition.
};

struct StreamGroupMember {
  ConsumerGroupName group;
  replication::NodeId node;
  GroupRole role = GroupRole::kWaiting;
};

struct StreamTracking {
  std::vector<TrackedValue> publishers;
  std::vector<TrackedValue> offsets;
  std::vector<StreamGroupMember> members;  // By group, and in the order in which they joined.
};

}  // namespace warren::broker
