// GroupTraits: what a kind of group needs from the library.
#pragma once

#include <optional>

#include "replication/protocol/types.h"

namespace warren::replication {

// Registered together with the state machine. The library never asks which kind a group has; it
// asks for these. All nodes must register the same traits for a kind. The defaults suit a state in
// memory whose log is truncated at each snapshot.
struct GroupTraits {
  // Followers learn at once which entries are committed, not with the next entry. For machines that
  // are read on followers. Costs a message for each commit.
  bool announces_commits = false;
  // Live entries below the snapshot move to plain files, which are written once and deleted whole.
  // For long runs of entries that die in order. Otherwise they move to RocksDB.
  bool stores_entries_in_files = false;
  // The state does not depend on the entries below its snapshot. If no member has such an entry any
  // more, one without a payload replaces it, and the group continues. See Group::lost().
  bool continues_after_lost_entries = false;
  // A member whose disk hangs keeps applying committed entries from memory. For a small state that
  // each node reads. Its snapshots must have no live entries.
  bool follows_without_disk = false;
  // The group keeps the sizes of its live entries; see GroupHandle::EntryBytesMax().
  bool tracks_entry_sizes = false;
  // The machine proposes requests with WithTicket(). No other entry may begin with the byte 0xFA.
  bool logs_tickets = false;
  // A group with one member may be created again on a node that may have lost it. The application
  // must know that it starts empty. Otherwise the creation is refused.
  bool may_start_again = false;
  // Set for a copy of another cluster's group of that kind. Its entries have the times of their
  // source. Each kind can become the other: see Group::Become() and the request BecomeCopy. No
  // entry of either may begin with the byte 0xF9.
  std::optional<GroupKind> copy_of = {};
};

inline constexpr GroupTraits kQueueTraits = {
    .tracks_entry_sizes = true, .logs_tickets = true, .may_start_again = true};

}  // namespace warren::replication
