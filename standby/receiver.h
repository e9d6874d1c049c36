// Receiver: numbers the rounds of a flow, and finds its cuts.
#pragma once

#include <cstddef>
#include <deque>
#include <optional>
#include <vector>

#include "absl/container/btree_set.h"

#include "standby/flow.h"
#include "standby/planted_bug.h"

namespace warren::standby {

// Runs on one node of the standby, or in the program that writes a backup. Pieces become durable in
// any order of queues, and a crash may interrupt the release of a cut. So there are three steps:
//
//    store the pieces in their copies  ->  record the cut  ->  release the copies
//
// A failover begins by releasing all copies to the recorded cut. The host may record as rarely as
// it likes; the copies then hold more entries, and a failover repeats more messages.
//
// Thread safety: one thread.
class Receiver {
 public:
  // Requires: all copies have been opened with `generation`, and have these positions since.
  Receiver(Generation generation, Positions positions, PlantedBug bug = PlantedBug::kNone);

  // Call for each connection, before its first item. Returns the positions for its Sender.
  const Positions& OnConnected();

  // Returns the round for Copy::Store(), or nullopt if the piece does not continue its queue; the
  // host must then disconnect. Pieces of one queue must be stored in order.
  std::optional<Round> OnPiece(const Piece& piece);
  void OnStored(Round round);  // Once for each piece, when it is durable.
  void OnDeletion(const Deletion& deletion);
  void OnRoundEnd(RoundEnd end);

  // The latest cut whose pieces are all durable.
  const std::optional<Cut>& cut() const { return cut_; }

  struct Releases {
    absl::btree_set<GroupId> changed;  // Call Copy::Release() with the cut's round.
    absl::btree_set<GroupId> deleted;
  };
  // Call when the record of a cut is durable.
  Releases OnRecorded(const Cut& cut);

 private:
  struct OpenRound {
    uint64_t number = 0;
    size_t unstored = 0;  // Pieces.
    Releases releases{};
    std::optional<RoundEnd> end{};
  };

  void FindCut();
  OpenRound& RoundOf(uint64_t number) { return rounds_.at(number - rounds_.front().number); }

  const Generation generation_;
  const PlantedBug bug_;
  Positions positions_;
  std::deque<OpenRound> rounds_;  // Not released yet. The last one has no end.
  uint64_t first_unstored_ = 0;   // The first round that lacks its end or a durable piece.
  std::optional<Cut> cut_;
};

}  // namespace warren::standby
