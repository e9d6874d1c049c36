// Checker: calls all oracles.
#pragma once

#include <array>
#include <vector>

#include "chaos/sim/machine.h"
#include "chaos/sim/oracles/committed_log.h"
#include "chaos/sim/oracles/completeness.h"
#include "chaos/sim/oracles/durability.h"
#include "chaos/sim/oracles/elections.h"
#include "chaos/sim/oracles/entry_history.h"
#include "chaos/sim/oracles/member_view.h"
#include "chaos/sim/oracles/reads.h"
#include "chaos/sim/setup.h"
#include "chaos/sim/stats.h"
#include "chaos/sim/types.h"
#include "raft/message.h"
#include "raft/output.h"
#include "raft/types.h"

namespace warren::sim {

// Nodes report each of their actions. The checker then examines only the changes: the member that
// made a step and its new entries, compared with the facts established before. So the cost of a
// step does not grow with the length of the run. Audit() checks everything from time to time, in
// case a change was not reported.
class Checker {
 public:
  // `start` is the initial state of the group. `stats` and `verdict` must outlive this object.
  Checker(const Machine& start, Stats& stats, Verdict& verdict);
  Checker(const Checker&) = delete;
  Checker& operator=(const Checker&) = delete;

  // Members must be added in the order of their ids. `member` must outlive this object.
  void Add(const MemberView& member) { members_.push_back(&member); }

  void OnStarted(const MemberView& member);
  void OnStepped(const MemberView& member);
  void OnOutput(const MemberView& member, const raft::Output& output);
  // The message is being sent; includes messages of a member to itself.
  void OnSent(const MemberView& sender, const raft::Message& message);
  void OnInstalled(const MemberView& member) { durability_.CheckBodies(member); }
  // The core was told that a write is complete, and now considers its log durable up to `durable`.
  void OnStored(const MemberView& member, raft::Index durable) {
    durability_.CheckBelief(member, durable);
  }
  [[nodiscard]] bool OnApply(raft::NodeId member, const Machine& before, const raft::Entry& entry) {
    return committed_.OnApply(member, before, entry);
  }
  void OnApplied(raft::NodeId member, raft::Index index, uint64_t chain) {
    committed_.OnApplied(member, index, chain);
  }
  void OnMembership(const MemberView& member, raft::Index index) {
    committed_.OnMembership(member.id(), index, member.membership());
  }
  void OnReadAsked(raft::ReadId id);

  // Checks all invariants for all members and their complete logs.
  void Audit();

  const CommittedLog& committed() const { return committed_; }

 private:
  // The state of a member after its last step.
  struct Seen {
    uint64_t life = 0;
    raft::RoleState role;
    raft::Term term;
    raft::Index commit;
    raft::EntryId last;
    raft::Term told_to_campaign;  // Term of its last campaign at the leader's request.
    bool Leads() const { return role.role == raft::Role::kLeader; }
  };

  void OnCommitMoved(const MemberView& member, bool led);
  void CheckAgainstOthers(const MemberView& member);
  void AuditLog(const MemberView& member);

  Stats& stats_;
  Verdict& verdict_;
  Durability::Members members_;
  EntryHistory history_;
  CommittedLog committed_;
  Elections elections_;
  Completeness completeness_;
  Durability durability_;
  Reads reads_;
  std::array<Seen, kNodesMax + 1> seen_;
};

}  // namespace warren::sim
