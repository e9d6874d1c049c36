// The ids and basic types of Raft. Every id that crosses a function boundary has its own type.
#pragma once

#include <cstddef>
#include <cstdint>

#include "base/bytes.h"
#include "base/crc32c.h"
#include "base/identity.h"
#include "base/ordinal.h"

namespace warren::raft {

using NodeId = base::Identity<struct NodeIdTag>;    // A member of a group; 0 means none.
using GroupId = base::Identity<struct GroupIdTag>;  // A group; unique in the cluster, never reused.

// Position of an entry in a group's log, starting at 1.
using Index = base::Ordinal<struct IndexTag>;
using Term = base::Ordinal<struct TermTag>;  // Raft term, starting at 1.

// Distinguishes log writes begun before a change of the log from those begun after it. Increases
// whenever entries are replaced and whenever the term changes. See Log::MarkDurable().
using WriteEpoch = base::Ordinal<struct WriteEpochTag>;

// The leader's clock as recorded in the log: microseconds since 1970. Never decreases from one
// entry to the next, even when the leader changes. 0 means that no clock was supplied.
using LogTime = base::Ordinal<struct LogTimeTag>;

// Counts the starts of a member's process. Distinguishes current messages of a member from those it
// sent before a restart in which it may have lost part of its disk.
using Incarnation = base::Ordinal<struct IncarnationTag>;

// Identifies a read barrier. Chosen by the host and returned with the result.
using ReadId = base::Identity<struct ReadIdTag>;

// Identifies an entry permanently: two logs that contain the same EntryId are identical up to it
// (Log Matching, Raft paper section 5.3).
struct EntryId {
  Index index;
  Term term;
  friend bool operator==(const EntryId&, const EntryId&) = default;
};

// An entry without its type and payload.
struct EntryHead {
  EntryId id;
  LogTime time;
  friend bool operator==(const EntryHead&, const EntryHead&) = default;
};

enum class EntryType : uint8_t {
  kNormal = 0,  // The host's bytes; empty in the entry that opens a leader's term.
  kConfig = 1,  // An encoded ConfigChange (raft/config_change.h).
};

// Cheap to copy: the payload is shared and immutable.
struct Entry {
  EntryId id;
  LogTime time;
  EntryType type = EntryType::kNormal;
  // `crc` is base::Crc32c(payload), if `crc_known`. The codecs reuse it, so it is computed
  // once, and readers detect damage that happened in memory. Not part of the entry's value.
  bool crc_known = false;
  uint32_t crc = 0;
  base::Bytes payload;

  EntryHead Head() const { return {.id = id, .time = time}; }
  uint32_t PayloadCrc() const { return crc_known ? crc : base::Crc32c(payload.view()); }
  friend bool operator==(const Entry& a, const Entry& b) {
    return a.id == b.id && a.time == b.time && a.type == b.type && a.payload == b.payload;
  }
};

// The size of an entry for limits in bytes: its payload plus a fixed overhead for its header and
// place in memory. The overhead bounds the number of empty entries, too.
inline constexpr size_t kEntryOverheadBytes = 64;
inline size_t AccountedBytes(const Entry& entry) {
  return entry.payload.size() + kEntryOverheadBytes;
}

// The state that must survive a crash, besides the entries (Raft paper, figure 2).
struct HardState {
  Term term;
  NodeId vote;   // The candidate that got this member's vote in `term`; none if it has not voted.
  Index commit;  // A hint that saves work at restart; may lag behind.
  // This member may have forgotten what it acknowledged and must not vote (raft/core/amnesia.h).
  bool amnesiac = false;
  friend bool operator==(const HardState&, const HardState&) = default;
};

}  // namespace warren::raft
