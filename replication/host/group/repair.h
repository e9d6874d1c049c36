// Repair: the entries that a replica lacks, and the snapshot that waits for them.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/time/time.h"

#include "raft/snapshot.h"
#include "replication/host/group/fetch_rate_limiter.h"
#include "replication/host/group/fetcher.h"

namespace warren::replication {

// Invariant: the budget, which all groups of the shard share, counts exactly the pending requests
// of the fetcher. So only Change() may send or end a request.
//
// Thread safety: owned by one group.
class Repair {
 public:
  Fetcher* fetcher() const { return fetcher_.get(); }  // Null if nothing is missing.
  void Start(std::unique_ptr<Fetcher> fetcher, FetchRateLimiter& budget, base::MonotonicTime now) {
    Stop(budget);
    fetcher_ = std::move(fetcher);
    report_at_ = now + kReportEvery;
  }
  void Stop(FetchRateLimiter& budget) {
    if (fetcher_ == nullptr) return;
    budget.OnUnderWay(-static_cast<int>(fetcher_->under_way()));
    fetcher_.reset();
  }
  // These three require a fetcher.
  void Change(FetchRateLimiter& budget, absl::FunctionRef<void(Fetcher&)> change) {
    const auto before = static_cast<int>(fetcher_->under_way());
    change(*fetcher_);
    budget.OnUnderWay(static_cast<int>(fetcher_->under_way()) - before);
  }
  // Returns true once for each interval in which the progress is logged.
  bool TakeReport(base::MonotonicTime now) {
    if (now < report_at_) return false;
    report_at_ = now + kReportEvery;
    return true;
  }
  base::MonotonicTime NextDeadline() const {
    return std::min(report_at_, fetcher_->NextDeadline().value_or(report_at_));
  }

  // The installation of a snapshot: it is written, and then waits for its live entries.
  void OnInstallSubmitted() { ++unstored_installs_; }
  // Returns false if a later installation replaces this one.
  bool OnInstallStored() { return --unstored_installs_ == 0; }
  bool IsStoringInstall() const { return unstored_installs_ > 0; }
  const raft::SnapshotRef& incomplete_install() const { return incomplete_install_; }  // Or null.
  void set_incomplete_install(raft::SnapshotRef snapshot) {
    incomplete_install_ = std::move(snapshot);
  }
  bool IsInstalling() const { return unstored_installs_ > 0 || incomplete_install_ != nullptr; }

  // The running members that Group::GoOnAlone() has removed. They keep their entries, and are soon
  // added again. One that is not has deleted its replica, or is lost.
  void SetSurvivors(raft::NodeSet nodes, base::MonotonicTime now) {
    survivors_ = std::move(nodes);
    survivors_return_by_ = now + kSurvivorsReturnWithin;
  }
  raft::NodeSet Survivors(const raft::Membership& members, base::MonotonicTime now) const {
    raft::NodeSet nodes;
    for (const raft::NodeId node : survivors_) {
      if (members.Contains(node) || now < survivors_return_by_) nodes.Insert(node);
    }
    return nodes;
  }

  // The entries that no member has any more.
  base::IntervalSet& lost() { return lost_; }
  void GiveUp(const base::IntervalSet& live) {
    const uint64_t before = lost_.size();
    lost_.UnionWith(live);
    newly_lost_ += lost_.size() - before;
  }
  uint64_t TakeNewlyLost() { return std::exchange(newly_lost_, 0); }
  uint64_t& given_up() { return given_up_; }  // See Group::LogSummary.
  uint64_t given_up() const { return given_up_; }
  const base::IntervalSet& lost() const { return lost_; }

 private:
  static constexpr absl::Duration kReportEvery = absl::Seconds(10);
  static constexpr absl::Duration kSurvivorsReturnWithin = absl::Minutes(2);

  std::unique_ptr<Fetcher> fetcher_;
  base::MonotonicTime report_at_;
  raft::SnapshotRef incomplete_install_;
  uint32_t unstored_installs_ = 0;
  raft::NodeSet survivors_;
  base::MonotonicTime survivors_return_by_;
  base::IntervalSet lost_;
  uint64_t newly_lost_ = 0;
  uint64_t given_up_ = 0;
};

}  // namespace warren::replication
