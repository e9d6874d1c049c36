// Group: members whose disks hang. See docs/decisions/0046.
#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "base/rng.h"
#include "raft/quorum.h"
#include "replication/host/group/group.h"

namespace warren::replication {
namespace {

// A replica that follows without its disk replaces this much of unwritten entries by a snapshot, or
// is outdated.
constexpr size_t kUnwrittenBytesMax = size_t{8} << 20;
// It is outdated if it lacks entries and has applied none for this time, times the timeout factor.
constexpr absl::Duration kOutdatedAfter = absl::Seconds(5);

// Returns an append without entries, which says that the log is committed up to `committed`.
raft::Message CommitMessage(NodeId from, NodeId to, raft::Term term, raft::EntryId committed) {
  raft::Message message;
  message.type = raft::MessageType::kAppend;
  message.from = from;
  message.to = to;
  message.term = term;
  message.index = message.commit = committed.index;
  message.log_term = committed.term;
  return message;
}

}  // namespace

raft::NodeSet Group::stalled() const {
  raft::NodeSet stalled = stall_watch_.stalled();
  if (!lead_.serves()) return stalled;
  for (const auto& [node, seconds] : ports_->connectivity().log_delays) {
    if (IsStalled(node) && core_->membership().Contains(node)) stalled.Insert(node);
  }
  return stalled;
}

bool Group::HasFasterMajority(uint32_t than_seconds) const {
  if (than_seconds < kLogStalledSeconds || !IsRunning()) return false;
  const auto vote = [&](NodeId node) {
    const uint32_t seconds = ports_->connectivity().LogDelayOf(node);
    return std::optional<bool>(ports_->Trusts(node) && IsMuchFaster(seconds, than_seconds));
  };
  // Also true for a replica that knows no members yet.
  const raft::Membership& members = core_->membership();
  return raft::JointCountVotes(members.voters, members.outgoing, vote) == raft::VoteResult::kWon;
}

bool Group::Avoids(NodeId node) const {
  return HasFasterMajority(ports_->connectivity().LogDelayOf(node));
}

// ---- A stalled leader

// Uses the current wait. After a stall of all disks, the nodes forget it at different times.
bool Group::IsHung() const { return HasFasterMajority(ports_->connectivity().own_log_wait); }

bool Group::MustHandOver() const {
  return lead_.serves() && IsHung() && !base::IsPlanted<HostBug::kStalledLeaderStays>(bug_);
}

// A transfer needs no write on this node: the other voters commit its entries and elect the target.
void Group::HandOver() {
  const raft::Status status = core_->GetStatus();
  if (!status.transferee.IsNone()) return;
  const Connectivity& nodes = ports_->connectivity();
  const raft::PeerStatus* best = nullptr;
  for (const raft::PeerStatus& peer : status.peers) {
    const bool can_lead = !peer.progress.learner && !peer.progress.amnesiac &&
                          ports_->Trusts(peer.node) &&
                          IsMuchFaster(nodes.LogDelayOf(peer.node), nodes.own_log_wait);
    if (!can_lead) continue;
    // Groups choose differently among equal members, so that no node gets all of them.
    const auto rank = [this](const raft::PeerStatus& each) {
      return std::pair(each.progress.match, base::Rng(id_.value(), each.node.value()).Next());
    };
    if (best == nullptr || rank(peer) > rank(*best)) best = &peer;
  }
  if (best != nullptr) TransferLeadership(best->node);
}

// ---- A stalled follower

// Each leader limits its unacknowledged entries, but there may be thousands of groups.
bool Group::RefusesEntries() const {
  if (!Avoids(self())) return false;
  return traits_.follows_without_disk ? writes_.waiting_bytes() >= kUnwrittenBytesMax
                                      : ports_->HasRefusedWrites();
}

void Group::ReceiveWhileStalled(const raft::Message& message) {
  // An election would never end, and the replica could apply nothing until a snapshot is stored.
  const bool needs_disk =
      message.type == raft::MessageType::kTimeoutNow ||
      (message.type == raft::MessageType::kSnapshot && traits_.follows_without_disk);
  if (needs_disk && Avoids(self())) return;
  if (!message.entries.empty() && RefusesEntries()) {
    raft::Message without_entries = message;  // It still names the leader.
    without_entries.entries.clear();
    Step(raft::Received{without_entries});
  } else {
    Step(raft::Received{message});
  }
  if (message.type == raft::MessageType::kPreVote) CampaignIfAhead(message);
  if (traits_.follows_without_disk && message.type == raft::MessageType::kAppend &&
      message.from == leader()) {
    OnCommitAnnounced(message);
  }
}

// ---- Following without a disk
//
// The node's clients need a current state, whichever nodes store their messages. But a leader
// stops sending entries to a member that acknowledges none. So it announces each commit, and the
// member fetches the entries and applies them from memory.

void Group::AnnounceCommit() {
  if (!traits_.follows_without_disk || core_->role().role != raft::Role::kLeader) return;
  for (const NodeId member : stalled()) {
    if (member == self() || !IsStalled(member)) continue;
    raft::Message message = CommitMessage(self(), member, core_->term(), applied_.last().id);
    Post(message);
  }
}

void Group::OnCommitAnnounced(const raft::Message& message) {
  if (message.commit <= applied_.index()) return;
  if (lag_ == nullptr) lag_ = std::make_unique<CommitLag>();
  const bool is_late = lag_->OnAnnounced(message, applied_.last().id, ports_->clock().Now()) >=
                       kOutdatedAfter * ports_->connectivity().timeout_factor;
  if ((IsFull() && core_->commit() < lag_->commit()) || repair_.IsStoringInstall() || is_late)
    lag_->BecomeOutdated();
  AskForCommitted();
}

void Group::AskForCommitted() {
  const base::MonotonicTime now = ports_->clock().Now();
  if (!lag_->MayAsk(core_->commit(), now) || IsFull()) return;
  FetchRequest request =
      lag_->Ask(reads_.NextNumber(), core_->commit(),
                now + config_.fetch_timeout * ports_->connectivity().timeout_factor);
  request.bytes_max = config_.fetch_bytes;
  ports_->SendFetch(lag_->source(), id_, request);
}

// The source has announced these entries as committed, so every later leader has them, too. The
// core takes them like an append of its leader, and acknowledges them when they are stored.
void Group::OnCommittedFetched(FetchAnswer answer) {
  if (!IsRunning() || leader() != lag_->source()) return;
  const raft::Index have = core_->commit();
  raft::Message append =
      CommitMessage(leader(), self(), core_->term(),
                    {.index = have, .term = core_->TermAt(have).value_or(raft::Term())});
  for (raft::Entry& entry : answer.entries) {
    if (entry.id.index != append.commit + 1 || entry.id.index > lag_->commit()) continue;
    append.commit = entry.id.index;
    append.entries.push_back(std::move(entry));
  }
  ports_->Touch(id_);
  if (append.entries.empty() && answer.last_considered > append.commit) {
    lag_->BecomeOutdated();  // The source no longer has the next entry.
    return;
  }
  if (!append.entries.empty()) Step(raft::Received{append});
  if (core_->commit() < append.commit) return;
  lag_->AskAtOnce();
  AskForCommitted();
}

bool Group::IsOutdated() const { return lag_ != nullptr && lag_->IsOutdated(applied_.last().id); }

// ---- The memory of such a replica
//
// The core keeps each entry until it is stored. So the replica discards its waiting writes, and
// continues with a new core, as if it had been restarted from a snapshot of its machine. That core
// assumes that the snapshot is stored. No member learns of this too early: votes and
// acknowledgements wait for all earlier writes.

bool Group::CanReplaceUnwritten() const {
  const bool follows = !leader().IsNone() && leader() != self();
  return IsStalled(self()) && follows && IsComplete() && repair_.fetcher() == nullptr &&
         snapshots_.state_bytes() <= config_.state_bytes_max &&
         !core_->GetStatus().hard_state.amnesiac;
}

bool Group::IsFull() const {
  return writes_.waiting_bytes() >= kUnwrittenBytesMax && !CanReplaceUnwritten();
}

// The snapshot must include all entries, because submitted writes may acknowledge any of them. That
// is the case after each fetch that reaches the end of the log.
bool Group::MustReplaceUnwritten() const {
  return traits_.follows_without_disk && writes_.waiting_bytes() >= kUnwrittenBytesMax &&
         core_->last() == applied_.last().id && CanReplaceUnwritten();
}

void Group::ReplaceUnwritten(const raft::SnapshotRef& snapshot) {
  const raft::Message from_leader =
      CommitMessage(leader(), self(), core_->term(), applied_.last().id);
  raft::Recovered restarted;
  restarted.hard_state = core_->GetStatus().hard_state;
  restarted.base = snapshot->last;
  restarted.snapshot = snapshot;
  restarted.membership = snapshot->membership;
  restarted.applied = snapshot->last.id.index;
  restarted.incarnation = ports_->incarnation();
  PendingWrite pending;
  pending.write.group = id_;
  pending.write.hard_state = restarted.hard_state;
  pending.write.install = snapshot;
  writes_.Supersede(std::move(pending));
  if (const absl::Status status = StartCore(std::move(restarted)); !status.ok())
    return Fail(status);
  elections_.ForgetQuorum();
  OnReach();
  Step(raft::Received{from_leader});
}

}  // namespace warren::replication
