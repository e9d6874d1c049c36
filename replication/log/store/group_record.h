// GroupRecord: the store's data about a group, without its entries.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

#include "base/containers/interval_set.h"
#include "raft/snapshot.h"
#include "raft/term_runs.h"
#include "raft/types.h"
#include "replication/log/wal/types.h"

namespace warren::log {

// The state of a group after frame `as_of`, except that its log ends with the last entry in the
// store. Later entries are in the segments.
struct GroupRecord {
  GroupNo no;
  raft::GroupId id;
  FrameNo as_of;
  raft::HardState hard_state;
  // The entry before the first entry of the log: the last one of a snapshot, or {} if nothing was
  // compacted.
  raft::EntryHead base;
  raft::Index last;      // The last entry in the store; base.id.index if there is none.
  raft::TermRuns terms;  // Terms of the entries in the store, from the first live one or `base` on.
  base::IntervalSet missing;  // Damaged entries that have not been restored.
  // Live entries that are in entry files and not in the store.
  base::IntervalSet in_files;
  // The store may contain older entries up to here; those above `last` are invalid.
  raft::Index stored_last;
  raft::SnapshotRef snapshot;   // Null if there is none. Stored under its own key.
  bool snapshot_is_new = true;  // False: the store already contains it, so it is not written again.
};

// Both formats are specified in docs/formats/log_store.md. They start with a version and end with a
// CRC-32C that includes their key. Each value has exactly one encoding. Errors: DATA_LOSS for bytes
// that are damaged or belong to another group, UNIMPLEMENTED for later versions.
inline constexpr uint8_t kRecordVersion = 1;
// For the record of a group with entry files.
inline constexpr uint8_t kRecordVersionWithFiles = 2;

// Does not include the snapshot itself, only whether it exists and where it ends. Requires:
// indexes, terms and times within raft::kOrdinalMax.
std::string EncodeGroupRecord(const GroupRecord& record);
struct DecodedGroupRecord {
  GroupRecord record;
  raft::EntryId snapshot;  // {} if there is none.
};
absl::StatusOr<DecodedGroupRecord> DecodeGroupRecord(GroupNo no, std::string_view bytes);

// Data of the log as a whole.
struct LogRecord {
  uint64_t log_id = 0;
  SegmentNo retired;    // Segments up to this one contain nothing that is needed.
  GroupNo groups_last;  // The highest group number assigned until this record was made.
  friend bool operator==(const LogRecord&, const LogRecord&) = default;
};
std::string EncodeLogRecord(const LogRecord& record);
absl::StatusOr<LogRecord> DecodeLogRecord(std::string_view bytes);

}  // namespace warren::log
