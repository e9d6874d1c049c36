// The flow: the items that an active cluster sends, in order, to a standby or into a backup.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "absl/container/btree_map.h"

#include "base/bytes.h"
#include "base/containers/interval_set.h"
#include "base/ordinal.h"
#include "raft/types.h"
#include "replication/protocol/history.h"

namespace warren::standby {

// All groups and indexes in this folder are those of the active cluster.
using raft::GroupId;
using raft::Index;
using replication::BranchId;
using replication::History;

// How much a reader has of one queue. The default is that of a reader which has nothing.
struct Position {
  Index through;  // The reader has the entries up to this one that were still live at `as_of`.
  Index as_of;
  // Both are of the entry `as_of`. The branch proves that a source still has that entry. Without
  // kProtocolUpgradingMachines there is none, and the term is only a hint.
  raft::Term term{};
  BranchId branch{};

  // Returns whether the reader can compute the state at `through`. Otherwise it needs a snapshot.
  bool IsComplete() const { return through == as_of; }
  // Returns whether the reader is the queue from which the source was taken over at `as_of`. It has
  // the contents of the earlier entries, but does not know yet which of its own entries they are.
  bool IsOfPredecessor() const { return through == Index() && as_of != Index(); }
  friend bool operator==(const Position&, const Position&) = default;
};
using Positions = absl::btree_map<GroupId, Position>;

// Moves a reader from one position of a queue to a later one.
struct Piece {
  enum class Kind : uint8_t {
    kEntries,   // All entries in between.
    kContents,  // The live entries in between. More of them follow.
    kSnapshot,  // The last live entries, and the state.
    kKept,      // No entries: the reader has the live ones. See Position::IsOfPredecessor().
  };
  GroupId queue;
  Kind kind = Kind::kEntries;
  Position from;
  Position to;
  std::vector<raft::Entry> entries{};
  base::IntervalSet live{};  // Includes the live entries at `to.as_of`. Not for kEntries.
  std::string state{};       // Only for kSnapshot.
  // The source cannot prove that it has the reader's entries. The reader must keep what it has, and
  // begin again with nothing.
  bool restarts = false;
  std::optional<uint64_t> digest{};  // Of the state at `to`. Only some pieces have one.
  History history{};                 // The source's; only if `to` is on another branch than `from`.
  uint64_t backlog_bytes = 0;        // The size of the queue; only in a first piece with a history.
  base::IntervalSet kept{};  // For kKept: the n-th entry of `live` is this n-th one of the reader.
};

struct Deletion {
  GroupId queue;
};

// Ends a round. A round that is not safe only separates the items before it from later ones.
struct RoundEnd {
  // The flow so far has every message that was confirmed before `time`, which is later than the
  // previous round, and this round has no snapshot. So the removals of earlier rounds lose no work.
  bool is_safe = false;
  raft::LogTime time{};
  std::vector<GroupId> incomplete{};  // The queues for which this promise does not hold.
};

// Changes of the catalog, encoded by cluster::EncodeCommand(). They precede the pieces of the
// queues that they declare.
struct Definitions {
  bool is_first = false;  // The changes begin with an empty catalog.
  bool is_last = true;    // Otherwise more follow at once.
  base::Bytes steps{};
};

// Precedes Definitions and Deletions, if the positions have branches. A queue that the definitions
// lack was deleted on purpose only if it is not `lost`, and if the first `catalog` of the
// connection contains the one that the reader has seen last.
struct SourceState {
  History catalog{};
  std::vector<GroupId> lost{};  // The source has lost these queues with a node, or never had them.
};

using Item = std::variant<Piece, Deletion, RoundEnd, Definitions, SourceState>;

// Each start of a Receiver has a higher generation.
using Generation = base::Ordinal<struct GenerationTag>;

struct Round {
  Generation generation;
  uint64_t number = 0;
  friend auto operator<=>(const Round&, const Round&) = default;
};

// The state to which a failover or a restore returns: the rounds up to `round` in full, and the
// new messages of all later ones.
struct Cut {
  Round round;
  raft::LogTime time;                 // A message that is lost was confirmed after this time,
  std::vector<GroupId> incomplete{};  // or it was in one of these queues.
};

}  // namespace warren::standby
