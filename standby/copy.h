// Copy: the pieces of one queue that a reader has stored, but not applied yet.
#pragma once

#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

#include "base/interval_set.h"
#include "replication/protocol/state_machine.h"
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
// The host stores the entries of the pieces by their indexes. It must keep those that are live in
// the machine, and those in ahead().
//
// Deterministic. Thread safety: a plain value.
class Copy {
 public:
  explicit Copy(PlantedBug bug = PlantedBug::kNone) : bug_(bug) {}

  // Refuses the pieces of earlier generations from now on. They would be released too early.
  void Open(Generation generation);
  // Returns false, and changes nothing, if the generation is outdated or the piece does not begin
  // at position(). So a repeated call is harmless.
  bool Store(Round round, const Piece& piece);
  // Applies the pieces of all rounds up to this one. Returns the error of StateMachine::Restore().
  absl::Status Release(Round round, replication::StateMachine* machine);
  // Releases the copy to the recorded cut. Returns the further entries up to kept(), from which a
  // failover takes only the new messages.
  absl::StatusOr<std::vector<raft::Entry>> TakeOver(Round cut, replication::StateMachine* machine);

  Position position() const { return position_; }
  Index applied() const { return applied_; }  // 0: the machine has no state yet.
  // A failover would lose no message up to this entry. Confirms in the mode `both` wait for it.
  Index kept() const;
  const base::IntervalSet& ahead() const { return ahead_; }

 private:
  struct Held {
    Round round;
    Index through;
    std::vector<raft::Entry> entries{};
    std::optional<std::string> state{};  // Instead of the entries.
  };

  PlantedBug bug_;
  Generation generation_;
  Position position_;
  Index applied_;
  std::deque<Held> held_;
  base::IntervalSet ahead_;
};

}  // namespace warren::standby
