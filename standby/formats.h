// The messages between two sites, between the nodes of the active one, and to copies.
// Format: docs/formats/standby.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "absl/status/statusor.h"

#include "base/bytes.h"
#include "base/bytes_chain.h"
#include "standby/copied_machine.h"
#include "standby/copy.h"
#include "standby/coverage.h"
#include "standby/flow.h"
#include "standby/head_table.h"
#include "standby/index_map.h"
#include "standby/site_calls.h"

namespace warren::standby {

// ---- Between the active cluster and a reader

struct QueuePosition {
  GroupId queue;
  Position position;
};

// Each site sends it first, when it changes, and every second. A backup has none.
struct Greeting {
  uint32_t protocol = 0;  // That its cluster uses.
  // As in cluster::Site.
  uint64_t id = 0;
  uint32_t role = 0;
  uint64_t epoch = 0;
  bool is_planned = false;
  uint64_t taken_from = 0;
  std::vector<QueuePosition> taken{};  // For a site before kProtocolUpgradingMachines.
  uint64_t set_aside = 0;              // The number of such copies; 0 for such a site.
};
struct Refusal {  // The last message of a connection.
  std::string why{};
};

struct FullCopy {
  GroupId queue;
  uint64_t entries = 0;  // With contents, that it has.
};
struct Start {  // From the reader.
  std::vector<QueuePosition> positions{};
  std::vector<GroupId> skipped{};  // It wants no pieces of these queues.
  // It is low on disk, so these copies must only shrink. From kProtocolUpgradingMachines on.
  std::vector<FullCopy> full{};
  bool wants_branches = false;  // And SourceStates. Requires: kProtocolUpgradingMachines.
};
struct Batch {
  raft::LogTime now{};        // The source's log clock, which the cuts use, when it was sent.
  uint64_t bytes_behind = 0;  // An estimate of what the source has not sent yet.
  std::vector<Item> items{};
  // Both are 0 before kProtocolUpgradingMachines.
  int64_t clock_correction_us = 0;  // For a backup: the source's wall clock minus `now`.
  uint64_t acknowledged = 0;        // For a standby: the last Progress::batches that has arrived.
  // Full copies that have only consumed messages, but no room for the new ones.
  std::vector<GroupId> consumed{};
  // For a backup of a standby, if the last item is a safe RoundEnd: the cut of the standby that it
  // describes. The logs of all copies have the pieces for that cut.
  std::optional<Round> standby_cut{};
  // Deleted queues that may have gone backwards since the standby has last read them. From
  // kProtocolMirroredQueues on.
  std::vector<GroupId> doubted{};
};
struct Progress {            // From the reader. Without it, the source stops after a few megabytes.
  uint64_t batches = 0;      // It has stored the first ones of this connection.
  std::optional<Cut> cut{};  // The one that it has recorded last.
  // The queues of which a failover would not keep all that these batches had. Only from a standby,
  // if the active site uses kProtocolUpgradingMachines.
  std::optional<std::vector<GroupId>> unkept{};
};

// A switchover: HandOver from the standby, Digests, Ready from the standby, and a new Greeting.
struct HandOver {
  uint64_t timeout_us = 0;
};
struct QueueDigest {
  GroupId queue;
  Index index;
  uint64_t digest = 0;
};
struct Digests {
  std::vector<QueueDigest> queues{};
};
struct Ready {};

using Message = std::variant<Greeting, Refusal, Start, Batch, Progress, HandOver, Digests, Ready,
                             SiteCall, SiteAnswer>;

// ---- Between the nodes of the active cluster

struct ReplyAddress {
  uint16_t shard = 0;
  uint64_t reader = 0;
  uint64_t request = 0;
};
struct Cursor {          // How far the reports of one shard are known.
  uint64_t table = 0;    // Changes when the shard has forgotten its versions.
  uint64_t version = 0;  // Of the last change.
  // See broker::HeldConfirms. In a report: the current mark. In a poll: the one that is safe.
  uint64_t mark = 0;
};
struct CoverageNews {
  uint64_t gateway = 0;  // Random. Times of different gateways do not order their polls.
  raft::LogTime polled_at{};
  // By shard: the marks that this node has reported before this poll began, if it held confirms.
  std::vector<uint64_t> marks{};
  Coverage coverage{};
};
struct StandbyNews {
  std::optional<Cut> cut{};
  uint64_t cut_age_us = 0;
  uint64_t bytes_behind = 0;
  std::optional<CoverageNews> covered{};  // From kProtocolUpgradingMachines on.
};
struct Poll {
  ReplyAddress reply_to{};
  std::vector<Cursor> cursors{};  // By shard.
  bool wants_digests = false;
  std::optional<StandbyNews> news{};  // Not for a backup.
  bool wants_branches = false;
};
struct ReplicaRow {
  GroupId group;
  std::optional<ReplicaState> state{};  // See NodeReport.
};
struct ShardReport {
  Cursor cursor{};
  bool is_whole = false;
  bool holds_confirms = false;
  bool serves_clients = true;  // Or has dead letters that a switchover must wait for.
  bool is_quiet = false;       // It serves none, and their last commands have been executed.
  std::vector<ReplicaRow> replicas{};
  std::vector<QueueDigest> digests{};
};
struct PollAnswer {
  ReplyAddress reply_to{};
  std::vector<ShardReport> shards{};
};
struct Read {
  ReplyAddress reply_to{};
  GroupId queue;
  Position from;
  std::optional<uint64_t> full_entries{};  // See FullCopy.
  bool wants_branches = false;
  bool is_of_copy = false;  // The group must be a copy; otherwise it must be none.
};
struct ReadAnswer {
  ReplyAddress reply_to{};
  std::optional<Piece> piece{};
  uint64_t bytes_behind = 0;  // After the piece.
  bool is_consumed = false;   // See Batch::consumed.
};
using Note = std::variant<Poll, PollAnswer, Read, ReadAnswer>;

// ---- To the group of a copy

struct RoundPiece {
  Round round;
  Piece piece;
};
// Reads the messages of a copy that was set aside.
struct SalvageRequest {
  Index after{};           // Only those in later entries of the source.
  uint64_t bytes_max = 0;  // 0: only count them.
  raft::LogTime now{};
};
struct SalvagePage {
  uint64_t messages = 0;  // All that were requested, also those of later pages.
  std::vector<ReturnedMessage> first{};
  std::optional<Index> next{};  // The value of `after` for the next page, if there is one.
};
// Executed in this order, wholly or not at all. It may be repeated.
struct CopyCall {
  Generation generation{};  // See Copy::Open().
  std::vector<RoundPiece> pieces{};
  Round release{};
  bool wants_digest = false;
  std::optional<TakeOverOptions> take_over{};
  // The others are not logged, and require kProtocolUpgradingMachines.
  bool wants_histories = false;
  uint64_t needs_bytes = 0;  // The call is executed only if the leader's disk has so much room.
  std::optional<SalvageRequest> salvage{};  // Only without pieces.
  // Another queue is incomplete, so the leader may lower `release`. From kProtocolMirroredQueues
  // on.
  bool keeps_removals = false;
};
struct CopyAnswer {
  Position position{};
  Index applied{};
  Index kept{};
  uint64_t digest = 0;
  std::string fault{};   // Why the copy has asked for a new snapshot.
  uint64_t entries = 0;  // See FullCopy. 0 before kProtocolUpgradingMachines.
  bool lacks_room = false;
  History history{};      // Of the source.
  History own_history{};  // After a take-over, it ends with the entry that has the take-over.
  std::optional<SalvagePage> page{};
  bool has_own_state = false;  // See Copy::SalvagesOwnState().
  bool lacks_kept = false;     // It has stored nothing, because it lacks entries of a kKept piece.
};

// The two ends of a take-over, for the queue that was its source. Both are empty if it is unknown.
struct Succession {
  History own{};     // Ends with the last entry that was copied.
  History source{};  // Of the other site's queue. Ends with the take-over.
};

// The log entry of a call. Its pieces have outlines, and their contents are in earlier entries.
struct CopyRecord {
  CopyCall call{};
  std::vector<Index> contents{};  // For each entry of the pieces; 0 if it has none.
};
// An entry with contents that no record has named yet.
struct LooseEntry {
  Index index;
  raft::LogTime time;
  uint32_t crc = 0;
  uint64_t bytes = 0;
};
struct CopyImage {  // The snapshot of the group.
  Index applied{};  // In its own log.
  std::string machine{};
  Copy::Image copy{};
  IndexMap map{};
  std::vector<LooseEntry> loose{};
  std::string unfinished_record{};
  // If the group has been a queue before.
  History copied{};             // See Succession::own.
  base::IntervalSet dropped{};  // See CopiedMachine::OtherLog.
};

// ---- Encoding

// For Message, Note, CopyCall, CopyAnswer, CopyRecord, CopyImage, Succession and IndexMap. Shares
// the memory of entries.
template <typename T>
base::BytesChain Encode(const T& value);
// Accepts any bytes, and shares their memory. Returns UNIMPLEMENTED for a later version, and
// otherwise DATA_LOSS.
template <typename T>
absl::StatusOr<T> Decode(const base::Bytes& bytes);

size_t SizeOf(const Piece& piece);  // Approximately that of its encoding.

// Larger than any encoded Message, which may contain the largest message of a client.
inline constexpr size_t kMessageBytesMax = size_t{600} << 20;
// With Zstandard and a checksum. Decompress() returns DATA_LOSS if the bytes are invalid or the
// result would exceed kMessageBytesMax.
std::string Compress(std::string_view bytes);
absl::StatusOr<base::Bytes> Decompress(std::string_view bytes);

}  // namespace warren::standby
