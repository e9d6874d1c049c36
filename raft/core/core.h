// Core: the Raft protocol for one member of one group.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "absl/status/statusor.h"

#include "raft/config.h"
#include "raft/core/roles.h"
#include "raft/event.h"
#include "raft/output.h"
#include "raft/recovered.h"
#include "raft/types.h"

namespace warren::raft {

class Member;

struct PeerStatus {
  NodeId node;
  ProgressView progress;
};
// A copy of the member's state, for monitoring. Allocates if the member is the leader.
struct Status {
  NodeId id;
  RoleState role;
  HardState hard_state;
  EntryId base;
  EntryId last;
  Index durable;
  Index applied;
  Membership membership;
  NodeId transferee;
  std::vector<PeerStatus> peers;  // Empty unless this member is the leader.
};

// The Raft protocol as a function: events go in, an Output comes out. Core has no clock, thread,
// file, socket or random device, so a test can run a whole cluster in one thread from one seed.
//
//      Step(event) ... Step(event)  ->  TakeOutput()  ->  the host's disk, network, state machine
//           ^                                                        |
//           +---------------- Received, Stored, Applied -------------+
//
// Call Step() for each pending event, then take one Output for all of them: this batches writes and
// messages. raft/output.h says what the host must do with an Output. Taking it late is safe:
// nothing is lost, and no message leaves before it is taken.
//
// Out of scope: the meaning of entries (the host's state machine), the transport, the clock,
// reading entries that were evicted from memory, and streaming snapshots.
//
// Errors: Create() returns an error if the recovered state is inconsistent. Step() ignores
// malformed messages from peers. A broken invariant stops the process.
//
// Thread safety: a Core belongs to one shard; call it only on that shard's thread.
class Core {
 public:
  static absl::StatusOr<Core> Create(const Config& config, Recovered recovered);
  Core(Core&&) noexcept;
  Core& operator=(Core&&) noexcept;
  ~Core();

  StepResult Step(const Event& event);

  bool HasOutput() const;
  void TakeOutput(Output& output);
  // Releases the buffers that are kept for later outputs. Call it when a group becomes idle, on
  // hosts with many groups. Requires: !HasOutput().
  void ReleaseMemory();

  // Makes this member, while it leads, send each new commit index at once instead of with the next
  // append. Use it for groups in which every member must apply entries promptly.
  void SendCommitsAtOnce();

  // False while ticks have no effect: with Liveness::kNode, while the group is idle and the node of
  // its leader is trusted. Can change with any event.
  bool WantsTick() const;

  // True if this member leads, and a majority of the voters is known to have learned that the
  // newest membership change is committed. Elections then do not need the members that it removed,
  // which may delete their logs.
  bool MembershipIsSettled() const;

  NodeId id() const;
  RoleState role() const;
  Term term() const;
  NodeId leader() const { return role().leader; }
  Index commit() const;
  Index durable() const;  // 0 while a received snapshot is being written.
  Index applied() const;
  Index snapshot() const;  // The log begins after it.
  EntryId last() const;
  const Membership& membership() const;  // As of applied().
  Status GetStatus() const;

  std::vector<Entry> EntriesInMemory() const;  // For consistency checks in tests.
  std::optional<Term> TermAt(Index index) const;

  // Returns and clears the notes since the last call or Output, for observers that need them after
  // each step.
  std::vector<Note> TakeNotes();

  // Overrides the current election timeout. For scenario scripts.
  void SetElectionTimeoutForTest(uint32_t ticks);

 private:
  enum class CampaignKind : uint8_t { kPreVote, kElection, kTransfer };

  explicit Core(std::unique_ptr<Member> member);
  Leader* AsLeader() const;

  // core_events.cc: events from the host.
  StepResult On(const Tick& event);
  StepResult On(const Received& event);
  StepResult On(const Propose& event);
  StepResult On(const ProposeConfigChange& event);
  StepResult On(const Stored& event);
  StepResult On(const Applied& event);
  StepResult On(const ApplyConfigChange& event);
  StepResult On(const SnapshotTaken& event);
  StepResult On(const Compact& event);
  StepResult On(const Evict& event);
  StepResult On(const Loaded& event);
  StepResult On(const SnapshotReport& event);
  StepResult On(const PeerUnreachable& event);
  StepResult On(const Campaign& event);
  StepResult On(const ForgetLeader& event);
  StepResult On(const TransferLeadership& event);
  StepResult On(const ReadRequest& event);
  StepResult On(const LeaderSuspected& event);
  StepResult On(const LeaderTrusted& event);
  StepResult On(const QuorumReachable& event);
  StepResult On(const EndAmnesia& event);
  StepResult On(const GoOnAlone& event);

  // core_messages.cc: messages from other members.
  StepResult Dispatch(const Message& message);
  void OnHigherTerm(const Message& message);
  void OnLowerTerm(const Message& message);
  void OnFromLeader(const Message& message);
  StepResult OnProposeMessage(const Message& message);
  void OnReadIndexMessage(const Message& message);
  void OnTermQuery(const Message& message);
  void OnTermReply(const Message& message);

  // core_election.cc: elections and role changes.
  void BecomeFollower(Term term, NodeId leader);
  void BecomeLeader();
  void StartElection(CampaignKind kind);
  void RequestVotes(CampaignKind kind);
  void OnVoteRequest(const Message& message);
  void OnVoteResponse(const Message& message);
  void ProbeLeadership(NodeId node);
  void FindLeader();
  void RequestLeaderContact();
  void SetLogPosition(Message& message) const;
  void SetCommit(Message& message) const;
  void AdoptCommit(const Message& message);
  void OnTimeoutNow(const Message& message);
  bool IgnoresVoteInLease(const Message& message);
  void StopFollowing(NodeId node);
  bool HearsLeader() const;
  bool ExpectsLeaderContact() const;
  void MaybeEndAmnesia();

  HardState CurrentHardState() const;
  Index ApplyLimit() const;  // The last entry that may be handed out for apply.
  bool MustStoreHardState(const HardState& now) const;

  std::unique_ptr<Member> member_;
  RoleData role_;  // Member::role says which alternative it holds.
  bool quorum_reachable_ = true;
  HardState reported_hard_state_;  // As last reported in an Output.
  RoleState reported_role_;
};

}  // namespace warren::raft
