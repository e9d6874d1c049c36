// Envelope: the header of all messages between nodes.
#pragma once

#include <cstddef>
#include <cstdint>

#include "absl/status/statusor.h"

#include "base/bytes.h"
#include "base/bytes_chain.h"
#include "raft/types.h"

namespace warren::replication {

// The numbers are part of the format and are never reused.
enum class EnvelopeKind : uint8_t {
  kBeat = 1,         // liveness/: a heartbeat.
  kRaft = 2,         // raft/codec.h: to a member of a group.
  kToLeader = 3,     // protocol/message.h: from a session to a queue's leader.
  kToSession = 4,    // From a queue's leader to a session on one of the node's shards.
  kFetch = 5,        // host/fetch_message.h: a request for missing entries.
  kFetched = 6,      // The answer to it.
  kGroupGone = 7,    // The group was removed permanently. No body.
  kCreateGroup = 8,  // host/group_spec.h: creates a group.
  kCreated = 9,      // The answer to it.
  kNote = 10,        // host/shard.h: a message of the application to one of the node's shards.
  kRelay = 11,       // host/relay.h: another message, on its way through a third node.
};

// Returns whether the envelope contains the receiving shard. Otherwise the group determines it.
inline bool IsForShard(EnvelopeKind kind) {
  return kind == EnvelopeKind::kToSession || kind == EnvelopeKind::kCreated ||
         kind == EnvelopeKind::kNote;
}

// Identifies the receiver of a message without decoding the body:
//
//   offset  size
//        0     1  version, 1
//        1     1  kind
//        2     2  shard of the receiving node, little-endian; 0 if the group determines it
//        4     8  group, little-endian; 0 for messages to the node itself
//       12        the body
struct Envelope {
  EnvelopeKind kind = EnvelopeKind::kBeat;
  uint16_t shard = 0;
  raft::GroupId group;
  base::Bytes body;
};

inline constexpr uint8_t kEnvelopeVersion = 1;
inline constexpr size_t kEnvelopeHeaderBytes = 12;

base::BytesChain Wrap(EnvelopeKind kind, raft::GroupId group, uint16_t shard,
                      base::BytesChain body);

// The body shares the memory of `message`. Returns DATA_LOSS for invalid bytes and UNIMPLEMENTED
// for a later version or an unknown kind.
absl::StatusOr<Envelope> Open(const base::Bytes& message);

}  // namespace warren::replication
