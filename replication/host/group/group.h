// Group: a replica of one Raft group.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

#include "base/logging/logger.h"
#include "base/monotonic_time.h"
#include "raft/core/core.h"
#include "raft/output.h"
#include "replication/host/config.h"
#include "replication/host/entry_sizes.h"
#include "replication/host/group/applied_log.h"
#include "replication/host/group/cached_entries.h"
#include "replication/host/group/commit_lag.h"
#include "replication/host/group/election_timing.h"
#include "replication/host/group/group_ports.h"
#include "replication/host/group/leadership.h"
#include "replication/host/group/pending_reads.h"
#include "replication/host/group/promotions.h"
#include "replication/host/group/repair.h"
#include "replication/host/group/request_gate.h"
#include "replication/host/group/sent_snapshots.h"
#include "replication/host/group/served_fetch.h"
#include "replication/host/group/snapshot_schedule.h"
#include "replication/host/group/stall_watch.h"
#include "replication/host/group/succession.h"
#include "replication/host/group/write_queue.h"
#include "replication/host/group_spec.h"
#include "replication/host/machine_kinds.h"
#include "replication/host/planted_bug.h"
#include "replication/log/log_store.h"
#include "replication/protocol/history.h"
#include "replication/protocol/state_machine.h"

namespace warren::replication {

// The state of a replica, for display.
struct GroupView {
  GroupId group;
  Durability durability = Durability::kOnDisk;
  bool whole = true;  // False while required entries are missing.
  uint64_t missing = 0;
  bool leads = false;
  std::optional<raft::Status> core;  // Empty until the replica was complete for the first time.
  std::string fault;                 // Why the replica has stopped; empty if it works.
};

// Executes the outputs of a Raft core (see raft/output.h) with the node's log and streams, and owns
// the state machine. States:
//
//    mending --(no entry is missing)--> running --(the machine was removed)--> removed
//       |                                 |
//       +------------> failed <-----------+   invalid data was read or applied
//
// Mending: entries that the snapshot requires are missing, because of damage or an interrupted
// snapshot installation. The replica takes no part in the group until other members have sent them,
// because it would make promises about entries that it does not have (docs/decisions/0014). Members
// see no difference when a running replica installs a snapshot: it acknowledges later entries only
// when the installation is complete.
//
// Thread safety: owned by one shard. Uses only its ports and its machine.
class Group final : public GroupHandle {
 public:
  // Creates a new group. `ports` and `config` must outlive it.
  static absl::StatusOr<std::unique_ptr<Group>> Begin(const GroupSpec& spec,
                                                      const GroupConfig& config, GroupPorts* ports,
                                                      const MachineKinds& machines, HostBug bug);
  // Creates a replica that other members know but this node does not.
  struct Empty {
    GroupId group;
    bool is_amnesiac = true;  // Required if this node may have had a replica.
  };
  static absl::StatusOr<std::unique_ptr<Group>> BeginEmpty(Empty empty, const GroupConfig& config,
                                                           GroupPorts* ports,
                                                           const MachineKinds& machines,
                                                           HostBug bug);
  static absl::StatusOr<std::unique_ptr<Group>> Recover(const log::RecoveredGroup& recovered,
                                                        const GroupConfig& config,
                                                        GroupPorts* ports,
                                                        const MachineKinds& machines, HostBug bug);
  ~Group() override;

  // ---- Events. Call Pump() afterwards to execute the results.

  void OnRaft(const raft::Message& message);
  void OnToLeader(NodeId from, SessionMessage message);
  void OnFetch(NodeId from, const FetchRequest& request);
  void OnFetched(NodeId from, FetchAnswer answer);
  void OnFetchTurn();  // The shard permits one request for missing entries.
  void OnCompleted();
  void OnRead(ReadTag tag, absl::StatusOr<std::vector<raft::Entry>> entries);
  void OnNode(NodeId node, NodeNews news, Incarnation incarnation);
  void WantSnapshot();  // The log can then free the entries that the machine no longer needs.
  void Tick();
  void OnDeadline();

