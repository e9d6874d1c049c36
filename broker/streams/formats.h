// The calls to a stream, their results, and its log entries and snapshots.
// Format: docs/formats/stream.md.

#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/bytes.h"
#include "base/containers/interval_set.h"
#include "base/identity.h"
#include "broker/ports/stream_handle.h"
#include "broker/streams/chunk_times.h"
#include "queue/command.h"
#include "queue/effect.h"
#include "raft/types.h"
#include "replication/protocol/message.h"

namespace warren::broker::streams {

using replication::Incarnation;
using replication::NodeId;

// Identifies a shard of a process. Random, so that it also differs after a disk was restored.
using WriterId = base::Identity<struct WriterIdTag>;
// Increases with each batch that a shard sends to any stream.
using BatchNumber = base::Ordinal<struct BatchNumberTag>;
// Identifies a subscription within its shard.
using MemberId = base::Identity<struct MemberIdTag>;

// A stream has the first version of its rules until it applies a queue::Upgrade. Leaders propose
// that from replication::kProtocolUpgradingMachines on.
inline constexpr uint32_t kFirstVersion = 1;
inline constexpr uint32_t kSecondVersion = 2;
// Remembers more writers. From replication::kProtocolMirroredQueues on.
inline constexpr uint32_t kThirdVersion = 3;
// Its chunks have eras. From replication::kProtocolEras on.
inline constexpr uint32_t kFourthVersion = 4;

// The parts of a chunk that do not depend on its place in the stream. May have no entries.
struct Content {
  uint16_t entries = 0;
  uint32_t records = 0;
  uint32_t crc = 0;
  base::Bytes filter = {};
  base::Bytes data = {};
};

// All consumers that a shard has on a stream.
struct Attendance {
  struct Member {
    MemberId id;
    ConsumerGroupName group;
    raft::Index released;  // The last turn that the member has given up.
  };
  uint64_t consumers = 0;
  std::vector<Member> members = {};  // Those that belong to groups, ordered by id.
};

struct LinkPosition {
  std::string reference;
  uint64_t offset = 0;
  LinkOwner owner = {};
};

// ---- Calls and their results --------------------------------------------------------------------

// A batch of a shard. The leader stores it once, and only after `previous`.
struct AppendCall {
  struct Named {  // Consecutive entries of a named publisher.
    std::string reference;
    uint32_t first = 0;
    std::vector<uint64_t> ids = {};
  };
  struct Stamped {  // An entry with the sequence of a link or producer.
    uint32_t entry = 0;
    queue::ProducerStamp stamp;
  };
  WriterId writer;
  Incarnation incarnation;
  BatchNumber number;
  BatchNumber previous;  // 0 if the shard waits for no earlier batch.
  std::vector<Named> named = {};
  std::vector<Stamped> stamped = {};
  std::vector<TrackedValue> offsets = {};
  std::optional<Attendance> attendance = {};
  Content content = {};
  std::vector<LinkPosition> positions = {};    // Only in the second version.
  std::optional<stream::Timestamp> time = {};  // Only in the third. See StreamHandle::NewEntry.
};
struct AppendResult {
  // The batch was stored before, and the leader no longer knows which of its entries were refused.
  bool is_unknown = false;
  std::vector<queue::RefusedMessage> refused = {};  // Ordered by entry.
};

struct StatusCall {};    // Returns a StreamStatus.
struct TrackingCall {};  // Returns a StreamTracking.

struct TrackedCall {
  StreamHandle::Tracked what = StreamHandle::Tracked::kOffset;
  std::string reference = {};
};
struct TrackedResult {
  std::optional<uint64_t> value;
};

struct LocateCall {
  stream::OffsetSpec start = stream::NamedOffset::kNext;
};
// The first chunk at or after the log entry `index` begins at `offset`. Valid on all replicas.
struct Position {
  raft::Index index;
  stream::Offset offset;
};
struct LocateResult {
  Position chunk;
  stream::Offset message;  // The first one that the consumer wants.
};

// Answered when the version of the stream's consumer groups differs from `version`.
struct WatchCall {
  WriterId writer;
  uint64_t version = 0;
};
struct WatchResult {
  struct Role {
    MemberId id;
    GroupRole role = GroupRole::kWaiting;
    raft::Index turn;  // Identifies the member's latest turn.
  };
  uint64_t version = 0;
  bool is_attending = false;     // The stream knows consumers of the shard.
  std::vector<Role> roles = {};  // Of the shard's members.
};

// Any replica answers it, as soon as it has a chunk at or after `from`.
struct ReadCall {
  raft::Index from;
  uint32_t bytes_max = 0;
  std::vector<std::string> filter_values = {};
  bool matches_unfiltered = false;
};
struct ReadResult {
  raft::Index next;
  stream::Offset last_chunk;
  std::vector<StreamChunk> chunks = {};
};

using Call = std::variant<AppendCall, ReadCall, StatusCall, TrackingCall, TrackedCall, LocateCall,
                          WatchCall>;

// ---- Log entries --------------------------------------------------------------------------------

struct Appended {
  WriterId writer;
  NodeId node;
  Incarnation incarnation;
  BatchNumber number;
  bool has_refusals = false;
  std::vector<TrackedValue> publishers = {};
  std::vector<queue::ProducerStamp> stamps = {};  // Also those of duplicates and refused entries.
  std::vector<TrackedValue> offsets = {};
  std::optional<Attendance> attendance = {};
  std::vector<LinkPosition> positions = {};  // Only in the second version.
};
struct Expelled {  // Removes the consumers of the node's incarnations up to this one.
  NodeId node;
  Incarnation incarnation;
};
struct Lost {  // No replica has the messages from `first` up to before `end`.
  stream::Offset first;
  stream::Offset end;
};
struct Found {  // These messages are no longer lost.
  stream::Offset first;
  stream::Offset end;
};
using Change = std::variant<queue::Tick, Appended, Expelled, queue::Configure, queue::Remove,
                            ClockSetting, queue::Upgrade, Lost, Found>;

// The start of each entry, which is all that readers decode.
struct RecordHead {
  stream::Offset offset;  // Of its first message; if it has none, of the next one.
  Content content = {};
  queue::Era era = {};  // Of its messages. Only in the fourth version.
};
struct Record {
  RecordHead head;
  Change change = {};
};

// ---- Snapshots ----------------------------------------------------------------------------------

// Consecutive log entries that retention deletes together.
struct Segment {
  Position first;
  raft::LogTime first_time;  // Of its first and last chunk.
  raft::LogTime last_time;
  uint64_t bytes = 0;  // Of its chunks.
  // If it is set, the entries from here to the next segment have no messages, and are not kept.
  std::optional<raft::Index> gap = {};
  uint64_t other_bytes = 0;  // See StreamStatus. Only in the second version.
};

struct Attendant {
  WriterId writer;
  NodeId node;
  Incarnation incarnation;
  uint64_t consumers = 0;
};

struct GroupMember {
  WriterId writer;
  ConsumerGroupName group;
  WatchResult::Role role;
};

struct Image {
  uint32_t version = kFirstVersion;
  queue::Configure config = {};
  raft::LogTime now = {};
  Position end = {};
  Position last_chunk = {};
  std::vector<Segment> segments = {};
  uint64_t bytes_after_last_chunk = 0;
  // These four are ordered by their last use.
  std::vector<TrackedValue> batches = {};
  std::vector<TrackedValue> refused_batches = {};
  std::vector<TrackedValue> publishers = {};
  std::vector<TrackedValue> offsets = {};
  std::string producers = {};  // See queue::ProducerTable::AppendTo().
  uint64_t groups_version = 1;
  std::vector<Attendant> attendants = {};
  std::vector<GroupMember> members = {};
  std::vector<ClockPeriod> clock = {};
  // ---- Only in the second version
  base::IntervalSet holes = {};  // See Segments, also for the next one.
  uint64_t debt_bytes = 0;
  std::vector<LinkPosition> positions = {};  // Ordered by their last use.
  uint64_t forgotten_offsets = 0;
  uint64_t forgotten_publishers = 0;
  base::IntervalSet lost = {};  // Offsets.
};

// ---- Encoding -----------------------------------------------------------------------------------

// For Call, Record, Image and the results except ReadResult.
template <typename T>
base::Bytes Encode(const T& value);
// Accepts any bytes, and shares their memory. A RecordHead can be decoded from a Record.
template <typename T>
std::optional<T> Decode(const base::Bytes& bytes);

// Returns nullopt for the entries of Raft itself, and for lost ones.
inline std::optional<RecordHead> HeadOf(const raft::Entry& entry) {
  return entry.type == raft::EntryType::kNormal ? Decode<RecordHead>(entry.payload) : std::nullopt;
}

// The data of the chunks is not copied.
replication::MachineParts EncodeChunks(ReadResult result);
std::optional<ReadResult> DecodeChunks(replication::MachineParts answer);

inline stream::Timestamp TimestampOf(raft::LogTime time) {
  return {static_cast<int64_t>(time.value() / queue::kMillisecond)};
}

}  // namespace warren::broker::streams
