// Healing: the replicated procedure that merges the parts of a cluster after a partition.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <span>
#include <variant>
#include <vector>

#include "cluster/catalog/records/change.h"
#include "cluster/catalog/state.h"
#include "cluster/partitions/adoption.h"
#include "cluster/partitions/healing_entry.h"
#include "cluster/partitions/planted_bug.h"

namespace warren::cluster {

// The result of one completed healing.
struct HealingRecord {
  HealingRound round;
  queue::Time began;
  queue::Time decided;
  std::vector<NodeId> winners = {};  // Nodes of the winning side, with or without an overlay.
  std::vector<NodeId> losers = {};   // Nodes that had to stop serving clients.
  std::vector<AdoptionResult> fates = {};
  friend bool operator==(const HealingRecord&, const HealingRecord&) = default;
};

// A state machine on the catalog's log, in addition to the catalog:
//
//   idle --Begin--> gathering --all claims--> stopping --all overlays--> settling --all--> idle
//                       |                        |
//                       +-------- GiveUp --------+----> idle
//
//   gathering   All members report which nodes they were connected to and whether they have an
//               overlay.
//   stopping    The winners are known. Losers with an overlay stop serving clients, then hand it
//               over. Winners hand theirs over and continue to serve.
//   settling    The entry with the last overlay makes all decisions, and the catalog applies them.
//               Each node applies them to its own data as soon as it can, and resumes.
//
// So no loser resumes before all of them have stopped, and a node that restarts finds the state in
// the log. Late and repeated entries have no effect.
//
// Thread safety: use it on one thread at a time.
class Healing {
 public:
  explicit Healing(PartitionPlantedBug bug = PartitionPlantedBug::kNone) : bug_(bug) {}

  // Applies an entry with log time `at`. Returns the steps that the catalog must execute in the
  // same entry, in order; a refused step does not stop the following ones.
  std::vector<Step> Apply(const HealingEntry& entry, queue::Time at, const State& catalog);
  // Call this when a node is no longer a member, so that the healing does not wait for it.
  std::vector<Step> Forget(NodeId node, queue::Time at, const State& catalog);
  // Adds the queues that `changes` delete with DeletionCause::kNodeCutOff to the history, as a
  // record of round 0. Returns whether there are any.
  bool RecordLostQueues(std::span<const Change> changes, queue::Time at);

  struct Idle {};
  struct Gathering {
    std::vector<Member> members;  // All members that must report.
    std::map<NodeId, SideClaim> claims;
  };
  struct Stopping {
    std::vector<NodeId> winners;
    std::map<NodeId, Member> missing;  // Members whose overlay has not arrived.
    std::vector<HandedOver> overlays;  // Sorted by name.
  };
  struct Settling {
    std::set<NodeId> missing;  // Members that have not applied the decisions yet.
  };
  using Phase = std::variant<Idle, Gathering, Stopping, Settling>;

  // The complete state, for snapshots.
  struct Parts {
    HealingRound round;
    queue::Time began;
    Phase phase;
    std::deque<HealingRecord> history;
  };
  explicit Healing(Parts parts) : Healing() {
    round_ = parts.round;
    began_ = parts.began;
    phase_ = std::move(parts.phase);
    history_ = std::move(parts.history);
  }
  Parts parts() const {
    return {.round = round_, .began = began_, .phase = phase_, .history = history_};
  }

  // The current healing, or the last one; 0 if there was none.
  HealingRound round() const { return round_; }
  const Phase& phase() const { return phase_; }
  template <typename P>
  const P* In(HealingRound round) const {
    return round == round_ ? std::get_if<P>(&phase_) : nullptr;
  }
  // The members for which the current phase is waiting.
  std::vector<NodeId> Missing() const;

  // Ordered from the oldest. The newest record is kept at least until all members have applied its
  // decisions.
  const std::deque<HealingRecord>& history() const { return history_; }
  static constexpr size_t kRecordsMax = 64;
  // Maximum number of fates in all records except the newest. The oldest records are dropped first.
  static constexpr size_t kFatesMax = 20'000;

 private:
  using Steps = std::vector<Step>;
  Steps On(const BeginHealing& begin, queue::Time at);
  Steps On(const ClaimSide& claim, queue::Time at);
  Steps On(const HandOverOverlay& hand_over);
  Steps On(const SettleOverlay& settle);
  Steps On(const GiveUpHealing& give_up);
  // Continues with the next phase if no member is missing.
  Steps Advance(queue::Time at, const State& catalog);
  void ChooseWinners(const Gathering& gathering);
  Steps Decide(Stopping& stopping, queue::Time at, const State& catalog);
  void AddToHistory(HealingRecord record);

  PartitionPlantedBug bug_;
  HealingRound round_;
  queue::Time began_;
  Phase phase_;
  std::deque<HealingRecord> history_;
};

}  // namespace warren::cluster
