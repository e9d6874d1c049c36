// ElectionTiming: decides when a replica stands for election.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>

#include "base/monotonic_time.h"
#include "raft/output.h"
#include "replication/host/group/election_back_off.h"
#include "replication/liveness/connectivity.h"
#include "replication/protocol/types.h"

namespace warren::replication {

// The core counts its timeouts in ticks. This class makes them longer in a slow network, by giving
// the core fewer ticks, and shorter for the replica that is first in line when a leader fails.
//
// Thread safety: a plain value.
class ElectionTiming {
 public:
  // Returns whether `one` campaigns before `other` when the leader fails. The order differs between
  // groups.
  static bool IsBefore(GroupId group, NodeId one, NodeId other);

  // Returns how many ticks of the shard make one tick of the core.
  uint32_t TicksPerCoreTick(raft::Role role, const Connectivity& network,
                            base::MonotonicTime now) const;
  // Counts a tick of the shard. Returns whether the core gets one.
  bool CountTick(uint32_t ticks_per_core_tick, base::MonotonicTime now) {
    if (++skipped_ticks_ < ticks_per_core_tick || now < transfer_until_) return false;
    skipped_ticks_ = 0;
    return true;
  }
  void OnTimeout() { back_off_.OnTimeout(); }  // A tick has started an election.
  // Returns whether this replica has won an election after its group had lost its leader. Transfers
  // do not count.
  bool OnRole(const raft::RoleState& role, base::MonotonicTime now);
  // A leader's transfer does not time out before a few commits of this duration.
  void OnTransfer(absl::Duration commit_time, base::MonotonicTime now);

  // The suspicion also ends with each change of the role or the leader.
  void SuspectLeader() { is_leader_suspected_ = true; }
  bool TrustLeader() {
    return std::exchange(is_leader_suspected_, false);
  }  // Whether it was suspected.
  bool is_leader_suspected() const { return is_leader_suspected_; }

  // The others may refuse the first campaign, because they notice the leader's failure a moment
  // later. So it is repeated a few times, until a leader is known.
  void BeginEagerCampaign() { eager_ticks_ = kEagerTicks; }
  // Counts a tick of the shard. Returns whether to repeat the campaign.
  bool CountEagerTick() { return eager_ticks_ > 0 && --eager_ticks_ % kEagerInterval == 0; }

  // Records whether a majority can be reached. Returns whether the core must be told.
  bool ChangeQuorum(bool is_reached) {
    return std::exchange(has_quorum_, is_reached) != is_reached;
  }
  void ForgetQuorum() { has_quorum_.reset(); }

  // Amnesia blocks an amnesiac without a leader, and a leader that needs an amnesiac for a commit.
  // Call at each tick of such a replica. Returns true once, when that has lasted too long. A leader
  // then steps down. It may only have been slow, so it gets twice the time in its next term.
  bool CountBlockedTick(raft::Role role, base::MonotonicTime now);
  bool has_stepped_down() const { return step_downs_ > 0; }
  void ForgetStepDowns() { step_downs_ = 0; }  // The group has no amnesiac any more.
  void EndBlock() { block_.reset(); }
  bool NeedsOperator() const { return block_ && block_->is_reported; }

 private:
  static constexpr uint32_t kEagerTicks = 10;
  static constexpr uint32_t kEagerInterval = 2;
  struct Block {
    base::MonotonicTime since;
    bool is_reported = false;
  };

  ElectionBackOff back_off_;
  base::MonotonicTime transfer_until_;
  std::optional<Block> block_;
  uint32_t step_downs_ = 0;
  uint32_t skipped_ticks_ = 0;
  uint32_t eager_ticks_ = 0;
  std::optional<bool> has_quorum_;  // The last value passed to the core.
  bool is_leader_suspected_ = false;
  bool has_known_leader_ = false;
  bool has_lost_leader_ = false;  // It campaigns, and not because a leader has asked it to.
};

}  // namespace warren::replication