  void OnReach();  // GroupPorts::reached() has changed.
  // Starts an election if this replica is the group's only voter.
  void LeadIfAlone();
  // Starts an election if the group has no leader and this replica is a voter.
  void StandForElection();
  // Tells the core that the leader's node is suspected. The replica that is first in line starts an
  // election immediately. The shard calls this when the rate limit permits it or a client waits.
  void SuspectLeader();

  void Pump();
  void Flush();  // Call at the end of a pass: the machine sends its collected messages.
  // Returns whether this replica may be deleted. `members` is the answer of the group's leader. It
  // must show that this node is not a member, and that elections no longer need it. Returns false
  // if the group has pending writes, or newer entries than the answer: a leader may have added this
  // node again.
  bool MayLeave(const GroupMembers& members) const;
  // Call before a removed group is destroyed. Notifies all sessions, including those that only wait
  // for messages.
  void DeleteSelf();

  // ---- Operations for operators and replica placement

  raft::StepResult TransferLeadership(NodeId to);
  // Returns kRefused if the group could not elect a leader after the change; try again later.
  raft::StepResult ChangeMembers(const raft::ConfigChange& change);
  // Adds a learner, and makes it a voter when it has almost caught up, provided that this member
  // still leads then, and that the group has fewer than `voters_max` voters. Repeating the call
  // continues the operation. Learners wait until enough of them are ready to reach `voters_min` in
  // one change. The limits of the last call apply to all learners.
  raft::StepResult AddMember(NodeId node, size_t voters_max = SIZE_MAX, size_t voters_min = 0);
  raft::StepResult RemoveMember(NodeId node);
  // Moves the log of a group in memory to the disk, so that the group can get further members.
  // Call it repeatedly, until it returns true.
  bool MoveToDisk();
  // For a group with too many amnesiacs to elect a leader: lets this replica vote again, although
  // the group may then lose entries. Returns false, and does nothing, unless the replica is an
  // amnesiac that has been without a leader for ten seconds.
  bool ResumeVoting() { return elections_.NeedsOperator() && EndAmnesia(); }
  bool EndAmnesia();  // The same without the wait, if a voter is known to be lost.
  // For the permanent loss of a majority. Read raft::GoOnAlone first.
  raft::StepResult GoOnAlone();
  // Call if all other nodes are lost. Entries that only those had become empty. But if another
  // replica may have applied such an entry, as it has up to `applied`, the log ends before it.
  void FetchOnlyFrom(const raft::NodeSet& nodes, raft::Index applied);

  // ---- Linearizable reads, for the machine of the leader

  // Asks a majority to confirm that this replica still leads (Raft thesis section 6.4). Ids must
  // increase. The read is lost if the replica stops leading.
  void StartRead(raft::ReadId id);
  // Returns the latest read that the machine may now answer from its state, together with all
  // earlier ones; none if there is no further one. Call it in StateMachine::Flush().
  raft::ReadId TakeReadyRead();

  // ---- State

