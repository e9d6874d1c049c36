// SiteWatch: follows the catalogs and replicas of both sites, and checks the copies.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "chaos/standby/job_book.h"
#include "chaos/standby/wan.h"
#include "standby/copy.h"

namespace warren::standby_sim {

// Knows the most advanced state that any node has ever shown. So each cut is checked as if a
// failover followed, although a run has only few of them. Tells the JobBook about promotions.
class SiteWatch {
 public:
  SiteWatch(const StandbySetup* setup, Worlds worlds, JobBook* book)
      : setup_(*setup), worlds_(worlds), book_(*book) {}

  void LookAt(Side side, Node& node, replication::Shard& shard);  // Call after each pass.
  void CheckCut();                                                // Call often.

  // A loss lets indexes go backwards, so the checks pause. Call these just before the nodes end,
  // after the procedure, and when the standby has a complete cut from after that.
  void OnLoss(Side side);
  void AfterLoss(Side side);  // Requires: all its nodes run.
  void Resume();

  const cluster::Site& record(Side side) const { return *sites_[side].record; }
  // Describes a queue of the active site that its copy has not applied wholly; empty if none.
  std::string FindCopyBehind() const;
  void AddTo(seed_runs::Tally& tally) const;

 private:
  using GroupId = replication::GroupId;
  struct Step {  // In which pass a replica has first applied up to an index.
    raft::Index index;
    uint64_t pass = 0;
    raft::LogTime clock;
  };
  struct Replicas {  // Of one group.
    std::map<NodeId, raft::Index> seen;
    std::vector<Step> steps;
    std::map<raft::Index, uint64_t> digests;  // Unless it is a copy.
    standby::Copy copy;                       // At the last step.
    raft::Index compared_after;  // Earlier entries of a copy may be from before a loss.
  };
  struct Site {
    raft::Index catalog_index;
    bool is_recovering = false;  // Its nodes may be applying old entries of the catalog.
    cluster::Shared<cluster::Site> record = std::make_shared<const cluster::Site>();
    std::map<std::string, cluster::Shared<cluster::Queue>> queues;
    std::map<GroupId, std::string> names;  // Includes deleted queues.
    std::map<GroupId, GroupId> sources;    // Of the current copies.
    std::map<GroupId, Replicas> groups;
  };

  void LookAtCatalog(Side side, const cluster::State& state);
  void OnPromoted(Side side, const cluster::Site& record);
  void LookAtShard(Side side, replication::Shard& shard);
  void LookAtGroup(Side side, const replication::Group& group);
  Stages IncompleteIn(const cluster::SiteCut& cut) const;
  const Replicas& SourceOf(const cluster::Queue& queue) const;
  const standby::Copy& CopyOf(const cluster::Queue& queue) const;
  void Violated(std::string rule, std::string details) const;

  const StandbySetup& setup_;
  const Worlds worlds_;
  JobBook& book_;
  std::array<Site, 2> sites_;
  uint64_t passes_ = 0;
  bool is_suspended_ = false;
  bool has_news_ = false;  // The standby has changed since the last check.
  uint64_t digests_compared_ = 0;
  uint64_t cuts_checked_ = 0;
};

}  // namespace warren::standby_sim
