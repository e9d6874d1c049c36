// Promotions: the learners that a leader will make voters.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

#include "raft/config_change.h"
#include "raft/core/core.h"

namespace warren::replication {

// Thread safety: a plain value.
class Promotions {
 public:
  // A learner that lacks at most this many entries will soon have the rest.
  static constexpr uint64_t kEntriesBehindMax = 64;

  raft::NodeSet& learners() { return learners_; }
  const raft::NodeSet& learners() const { return learners_; }
  // See Group::AddMember(). Returns whether a waiting promotion may have become possible.
  bool SetLimits(size_t voters_min, size_t voters_max) {
    voters_max_ = voters_max;
    return voters_min < std::exchange(voters_min_, voters_min);
  }

  // Returns the next change, if enough learners are ready.
  //
  // A learner that was created by a message is amnesiac until it has heard from every voter, and is
  // not promoted before that. An amnesiac voter cannot vote, so the group could be left without a
  // majority while another member is unavailable.
  std::optional<raft::ConfigChange> Next(const raft::Status& leader, raft::Index commit) const {
    const size_t voters = leader.membership.voters.size();
    if (voters >= voters_max_) return std::nullopt;
    raft::ConfigChange change{.transition = raft::Transition::kAuto, .changes = {}, .context = {}};
    for (const auto& [node, progress] : leader.peers) {
      // A learner that has never answered may not exist, even if the log is short.
      const bool is_near =
          progress.match > raft::Index() && progress.match + kEntriesBehindMax >= commit;
      if (!progress.learner || !is_near || progress.amnesiac || !learners_.Contains(node)) continue;
      change.changes.push_back({.type = raft::MemberChangeType::kAddVoter, .node = node});
      if (voters + change.changes.size() >= voters_min_) return change;
    }
    return std::nullopt;
  }

 private:
  raft::NodeSet learners_;
  size_t voters_min_ = 0;
  size_t voters_max_ = SIZE_MAX;
};

}  // namespace warren::replication