  GroupId group() const override { return id_; }
  NodeId self() const override { return ports_->self(); }
  raft::LogTime Clock() const override;
  NodeId leader() const;
  // Valid if machine() is not null.
  GroupKind kind() const { return kind_; }
  const GroupTraits& traits() const { return traits_; }
  Durability durability() const {
    return storage_ == Storage::kInMemory ? Durability::kInMemory : Durability::kOnDisk;
  }
  // According to the local log; also available while mending.
  raft::NodeSet Members() const override;
  // Returns whether the group has had a leader, as far as this replica knows. The first entry is
  // written when the group is created, all others by leaders.
  bool WasLed() const { return !core_ || core_->last().index > raft::Index(1); }
  bool IsStalled(NodeId node) const override { return ports_->connectivity().IsStalled(node); }
  bool leads() const { return lead_.serves(); }
  const raft::EntryHead& last_applied() const { return applied_.last(); }
  // Known from the first entry that the machine may have to read, up to last_applied().
  std::optional<raft::Term> TermAt(raft::Index index) const {
    return applied_.terms().TermAt(index);
  }
  // Up to last_applied(). During StateMachine::Apply(), it includes that entry.
  const History& history() const { return applied_.history(); }
  // See GroupTraits::tracks_entry_sizes. Snapshots lower the bound, and the caller may do so in
  // between. Entries from snapshots before kProtocolTenants are missing.
  EntrySizes& entry_sizes() { return applied_.sizes(); }
  // The highest Ticket::version of the applied requests.
  uint64_t request_version() const { return gate_ == nullptr ? 0 : gate_->results().version(); }
  // The time from proposing to applying a recent entry, measured while this member led.
  absl::Duration commit_time() const { return lead_.commit_time(); }
  // The members that do not catch up, or whose disks hang; empty unless this replica leads.
  raft::NodeSet stalled() const;
  // Returns whether the node's disk hangs, and a majority of the voters has much faster ones. The
  // group then does without that member.
  bool Avoids(NodeId node) const;
  // Returns whether this replica leads although its group does better without it.
  bool MustHandOver() const;
  // Returns whether the disk hangs, and this replica cannot follow in memory either.
  // It then stays outdated until it has applied all entries that it knows to be committed.
  bool IsOutdated() const;
  bool WantsTick() const;
  std::optional<raft::LogTime> NextDeadline() const;
  std::optional<base::MonotonicTime> NextPump() const;  // When Pump() is due without an event.
  size_t waiting_bytes() const { return writes_.waiting_bytes(); }
  bool IsStuck() const { return writes_.IsStuck(); }
  bool IsRunning() const { return core_.has_value() && fault_.ok(); }
  // Returns false while this replica is mending or installs a snapshot. The repair of a running
  // replica does not count: only reads of the damaged entries wait for it.
  bool IsComplete() const { return core_.has_value() && !repair_.IsInstalling(); }
  struct LogSummary {
    raft::EntryId last;
    raft::Index applied_max;  // No later entry is part of this replica's state.
    uint64_t given_up = 0;    // Entries that were emptied or removed after damage, since the start.
  };
  LogSummary SummariseLog() const;  // Also while mending, and after a failure.
  // The entries that no member has any more, as far as this replica has noticed them
  // since its start. They are read as entries without a payload.
  const base::IntervalSet& lost() const { return repair_.lost(); }
  uint64_t TakeLostEntries() override { return repair_.TakeNewlyLost(); }
  // Returns the entries that were lost, and whose file was back at the start of this node.
  base::IntervalSet ReturnedEntries() const;
  bool IsRemoved() const { return removed_; }
  GroupView View() const;
  base::Logger Log() const { return ports_->LoggerOf(id_); }
  const raft::Core* core() const { return core_.has_value() ? &*core_ : nullptr; }
  const StateMachine* machine() const { return machine_.get(); }
  // Call GroupPorts::Touch() after changing the machine.
  StateMachine* machine() { return machine_.get(); }

  // ---- GroupHandle, for the machine

  bool TakesMessages() const override { return ports_->TakesMessages(); }
  std::optional<Times> ReadTimes() const override;
  uint32_t protocol() const override { return ports_->protocol(); }
  uint64_t nonce() const override { return nonce_; }
  raft::StepResult Propose(std::span<const SealedPayload> payloads) override;
  // Proposes an entry with this time instead of the current one, or with the time of the previous
  // entry if that is later.
  raft::StepResult ProposeAt(const SealedPayload& payload, raft::LogTime time);
  void Read(uint64_t tag, std::vector<raft::Index> indexes) override;
  uint64_t EntryBytesMax(raft::Index index) const override {
    return applied_.sizes().BoundOf(index);
  }
  // Like Read(), for consecutive entries: at least one, and about `bytes_max` bytes at most.
  void ReadRange(uint64_t tag, raft::Index first, raft::Index last, size_t bytes_max);
  // The same for any caller. `done` is not called if the group fails or is destroyed before.
  using ReadFn = PendingReads::DoneFn;
  void ReadRange(raft::Index first, raft::Index last, size_t bytes_max, ReadFn done);
  void Send(NodeId to, ShardNo shard, SessionMessage message) override;
  void Removed() override { removed_ = true; }
  // Call in StateMachine::Apply(). When that returns, a machine of this kind replaces the caller,
  // and gets all later entries. `legacy` describes the entries before this one.
  void Become(GroupKind kind, std::string state, base::Bytes legacy = {});
  // Returns the legacy if Become() was called at this entry, until a snapshot needs no earlier one.
  // Otherwise it is empty. Only the first snapshots store it, so a later restart forgets it.
  base::Bytes LegacyAt(raft::Index index) const;
  // Returns whether this is the entry of a request BecomeCopy. See GroupTraits::copy_of.
  static bool IsBecomeCopy(const raft::Entry& entry) {
    return !entry.payload.empty() && static_cast<uint8_t>(entry.payload.data()[0]) == kBecomeCopy;
  }

