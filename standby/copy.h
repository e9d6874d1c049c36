// Copy: the pieces of one queue that a reader has stored, but not applied yet.
#pragma once

#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"

#include "base/containers/interval_set.h"
#include "standby/copied_machine.h"
#include "standby/flow.h"
#include "standby/planted_bug.h"

namespace warren::standby {

// The queue's machine stays at the last cut, and never leads:
//
//     the machine has applied  |  held: entries ... snapshot, entries ...  |  contents
//                          applied()              ^ kept()             position()
//
// So a message that was removed after the cut is still there, and nothing has to be undone. The
// machine gets the indexes and times of the active cluster, so the digests are equal.
//
// The host stores the contents of the pieces by their indexes, and passes outlines to this class.
// It must keep the contents that are live in the machine, and those in ahead().
//
// After a switchover, the machine begins with the state of the site's own queue, which has the
// indexes of its own log. That state stays until the first snapshot is released.
//
// Deterministic. Thread safety: a plain value.
class Copy {
 public:
  struct Held {
    Round round;
    Index through;
    std::vector<raft::Entry> entries{};
    std::optional<std::string> state{};  // Instead of the entries.
    std::optional<uint64_t> digest{};
  };
  struct Image {
    Generation generation{};
    Position position{};
    Index applied{};
    std::vector<Held> held{};
    base::IntervalSet ahead{};
    History history{};
    Index own_through{};
  };

  explicit Copy(PlantedBug bug = PlantedBug::kNone) : bug_(bug) {}
  explicit Copy(Image image, PlantedBug bug = PlantedBug::kNone);
  // For a queue that has ended at its entry `own_through`. `source` ends with the take-over of its
  // copy by the other site; it is empty if that is unknown.
  static Image OfOwnQueue(Index own_through, const History& source);
  Image TakeImage() const;

  // Refuses the pieces of earlier generations from now on. They would be released too early.
  void Open(Generation generation);
  // Returns false, and changes nothing, if the generation is outdated or the piece does not begin
  // at position(). So a repeated call is harmless. If the piece restarts the queue, the host must
  // also clear the machine.
  bool Store(Round round, const Piece& piece);
  // Applies the pieces of all rounds up to this one. Returns an error if a state is invalid or a
  // digest differs. position() then changes, so that the source sends a snapshot.
  absl::Status Release(Round round, CopiedMachine* machine);
  bool HoldsUpTo(Round round) const { return !held_.empty() && held_.front().round <= round; }
  // Returns the latest round up to `round` whose release applies no entry that `is_removal`. But it
  // releases all snapshots up to `round`, because a failover needs their messages.
  Round RoundBeforeRemovals(Round round,
                            absl::FunctionRef<bool(const raft::Entry&)> is_removal) const;
  // Releases the copy to the recorded cut. Returns the further entries up to kept(), from which a
  // failover takes only the new messages. A copy without a state uses its first snapshot, too.
  std::vector<raft::Entry> TakeOver(Round cut, CopiedMachine* machine);
  // For a copy whose source is lost: takes it over as it is, with the indexes of the source.
  // Returns an index after all its contents, or 0 if it has no state.
  Index Salvage(CopiedMachine* machine);

  Generation generation() const { return generation_; }
  Position position() const { return position_; }
  const History& history() const { return history_; }  // The source's, as far as it is known.
  Index applied() const { return applied_; }           // 0: the machine has no state yet.
  // A failover would lose no message up to this entry. Confirms in the mode `both` wait for it.
  Index kept() const;
  const base::IntervalSet& ahead() const { return ahead_; }
  // Not 0: the machine has the state of the own queue at this entry, not that at applied().
  Index own_through() const { return own_through_; }
  bool SalvagesOwnState() const { return own_through_ != Index() && held_.empty(); }

 private:
  PlantedBug bug_;
  Generation generation_;
  Position position_;
  Index applied_;
  std::deque<Held> held_;
  base::IntervalSet ahead_;
  History history_;
  Index own_through_;
};

}  // namespace warren::standby
