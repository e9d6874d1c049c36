// Executes the outputs of a group's core. raft/output.h lists the duties.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/check.h"
#include "base/status_macros.h"
#include "replication/host/group/group.h"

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
    core_->TakeOutput(output_);
    Perform();
    Submit();
    Release();
  }
  if (!fault_.ok()) return;
  Submit();
  Release();
  if (move_ == Move::kBetweenWrites && !writes_.IsStuck()) {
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
    sent_snapshots_.clear();
    snapshot_timeouts_ = 0;
  }
  if (removed_) Leave();
}

void Group::Leave() {
  StopFetching();
  ports_->OnRemoved(id_);
}

void Group::Perform() {
  if (output_.role.has_value()) {
    role_ = *output_.role;
    suspected_ = false;
    // A transfer of the leadership has no pre-vote.
    if (role_.role == raft::Role::kPreCandidate) has_lost_leader_ = has_known_leader_;
    if (role_.role == raft::Role::kCandidate) back_off_.OnCandidacy(ports_->clock().Now());
    if (role_.role != raft::Role::kLeader) {
      stall_watch_.Clear();
      transfer_until_ = {};
    }
    if (!role_.leader.IsNone()) {
      eager_ticks_ = 0;
      back_off_.OnLeaderKnown();
      if (has_lost_leader_ && role_.role == raft::Role::kLeader) ports_->OnElected();
      has_known_leader_ = true;
      has_lost_leader_ = false;
    }
    // The new leader may already be suspected; then the core must be told immediately.
    const NodeId leader = role_.leader;
    if (!leader.IsNone() && leader != self() && !ports_->Trusts(leader)) SuspectLeader();
  }
  Store();
  SendNow();
  for (const raft::LoadRequest& load : output_.loads) {
    const uint64_t number = next_read_++;
    loads_.emplace(number, load);
    ports_->Read(id_, {.purpose = ReadTag::Purpose::kCatchUp, .number = number}, load.first,
                 load.last, load.bytes_max);
  }
  for (const raft::ReadReady& read : output_.reads) confirmed_reads_.push_back(read);
  if (!output_.commit.empty()) Apply();
  StartOrStopLeading();
}

// ---- Duty 1: write to the log, in the order of the outputs

void Group::Store() {
  // The commit index is usually stored only with later entries. After a restart, this member would
  // then use the former members again, and might need the vote of one that is gone.
  const bool changes_members =
      std::any_of(output_.commit.begin(), output_.commit.end(),
                  [](const raft::Entry& entry) { return entry.type != raft::EntryType::kNormal; });
  if (!output_.must_store && !changes_members) {
    // After an answer, the leader would send the refused entries again.
    if (output_.send_after_store.empty() || RefusesEntries()) return;
  }
  PendingWrite pending;
  pending.write.group = id_;
  pending.write.hard_state = changes_members ? core_->GetStatus().hard_state : output_.hard_state;
  if (output_.append.size() == 1) {
    pending.write.entries = std::move(output_.append);
  } else {
    // Large writes are split. Messages that wait for the whole write wait for its last part.
    std::vector<std::vector<raft::Entry>> pieces = CutToSize(std::move(output_.append));
    for (size_t i = 0; i < pieces.size(); ++i) {
      pending.write.entries = std::move(pieces[i]);
      if (i + 1 == pieces.size()) break;
      writes_.Push(std::exchange(pending, {}));
      pending.write.group = id_;
    }
  }
  output_.append.clear();
  pending.write.ticket = output_.ticket;
  pending.write.may_be_lost = !output_.must_sync && !changes_members;
  pending.must_store = output_.must_store;
  pending.writes = output_.must_store || changes_members;
  if (output_.install.has_value()) {
    pending.installed = pending.write.install = output_.install->snapshot;
    pending.write.may_be_lost = false;
    ++installs_under_way_;
  }
  if (base::IsPlanted<HostBug::kUncommittedDelivered>(bug_) && machine_ != nullptr) {
    for (const raft::Entry& entry : pending.write.entries) {
      if (entry.id.index != applied_.id.index + 1) continue;
      if (entry.type == raft::EntryType::kNormal && !entry.payload.empty()) machine_->Apply(entry);
      applied_ = entry.Head();
      terms_.Append(entry.id.term);
    }
  }
  pending.after.reserve(output_.send_after_store.size());
  for (raft::Message& message : output_.send_after_store) {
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
  if (write.is_of_move) move_ = Move::kBetweenWrites;
  if (!write.fetched.empty() && fetcher_ != nullptr) fetcher_->OnStored(write.fetched);
  // Other entries may wait for a member that is down.
  if (!write.fetched.empty() && traits_.continues_after_lost_entries && IsComplete())
    RepeatFailedReads();
  if (write.installed == nullptr) return;
  --installs_under_way_;
  // A later installation replaces this one, and all earlier ones wait for it.
  if (installs_under_way_ > 0) return;
  const auto found = ports_->log().Describe(id_);
  if (!found.ok()) return Fail(found.status());
  if (found->missing.empty()) return;
  installing_ = write.installed;
  StartFetching(found->missing);
}

// ---- Duty 3: continue after disk writes

void Group::Release() {
  if (!IsRunning()) return;
  while (PendingWrite* const done = writes_.Done()) {
    const bool whole = installs_under_way_ == 0 && installing_ == nullptr;
    if (done->installed != nullptr && !whole &&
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
        Post(message);
      }
    }
    if (write.must_store) Step(raft::Stored{write.write.ticket});
    if (write.taken != nullptr) {
      Step(raft::SnapshotTaken{write.taken});
      // Keep recent entries for members that are slightly behind.
      const raft::Index taken = write.taken->last.id.index;
      const raft::Index old = recent_.empty() ? taken : std::min(taken, recent_.front().index - 1);
      Step(raft::Compact{LastUnneededByMembers(core_->GetStatus(), old)});
    }
  }
}

