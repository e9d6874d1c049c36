// Executes the outputs of a group's core. raft/output.h lists the duties.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/check.h"
#include "base/status_macros.h"
#include "replication/host/group/group.h"
#include "replication/protocol/history.h"

namespace warren::replication {
namespace {

// Returns up to where a leader may forget its log. A member that is copying a snapshot, or is
// following from behind, continues with the entries after its position. Without them it would need
// the next snapshot, and under load it would never reach the end of the log. These entries take no
// memory. When the disk has dropped them, the member gets a snapshot after all.
raft::Index LastUnneededByMembers(const raft::Status& status, raft::Index most) {
  for (const raft::PeerStatus& peer : status.peers) {
    const raft::ProgressView& progress = peer.progress;
    if (peer.node == status.id || progress.state == raft::ProgressState::kProbe) continue;
    most = std::min(most, std::max(progress.match, progress.pending_snapshot));
  }
  return most;
}

}  // namespace

void Group::Pump() {
  PollFetches();
  if (!IsRunning()) {
    if (gate_ != nullptr) gate_->Advance(ports_->clock());
    Submit();
    if (removed_) Leave();
    return;
  }
  // Each round processes the consequences of the previous one, such as this member's own votes and
  // acknowledgements, or entries that were committed immediately. The limit is never reached, since
  // each round needs an event that does not come from a peer.
  for (int round = 0; core_->HasOutput() && fault_.ok() && round < 64; ++round) {
    raft::Output& output = ports_->output();
    core_->TakeOutput(output);
    Perform(output);
    Submit();
    Release();
  }
  if (!fault_.ok()) return;
  Submit();
  Release();
  if (storage_ == Storage::kMovingBetweenWrites && !writes_.IsStuck()) {
    if (const absl::Status status = ContinueMove(); !status.ok()) return Fail(status);
  }
  MaybeSnapshot();
  MaybePromote();
  TrimMemory();
  if (gate_ != nullptr) gate_->Advance(ports_->clock());
  if (core_->HasOutput()) {
    ports_->Touch(id_);
  } else if (!core_->WantsTick()) {
    core_->ReleaseMemory();
    // No member is behind.
    stall_watch_.Clear();
    sent_snapshots_.Clear();
  }
  if (removed_) Leave();
}

void Group::Leave() {
  StopFetching();
  ports_->OnRemoved(id_);
}

void Group::Perform(raft::Output& output) {
  if (output.role.has_value()) OnRole(*output.role);
  const bool waits = !output.append.empty() && lead_.TakeMayWait() && lead_.serves() &&
                     ports_->JoinRound(core_->membership().voters.size());
  const Haste haste = waits ? Haste::kWithRound : Haste::kNow;
  Store(output, haste);
  for (raft::Message& message : output.send_now) Post(message, HasteOf(message, haste));
  for (const raft::LoadRequest& load : output.loads) {
    const uint64_t number = reads_.NextNumber();
    reads_.Add(number, load);
    ReadLog(number, load);
  }
  for (const raft::ReadReady& read : output.reads) reads_.OnConfirmed(read);
  if (!output.commit.empty()) Apply(output.commit);
  StartOrStopLeading();
}

void Group::OnRole(const raft::RoleState& role) {
  if (elections_.OnRole(role, ports_->clock().Now())) ports_->OnElected();
  if (role.role != raft::Role::kLeader) stall_watch_.Clear();
  // The new leader may already be suspected; then the core must be told immediately.
  if (!role.leader.IsNone() && role.leader != self() && !ports_->Trusts(role.leader))
    SuspectLeader();
}

// ---- Duty 1: write to the log, in the order of the outputs

void Group::Store(raft::Output& output, Haste haste) {
  // The commit index is usually stored only with later entries. After a restart, this member would
  // then use the former members again, and might need the vote of one that is gone.
  const bool changes_members =
      std::any_of(output.commit.begin(), output.commit.end(),
                  [](const raft::Entry& entry) { return entry.type != raft::EntryType::kNormal; });
  if (!output.must_store && !changes_members) {
    // After an answer, the leader would send the refused entries again.
    if (output.send_after_store.empty() || RefusesEntries()) return;
  }
  PendingWrite pending;
  pending.write.group = id_;
  pending.write.hard_state = changes_members ? core_->GetStatus().hard_state : output.hard_state;
  if (output.append.size() == 1) {
    pending.write.entries = std::move(output.append);
  } else {
    // Large writes are split. Messages that wait for the whole write wait for its last part.
    std::vector<std::vector<raft::Entry>> pieces = CutToSize(std::move(output.append));
    for (size_t i = 0; i < pieces.size(); ++i) {
      pending.write.entries = std::move(pieces[i]);
      if (i + 1 == pieces.size()) break;
      writes_.Push(std::exchange(pending, {}));
      pending.write.group = id_;
    }
  }
  output.append.clear();
  pending.write.ticket = output.ticket;
  pending.write.may_be_lost = !output.must_sync && !changes_members;
  pending.write.may_wait = haste == Haste::kWithRound && !writes_.IsStuck();
  pending.must_store = output.must_store;
  pending.writes = output.must_store || changes_members;
  if (output.install.has_value()) {
    pending.installed = pending.write.install = output.install->snapshot;
    pending.write.may_be_lost = false;
    repair_.OnInstallSubmitted();
  }
  if (base::IsPlanted<HostBug::kUncommittedDelivered>(bug_) && machine_ != nullptr) {
    for (const raft::Entry& entry : pending.write.entries) {
      if (entry.id.index != applied_.index() + 1) continue;
      if (entry.type == raft::EntryType::kNormal && !entry.payload.empty()) machine_->Apply(entry);
      applied_.Finish(entry);
    }
  }
  pending.after.reserve(output.send_after_store.size());
  for (raft::Message& message : output.send_after_store) {
    pending.after.push_back(std::move(message));
  }
  writes_.Push(std::move(pending));
}

// Splits the entries in order, so that each part has at most the configured size, unless it is a
// single entry.
std::vector<std::vector<raft::Entry>> Group::CutToSize(std::vector<raft::Entry> entries) const {
  std::vector<std::vector<raft::Entry>> pieces;
  size_t bytes = 0;
  for (raft::Entry& entry : entries) {
    const size_t more = raft::AccountedBytes(entry);
    if (pieces.empty() || bytes + more > config_.write_bytes_max) {
      pieces.emplace_back();
      bytes = 0;
    }
    bytes += more;
    pieces.back().push_back(std::move(entry));
  }
  return pieces;
}

void Group::Submit() {
  if (const absl::Status status = writes_.Submit(ports_->log()); !status.ok()) Fail(status);
}

void Group::OnCompleted() {
  ports_->Touch(id_);
  const PendingWrite& write = writes_.OnCompleted();
  if (write.is_of_move) storage_ = Storage::kMovingBetweenWrites;
  if (!write.fetched.empty() && repair_.fetcher() != nullptr)
    repair_.fetcher()->OnStored(write.fetched);
  // Other entries may wait for a member that is down.
  if (!write.fetched.empty() && traits_.continues_after_lost_entries && IsComplete())
    RepeatFailedReads();
  if (write.installed == nullptr) return;
  // All earlier installations wait for the last one.
  if (!repair_.OnInstallStored()) return;
  const auto found = ports_->log().Describe(id_);
  if (!found.ok()) return Fail(found.status());
  if (found->missing.empty()) return;
  repair_.set_incomplete_install(write.installed);
  StartFetching(found->missing);
}

// ---- Duty 3: continue after disk writes

void Group::Release() {
  if (!IsRunning()) return;
  while (PendingWrite* const done = writes_.Done()) {
    if (done->installed != nullptr && repair_.IsInstalling() &&
        !base::IsPlanted<HostBug::kInstallBeforeBodies>(bug_))
      break;
    PendingWrite write = std::move(*done);
    writes_.Pop();
    if (write.installed != nullptr) FinishInstall(write);
    if (!fault_.ok()) return;
    for (raft::Message& message : write.after) {
      if (message.to == self()) {
        Step(raft::Received{message});
      } else {
        Post(message, write.writes ? Haste::kNow : HasteOf(message, Haste::kNow));
      }
    }
    if (write.must_store) Step(raft::Stored{write.write.ticket});
    if (write.taken != nullptr) {
      Step(raft::SnapshotTaken{write.taken});
      // Keep recent entries for members that are slightly behind.
      const raft::Index old = cached_.LastBefore(write.taken->last.id.index);
      Step(raft::Compact{LastUnneededByMembers(core_->GetStatus(), old)});
    }
  }
}

void Group::FinishInstall(const PendingWrite& write) {
  if (lead_.StopServing()) machine_->StopLeading(leader());
  if (const absl::Status status = RestoreMachine(write.installed); !status.ok())
    return Fail(status);
  Log().Info("group.installed", {{"index", write.installed->last.id.index.value()},
                                 {"live", write.installed->live.size()}});
}

// ---- Duty 2: send messages that need not wait

// No client waits for the announcement of the last commit, or for its answer, unless consumers read
// from followers.
Haste Group::HasteOf(const raft::Message& message, Haste of_entries) const {
  const bool is_append = message.type == raft::MessageType::kAppend;
  if (is_append && !message.entries.empty()) return of_entries;
  const bool is_answer = message.type == raft::MessageType::kAppendResponse && !message.reject;
  const bool is_about_commit = (is_append || is_answer) && message.index == message.commit;
  return is_about_commit && !traits_.announces_commits ? Haste::kWithNext : Haste::kNow;
}

void Group::Post(raft::Message& message, Haste haste) {
  const NodeId to = message.to;
  const bool snapshot = message.type == raft::MessageType::kSnapshot;
  const bool append = message.type == raft::MessageType::kAppend && !message.entries.empty();
  // The timeout of a snapshot would grow for as long as the member's disk hangs.
  const bool sent = !(snapshot && Avoids(to)) && ports_->SendRaft(id_, message, haste);
  if (snapshot && sent) {
    sent_snapshots_.Add(to, ports_->clock().Now());
  } else if (snapshot) {
    Step(raft::SnapshotReport{.peer = to, .delivered = false});
  } else if (append && !sent) {
    Step(raft::PeerUnreachable{to});
  }
}

// ---- Duty 4: apply to the state machine

void Group::Apply(std::span<const raft::Entry> entries) {
  for (const raft::Entry& entry : entries) {
    const bool early =
        base::IsPlanted<HostBug::kUncommittedDelivered>(bug_) && entry.id.index <= applied_.index();
    if (!early) applied_.Begin(entry);
    if (entry.type == raft::EntryType::kConfig) {
      ApplyConfig(entry);
    } else if (!entry.payload.empty() && !early) {
      if (machine_ == nullptr) {
        return Fail(absl::InternalError(
            absl::StrCat("entry ", entry.id.index.value(),
                         " is committed, but the replica has no state before it")));
      }
      if (const absl::Status status = ApplyToMachine(entry); !status.ok()) return Fail(status);
      // A new member of an older version would misread the stand-in. It refuses the state after it.
      if (entry.time == kStandInTime) snapshots_.Want();
    }
    if (early) continue;
    if (GroupWatcher* const watcher = ports_->watcher()) {
      watcher->OnApplied(*this, applied_.index(),
                         TicketIn(entry.payload).IsNone() ? entry : WithoutTicket(entry));
    }
    applied_.Finish(entry);
    const size_t bytes = raft::AccountedBytes(entry);
    cached_.Add(entry.id.index, bytes);
    snapshots_.OnApplied(bytes);
    if (traits_.tracks_entry_sizes) applied_.sizes().Add(entry.id.index, bytes);
  }
  lead_.OnApplied(applied_.index(), ports_->clock());
  if (lead_.serves()) elections_.EndBlock();
  Step(raft::Applied{applied_.index()});
  AnnounceCommit();
}

absl::Status Group::ApplyToMachine(const raft::Entry& entry) {
  if (IsBecomeCopy(entry) && CanBeCopy()) return ApplyBecomeCopy(entry);
  if (const Ticket ticket = TicketIn(entry.payload); ticket.IsNone()) {
    machine_->Apply(entry);
  } else {
    machine_->Apply(WithoutTicket(entry));
    Gate().OnApplied(ticket, machine_->LastResult());
  }
  if (!succession_.HasSuccessor()) return absl::OkStatus();
  const Succession::Successor successor = succession_.TakeSuccessor();
  WARREN_RETURN_IF_ERROR(ChangeKind(successor.kind));
  return machine_->Restore(successor.state);
}

void Group::ApplyConfig(const raft::Entry& entry) {
  const auto change = raft::DecodeConfigChange(entry.payload.view());
  if (!change.ok()) return Fail(change.status());
  const raft::NodeSet before = core_->membership().AllMembers();
  Step(raft::ApplyConfigChange{.index = entry.id.index, .change = *change});
  // A snapshot is only useful to members that it contains.
  const raft::NodeSet after = core_->membership().AllMembers();
  for (const NodeId member : after) {
    if (!before.Contains(member)) snapshots_.Want();
  }
  // After damage, only a snapshot shows that no other member needs to be asked
  // (raft/core/amnesia.h).
  if (after == raft::NodeSet{self()}) snapshots_.Want();
  elections_.ForgetQuorum();
  OnReach();
}

void Group::StartOrStopLeading() {
  const bool leads = core_->role().role == raft::Role::kLeader && machine_ != nullptr;
  if (gate_ != nullptr && (!leads || lead_.term() != core_->term())) gate_->EndTerm();
  if (leads && lead_.term() != core_->term()) {
    if (lead_.StopServing()) machine_->StopLeading(NodeId());
    // All entries that earlier leaders have committed precede the first one of the new term.
    lead_.BeginTerm(core_->term(), core_->last().index);
  }
  if (!leads) {
    lead_.ForgetProposal();
    if (lead_.StopServing()) machine_->StopLeading(core_->leader());
    return;
  }
  if (!lead_.BeginServing(applied_.index())) return;
  // A new log has no time yet, and may be created before the cluster's clock is known.
  const raft::LogTime last = applied_.last().time;
  lead_.clock().Start(last == raft::LogTime() ? ports_->EstimatedTime() : last,
                      ports_->clock().Now());
  Log().Info("group.leads", {{"term", core_->term().value()}});
  machine_->StartLeading(core_->term());
  ports_->ForEachNode([this](NodeId node, NodeNews news, Incarnation incarnation) {
    machine_->OnNode(node, news, incarnation);
  });
}

void Group::DeleteSelf() {
  StopFetching();
  if (lead_.StopServing() && fault_.ok()) machine_->StopLeading(NodeId());
}

void Group::Flush() {
  if (machine_ != nullptr && fault_.ok()) machine_->Flush();
}

}  // namespace warren::replication