 private:
  Group(GroupId id, const GroupConfig& config, GroupPorts* ports, const MachineKinds& machines,
        HostBug bug);

  // group.cc: creation, recovery and events.
  absl::Status StartCore(raft::Recovered recovered);
  absl::Status StartWithCompleteLog();
  absl::Status MakeMachine(GroupKind kind);
  absl::StatusOr<base::IntervalSet> StillNeeded(const log::RecoveredGroup& found);
  absl::Status RestoreMachine(const raft::SnapshotRef& snapshot);
  void Fail(const absl::Status& why);
  raft::StepResult Step(const raft::Event& event);
  void EndLateSnapshots(base::MonotonicTime now);
  raft::LogTime WallTime() const;
  // The entries of a copy have the times of their source, which may be much earlier.
  raft::LogTime TimeOfOwnEntries() const { return traits_.copy_of ? raft::LogTime() : Clock(); }
  bool HasRoom() const;

  // group_members.cc: changes of members, and recovery by an operator.
  void MaybePromote();
  bool PreventsElections(const raft::ConfigChange& change) const;
  void WatchMembers(base::MonotonicTime now);

  // group_move.cc: from memory to disk.
  enum class Storage : uint8_t { kInMemory, kMovingBetweenWrites, kMovingWrite, kOnDisk };
  absl::Status BeginMove();
  absl::Status ContinueMove();

  // group_requests.cc: requests with tickets, and questions that need no machine.
  bool AnswerWithoutMachine(NodeId asker, const Request& request);
  RequestGate& Gate();
  Ticket TicketIn(const base::Bytes& payload) const {
    return traits_.logs_tickets ? TicketOf(payload) : Ticket();
  }
  void OnTicketRequest(NodeId from, Request request);
  std::string EncodeResults() const;
  absl::Status RestoreResults(std::string_view bytes);

  // group_kinds.cc: the change between a kind and its copy.
  static constexpr uint8_t kBecomeCopy = 0xF9;  // The first byte of its entry.
  bool CanBeCopy() const { return traits_.copy_of || FindCopyKind(machines_, kind_); }
  absl::Status OnBecomeCopy(const BecomeCopy& request);
  absl::Status ApplyBecomeCopy(const raft::Entry& entry);
  absl::Status ChangeKind(GroupKind kind);

  // group_stalled.cc: members whose disks hang.
  bool HasFasterMajority(uint32_t than_seconds) const;
  bool IsHung() const;
  void HandOver();
  bool RefusesEntries() const;
  void ReceiveWhileStalled(const raft::Message& message);
  void AnnounceCommit();
  void OnCommitAnnounced(const raft::Message& message);
  void AskForCommitted();
  void OnCommittedFetched(FetchAnswer answer);
  bool CanReplaceUnwritten() const;
  bool IsFull() const;
  bool MustReplaceUnwritten() const;
  void ReplaceUnwritten(const raft::SnapshotRef& snapshot);

  // group_elections.cc: when a member stands for election.
  void TickElections(base::MonotonicTime now);
  void RepeatEagerCampaign();
  bool IsLeaderless() const { return core_->leader().IsNone() || elections_.is_leader_suspected(); }
  void CampaignIfAhead(const raft::Message& message);