void Group::FinishInstall(const PendingWrite& write) {
  if (leading_) {
    leading_ = false;
    machine_->StopLeading(leader());
  }
  if (const absl::Status status = RestoreMachine(write.installed); !status.ok())
    return Fail(status);
  Log().Info("group.installed", {{"index", write.installed->last.id.index.value()},
                                 {"live", write.installed->live.size()}});
}

// ---- Duty 2: send messages that need not wait

void Group::SendNow() {
  for (raft::Message& message : output_.send_now) Post(message);
}

void Group::Post(raft::Message& message) {
  const NodeId to = message.to;
  const bool snapshot = message.type == raft::MessageType::kSnapshot;
  const bool append = message.type == raft::MessageType::kAppend && !message.entries.empty();
  // The timeout of a snapshot would grow for as long as the member's disk hangs.
  const bool sent = !(snapshot && Avoids(to)) && ports_->SendRaft(id_, message);
  if (snapshot && sent) {
    std::erase_if(sent_snapshots_, [to](const SentSnapshot& each) { return each.peer == to; });
    sent_snapshots_.push_back({.peer = to, .at = ports_->clock().Now()});
  } else if (snapshot) {
    Step(raft::SnapshotReport{.peer = to, .delivered = false});
  } else if (append && !sent) {
    Step(raft::PeerUnreachable{to});
  }
}

// ---- Duty 4: apply to the state machine

void Group::Apply() {
  for (const raft::Entry& entry : output_.commit) {
    const bool early = base::IsPlanted<HostBug::kUncommittedDelivered>(bug_) &&
                       entry.id.index <= applied_.id.index;
    if (!early) history_.Append(entry, /*begins_term=*/entry.id.term != applied_.id.term);
    if (entry.type == raft::EntryType::kConfig) {
      ApplyConfig(entry);
    } else if (!entry.payload.empty() && !early) {
      if (machine_ == nullptr) {
        return Fail(absl::InternalError(
            absl::StrCat("entry ", entry.id.index.value(),
                         " is committed, but the replica has no state before it")));
      }
      if (const absl::Status status = ApplyToMachine(entry); !status.ok()) return Fail(status);
    }
    if (early) continue;
    if (GroupWatcher* const watcher = ports_->watcher()) {
      watcher->OnApplied(*this, applied_.id.index,
                         TicketIn(entry.payload).IsNone() ? entry : WithoutTicket(entry));
    }
    applied_ = entry.Head();
    terms_.Append(entry.id.term);
    const size_t bytes = raft::AccountedBytes(entry);
    recent_.PushBack({.index = entry.id.index, .bytes = bytes});
    recent_bytes_ += bytes;
    bytes_since_snapshot_ += bytes;
    if (traits_.tracks_entry_sizes) entry_sizes_.Add(entry.id.index, bytes);
  }
  if (timed_.index != raft::Index() && timed_.index <= applied_.id.index) {
    commit_time_ = ports_->clock().Now() - std::exchange(timed_, {}).proposed;
  }
  Step(raft::Applied{applied_.id.index});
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
  if (successor_ == nullptr) return absl::OkStatus();
  const auto successor = std::move(successor_);
  WARREN_RETURN_IF_ERROR(ChangeKind(successor->first));
  return machine_->Restore(successor->second);
}

void Group::ApplyConfig(const raft::Entry& entry) {
  const auto change = raft::DecodeConfigChange(entry.payload.view());
  if (!change.ok()) return Fail(change.status());
  const raft::NodeSet before = core_->membership().AllMembers();
  Step(raft::ApplyConfigChange{.index = entry.id.index, .change = *change});
  // A snapshot is only useful to members that it contains.
  for (const NodeId member : core_->membership().AllMembers()) {
    wants_snapshot_ = wants_snapshot_ || !before.Contains(member);
  }
  quorum_.reset();
  OnReach(reached_);
}

void Group::StartOrStopLeading() {
  const bool leads = core_->role().role == raft::Role::kLeader && machine_ != nullptr;
  if (gate_ != nullptr && (!leads || lead_term_ != core_->term())) gate_->EndTerm();
  if (leads && lead_term_ != core_->term()) {
    if (std::exchange(leading_, false)) machine_->StopLeading(NodeId());
    lead_term_ = core_->term();
    // The first entry of the new term. All entries that earlier leaders have committed precede it.
    lead_from_ = core_->last().index;
  }
  if (!leads) timed_ = {};
  if (!leads && leading_) {
    leading_ = false;
    machine_->StopLeading(core_->leader());
  }
  if (!leads || leading_ || applied_.id.index < lead_from_) return;
  leading_ = true;
  StartLogClock();
  Log().Info("group.leads", {{"term", core_->term().value()}});
  machine_->StartLeading(core_->term());
  ports_->ForEachNode([this](NodeId node, NodeNews news, Incarnation incarnation) {
    machine_->OnNode(node, news, incarnation);
  });
}

void Group::DeleteSelf() {
  StopFetching();
  if (std::exchange(leading_, false) && fault_.ok()) machine_->StopLeading(NodeId());
}

void Group::Flush() {
  if (machine_ != nullptr && fault_.ok()) machine_->Flush();
}

}  // namespace warren::replication
