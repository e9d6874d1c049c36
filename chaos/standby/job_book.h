// JobBook: the jobs and messages of both sites, and which jobs must not be lost.
#pragma once

#include <array>
#include <bitset>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "chaos/nodes/timeline.h"
#include "chaos/seed_runs/tally.h"
#include "chaos/standby/setup.h"

namespace warren::standby_sim {

using JobId = size_t;
using MessageId = size_t;  // Each publish of a job has its own.
using Stages = std::bitset<kStages>;

// A confirmed job must reach the stream of the site that is active in the end, unless a failover
// may lose it. Reports violations to the timeline.
class JobBook {
 public:
  explicit JobBook(node_sim::Timeline* timeline) : timeline_(*timeline) {}

  // ---- Sites

  Side active() const { return active_; }                    // The one that was promoted last.
  bool has_failed_over() const { return has_failed_over_; }  // The last promotion was forced.
  // The latest time that the cluster's clock has shown on any node of the site.
  raft::LogTime clock(Side side) const { return clocks_[side]; }
  void OnClock(Side side, raft::LogTime now) { clocks_[side] = std::max(clocks_[side], now); }
  void OnSwitchover();
  void OnFailover(raft::LogTime cut, Stages incomplete);
  void OnFalseAlarm();  // The site that a failover has replaced is active again.
  // The site loses data. The DepositBook has the exact rules for that, and this book none.
  void OnLoss(Side side);
  // The standby has lost data, and is promoted before it has caught up. Only its cut counts then.
  void OnUnrepairedStandby();
  void OnOldRole() { has_failed_over_ = true; }  // The other site may serve again, and must rejoin.
  uint64_t losses() const { return losses_; }
  // The operator has returned messages although Warren has warned of duplicates.
  void AcceptDuplicates() { accepts_duplicates_ = true; }
  bool accepts_duplicates() const { return accepts_duplicates_; }

  // ---- Clients

  // `is_in_both`: the confirms of this job wait for the standby.
  JobId NewJob(Side side, bool is_in_both);
  MessageId Publish(Side side, JobId job, size_t stage, size_t padding);
  std::string BodyOf(MessageId id) const;
  JobId JobOf(MessageId id) const { return messages_[id].job; }
  void Confirm(Side side, MessageId id);
  // Returns nullopt if the body was not published to this stage.
  std::optional<MessageId> Deliver(size_t stage, std::string_view body);
  void ReadResult(Side side, uint64_t offset, MessageId id);

  // The jobs that must be in the stream of the active site, but were not read there yet.
  std::vector<JobId> Owed() const;
  void AddTo(seed_runs::Tally& tally) const;

 private:
  struct Job {
    uint64_t promotions = 0;  // Before it was published.
    bool is_in_both = false;
    bool may_be_lost = false;
    std::optional<raft::LogTime> confirmed{};
    Stages touched{};
  };
  struct Message {
    JobId job = 0;
    size_t stage = 0;
    size_t padding = 0;
    bool is_late = false;  // It was sent to a site that had handed its role over.
  };

  void Promote();

  node_sim::Timeline& timeline_;
  Side active_ = 0;
  bool has_failed_over_ = false;
  uint64_t switchovers_ = 0;
  uint64_t failovers_ = 0;
  uint64_t false_alarms_ = 0;  // They also count as failovers.
  uint64_t losses_ = 0;
  bool accepts_duplicates_ = false;
  std::array<raft::LogTime, 2> clocks_{};
  std::vector<Job> jobs_;
  std::vector<Message> messages_;
  std::array<std::map<uint64_t, MessageId>, 2> results_;  // By offset.
  std::set<JobId> done_;  // Read on the active site since its promotion.
};

}  // namespace warren::standby_sim