  // group_output.cc: execution of the core's outputs.
  void Leave();
  void Perform(raft::Output& output);
  void OnRole(const raft::RoleState& role);
  void Store(raft::Output& output, Haste haste);
  std::vector<std::vector<raft::Entry>> CutToSize(std::vector<raft::Entry> entries) const;
  void Post(raft::Message& message, Haste haste = Haste::kNow);
  Haste HasteOf(const raft::Message& message, Haste of_entries) const;
  void Apply(std::span<const raft::Entry> entries);
  absl::Status ApplyToMachine(const raft::Entry& entry);
  void ApplyConfig(const raft::Entry& entry);
  void Submit();
  void Release();
  void FinishInstall(const PendingWrite& write);
  void StartOrStopLeading();

  // group_upkeep.cc: snapshots, memory and missing entries.
  void MaybeSnapshot();
  SnapshotSchedule::Position Position() const {
    return {.applied = applied_.index(), .entry_bytes = applied_.sizes().bytes()};
  }
  raft::SnapshotRef TakeSnapshot();  // Returns null if the state is too large.
  void StoreSnapshot(raft::SnapshotRef snapshot);
  void TrimMemory();
  void StartFetching(base::IntervalSet missing);
  void StopFetching() { repair_.Stop(ports_->fetch_budget()); }
  void PollFetches();
  void OnNothingMissing();
  void RepeatFailedReads();
  void MaybeAcceptLoss();
  void GiveUpDamaged();
  bool IsAlone(const log::RecoveredGroup& found) const;
  enum class Loss : uint8_t { kWait, kTruncate, kKeepLater };
  Loss JudgeLoss(const log::RecoveredGroup& found, uint64_t first_lost) const;
  absl::Status AcceptLoss(const log::RecoveredGroup& found, Loss loss);
  bool WantsDetails() const;
  absl::Status AdoptSnapshot(const raft::SnapshotRef& snapshot);
  bool CanSalvage() const;

  // group_reads.cc
  void ServeNext(uint64_t number);
  void OnServed(uint64_t number, absl::StatusOr<std::vector<raft::Entry>> entries);
  void AnswerFetch(uint64_t number);
  void ReadLog(uint64_t number, const PendingReads::Own& read);
  void ReadLog(uint64_t number, const raft::LoadRequest& load);
  void OnMachineRead(uint64_t number, absl::StatusOr<std::vector<raft::Entry>> entries);
  void OnLoaded(uint64_t number, const absl::StatusOr<std::vector<raft::Entry>>& entries);
  bool Repairs(uint64_t number, const absl::Status& status);
  bool StartRepair(const absl::Status& status);

  // group_lost_entries.cc: see GroupTraits::continues_after_lost_entries.
  bool GivesUpAlone(GroupKind kind, const raft::Membership& members) const;
  raft::NodeSet OthersWithEntries() const;  // Requires: a core.
  static bool IsReplacement(const raft::Entry& entry);
  bool MayReplaceLostEntries() const;
  void MaybeSkipLostEntries();
  void ReplaceLostEntries(const base::IntervalSet& indexes, const raft::TermRuns& terms);
  void NoteReplacements(std::span<const raft::Entry> entries);

  const GroupId id_;
  const GroupConfig& config_;
  GroupPorts* const ports_;
  const MachineKinds& machines_;
  const uint64_t nonce_;
  const HostBug bug_;
  GroupKind kind_ = {};
  GroupTraits traits_;
  Storage storage_ = Storage::kOnDisk;
  bool removed_ = false;
  absl::Status fault_;

  std::optional<raft::Core> core_;
  std::unique_ptr<StateMachine> machine_;  // Null until a snapshot has been restored.
  std::unique_ptr<RequestGate> gate_;      // Null until the group has seen a ticket.
  Succession succession_;

  // The log.
  WriteQueue writes_;
  PendingReads reads_;
  AppliedLog applied_;
  CachedEntries cached_;
  SnapshotSchedule snapshots_;
  Repair repair_;
  std::map<uint64_t, ServedFetch> serving_;  // By the number of their reads.
  std::unique_ptr<CommitLag> lag_;           // Null unless the disk has hung.

  // The role.
  ElectionTiming elections_;
  Leadership lead_;
  Promotions promotions_;
  SentSnapshots sent_snapshots_;
  StallWatch stall_watch_;
};

}  // namespace warren::replication
