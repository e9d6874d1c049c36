// DepotWatch: checks that a standby has what `standby check` promises.
#pragma once

#include <cstdint>
#include <optional>

#include "chaos/standby/deposit_book.h"
#include "chaos/standby/job_book.h"
#include "chaos/standby/wan.h"

namespace warren::standby_sim {

// Returns the process with the most advanced catalog; null unless all nodes serve.
BrokerProcess* MostCurrentIn(World& world);
// Returns the deposits that a queue has stored after this entry, and still has. Returns nullopt
// unless all nodes serve, and the queue has a leader.
std::optional<Deposits> DepositsIn(World& world, replication::GroupId queue, raft::Index after);

// Looks for the bodies of deposits in the logs. So it relies on no index, term or history, which
// may have gone backwards.
class DepotWatch {
 public:
  DepotWatch(Worlds worlds, const JobBook* book, const DepositBook* deposits)
      : worlds_(worlds), book_(*book), deposits_(*deposits) {}

  void Look(bool compares);  // Call often.
  void Compare();            // Look() does this only every few seconds.
  void SuspendUntil(Time end) { suspended_until_ = end; }

  // Returns the time of the standby's cut if `standby check` passes there.
  std::optional<raft::LogTime> PassingCut();
  raft::LogTime last_passing_cut() const { return last_passing_cut_; }
  Deposits Copied() const;  // Those that the standby has stored, also in unfinished copies.
  void AddTo(seed_runs::Tally& tally) const;

 private:
  std::optional<raft::LogTime> PassingCutAtActiveSite();
  void CompareAt(std::optional<raft::LogTime> cut);
  void CompareDepot(const cluster::Queue& depot, raft::LogTime cut);
  World& standby() const { return *worlds_[OtherSide(book_.active())]; }

  const Worlds worlds_;
  const JobBook& book_;
  const DepositBook& deposits_;
  Time look_at_;
  Time compare_at_;
  Time suspended_until_;
  struct Question {  // A check that waits at the active site.
    raft::LogTime time;
    Side side = 0;
    uint64_t losses = 0;
  };
  std::optional<Question> question_;
  raft::LogTime last_passing_cut_;
  uint64_t promises_checked_ = 0;
};

}  // namespace warren::standby_sim
