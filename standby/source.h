// How a replica in the active cluster makes pieces. It keeps nothing for any particular reader.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/container/btree_map.h"

#include "base/containers/interval_set.h"
#include "standby/flow.h"
#include "standby/index_map.h"
#include "standby/planted_bug.h"

namespace warren::standby {

// The entries that the replicas of one shard have applied last. Followers record them too, so that
// a reader can continue after a change of leader. A queue without such entries needs no memory.
//
// Thread safety: a plain value.
class RecentEntries {
 public:
  // An entry is dropped when it and all later ones of the whole node exceed `bytes_max`. So a busy
  // queue can use all of it, however many shards the node has.
  explicit RecentEntries(size_t bytes_max) : bytes_max_(bytes_max) {}

  // `previous` is the last entry that the queue's machine had applied or restored before.
  void Add(GroupId queue, Index previous, const raft::Entry& entry);
  // `total` is the sum of raft::AccountedBytes() of all entries that any shard has added so far.
  void AdvanceTo(uint64_t total);

  // A reader that has missed more than `bytes_max` needs snapshots anyway. If all have, nothing is
  // kept until the next poll.
  void OnPoll();
  void PauseIfOutrun();

  // Returns the entries after `from`: at least one, and about `bytes_max` bytes at most. Returns
  // nullopt if they are not here; use CatchUpPiece() then.
  std::optional<Piece> Read(GroupId queue, Position from, size_t bytes_max) const;

  // Returns the size of the queue's entries after `index`, as far as they are here.
  size_t BytesAfter(GroupId queue, Index index) const;
  size_t bytes() const { return bytes_; }

 private:
  struct Kept {
    raft::Entry entry;
    size_t bytes_before = 0;  // Of all entries that the tail has had.
  };
  struct Tail {
    Index after;  // The entry before the first one.
    std::deque<Kept> entries;
    size_t bytes_added = 0;

    std::deque<Kept>::const_iterator After(Index index) const;
  };
  struct Added {
    GroupId queue;
    Index index;
    size_t bytes = 0;
    uint64_t total_before = 0;
  };

  void DropOldest();

  size_t bytes_max_;
  size_t bytes_ = 0;
  uint64_t total_ = 0;
  uint64_t total_at_poll_ = 0;
  bool is_paused_ = false;
  absl::btree_map<GroupId, Tail> tails_;  // None is empty.
  std::deque<Added> added_;               // Oldest first. Some may have left their tails already.
};

// The log of a queue's leader, for a comparison with a reader's position. Requires: a majority has
// confirmed this leader since the reader got that position. A deposed leader would seem rewound.
struct LeaderLog {
  const History& history;
  raft::Term term;                       // Of the last entry.
  std::optional<raft::Term> known_term;  // Of the reader's entry `as_of`.
};
// Returns whether the log lacks entries that the reader has, or has forgotten the proof. A position
// or a log from before kProtocolUpgradingMachines has no proof, so there only terms are compared.
bool IsRewound(const LeaderLog& log, Position reader, PlantedBug bug = PlantedBug::kNone);
// Sets the branch at the end of the piece, and adds the history if the reader needs it.
void AddBranch(const History& history, Piece* piece);

// A replica's state at one index.
struct ReplicaImage {
  GroupId queue;
  Index applied;
  base::IntervalSet live;
  std::function<std::string()> state;  // Called only for a snapshot, because it can be large.
  raft::Term term{};                   // Of `applied`.
};

// Returns the next piece for a reader that is too far behind for RecentEntries. `read` are the
// first live entries after `from.through`, as many as the caller likes. If they are all, the piece
// is a snapshot. Returns nullopt if the replica is behind the reader, or if there is no progress.
//
// The entries need not stay readable between two calls: one that is freed is not needed any more.
std::optional<Piece> CatchUpPiece(const ReplicaImage& replica, Position from,
                                  std::vector<raft::Entry> read,
                                  PlantedBug bug = PlantedBug::kNone);

// Returns the first piece for a reader whose position IsOfPredecessor(). `taken` is the map of the
// copy that has become this replica, as far as it is known. Returns nullopt if the piece needs it.
std::optional<Piece> KeptPiece(const ReplicaImage& replica, Position from, const IndexMap& taken);

}  // namespace warren::standby
