// Group: snapshots, memory, and the missing entries of this replica.
#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/status_macros.h"
#include "replication/host/group/group.h"
#include "replication/host/group_spec.h"

namespace warren::replication {

// ---- Snapshots

void Group::MaybeSnapshot() {
  if (machine_ == nullptr || repair_.IsInstalling()) return;
  if (MustReplaceUnwritten()) {
    if (const raft::SnapshotRef snapshot = TakeSnapshot()) ReplaceUnwritten(snapshot);
    return;
  }
  // The snapshot is written after its entries. It does not wait until they are durable: under load,
  // the member with the slowest disk always has applied more than it has stored.
  if (!snapshots_.IsDue(config_, Position(), durability(), *machine_)) return;
  if (raft::SnapshotRef snapshot = TakeSnapshot()) StoreSnapshot(std::move(snapshot));
}

raft::SnapshotRef Group::TakeSnapshot() {
  StateMachine::Image image = machine_->TakeImage();
  auto snapshot = std::make_shared<raft::Snapshot>();
  snapshot->last = applied_.last();
  snapshot->membership = core_->membership();
  if (base::IsPlanted<HostBug::kLiveEntryDropped>(bug_) && image.live.size() > 3)
    image.live.PopFirst();
  applied_.KeepOnly(image.live);
  succession_.KeepOnly(image.live);
  snapshot->terms = applied_.terms();
  snapshot->live = std::move(image.live);
  const uint32_t protocol = std::max(applied_.protocol(), ports_->protocol());
  snapshot->state = SealState(kind_, image.state, protocol);

  const size_t state_bytes = snapshot->state.size();
  snapshots_.OnTaken(Position(), machine_->LiveBytes(), state_bytes);
  if (state_bytes > config_.state_bytes_max) {
    Log().Error("group.snapshot_too_large",
                {{"bytes", state_bytes}, {"max", config_.state_bytes_max}});
    return nullptr;
  }
  snapshot->state = AddResults(std::move(snapshot->state), EncodeResults());
  if (protocol >= kProtocolUpgradingMachines && durability() == Durability::kOnDisk)
    snapshot->state = AddHistory(std::move(snapshot->state), applied_.history());
  snapshot->state = AddCopyVersion(std::move(snapshot->state), succession_.copy_version());
  // A legacy is needed soon, and must not burden the snapshots of a large group for ever.
  constexpr uint64_t kLegacyStoredEntries = 1'000'000;
  const Succession::Legacy* const legacy = succession_.legacy();
  if (legacy != nullptr && protocol >= kProtocolMirroredQueues &&
      applied_.index() < legacy->index + kLegacyStoredEntries &&
      state_bytes + legacy->bytes.size() <= config_.state_bytes_max)
    snapshot->state = AddLegacy(std::move(snapshot->state), legacy->index, legacy->bytes.view());
  if (protocol >= kProtocolTenants)
    snapshot->state = AddEntrySizes(std::move(snapshot->state), applied_.sizes());
  if (durability() == Durability::kInMemory) snapshots_.set_had_claims(machine_->HasClaims());
  return snapshot;
}

// Requires: `snapshot` is the latest result of TakeSnapshot().
void Group::StoreSnapshot(raft::SnapshotRef snapshot) {
  PendingWrite pending;
  pending.write.group = id_;
  pending.write.snapshot = snapshot;
  pending.write.live_bytes = snapshots_.live_bytes();
  pending.taken = std::move(snapshot);
  writes_.Push(std::move(pending));
  Submit();
}

// ---- Memory

// Followers keep no entries that are on disk. A leader keeps those that slightly delayed members
// will need, unless there are none.
void Group::TrimMemory() {
  const bool serves = core_->role().role == raft::Role::kLeader && core_->WantsTick();
  const raft::Index evict = cached_.TrimTo(serves ? config_.catch_up_bytes : 0);
  if (evict != raft::Index()) Step(raft::Evict{evict});
}

// ---- Missing entries of this replica

void Group::StartFetching(base::IntervalSet missing) {
  const auto found = ports_->log().Describe(id_);
  if (!found.ok()) return Fail(found.status());
  raft::NodeSet sources;
  if (found->snapshot != nullptr) sources = found->snapshot->membership.AllMembers();
  if (core_.has_value()) sources.InsertAll(OthersWithEntries());
  sources.Erase(self());
  repair_.Start(std::make_unique<Fetcher>(config_, std::move(missing), found->base.id.index,
                                          found->terms, sources, bug_),
                ports_->fetch_budget(), ports_->clock().Now());
  ports_->Touch(id_);
}

void Group::PollFetches() {
  if (repair_.fetcher() == nullptr || !fault_.ok()) return;
  const base::MonotonicTime now = ports_->clock().Now();
  bool can_ask = false;
  repair_.Change(ports_->fetch_budget(), [this, now, &can_ask](Fetcher& fetcher) {
    can_ask = fetcher.Poll(now, [this](NodeId node) { return ports_->Trusts(node); });
    // If the disk is slower than the network, the fetched entries would pile up in memory.
    if (can_ask && !writes_.IsStuck()) ports_->fetch_budget().Wait(id_);
  });
  if (repair_.TakeReport(now)) {
    Log().Info("group.catching_up", {{"fetched", repair_.fetcher()->fetched()},
                                     {"missing", repair_.fetcher()->missing()}});
  }
  MaybeAcceptLoss();
  if (!can_ask) MaybeSkipLostEntries();
  if (repair_.fetcher() != nullptr && repair_.fetcher()->IsDone()) OnNothingMissing();
}

void Group::OnFetchTurn() {
  if (repair_.fetcher() == nullptr || !fault_.ok()) return;
  ports_->Touch(id_);
  repair_.Change(ports_->fetch_budget(), [this](Fetcher& fetcher) {
    fetcher.Ask(
        ports_->clock().Now(), reads_.NextNumber(),
        [this](NodeId node) { return ports_->Trusts(node); },
        [this](NodeId to, FetchRequest request) {
          request.wants_details = WantsDetails();
          ports_->SendFetch(to, id_, request);
        });
  });
}

void Group::OnFetched(NodeId from, FetchAnswer answer) {
  if (lag_ != nullptr && lag_->Awaits(from, answer)) {
    return OnCommittedFetched(std::move(answer));
  }
  if (repair_.fetcher() == nullptr || !fault_.ok()) return;
  ports_->Touch(id_);
  const raft::SnapshotRef offered = answer.snapshot;
  if (std::ranges::any_of(answer.entries, IsReplacement) && CanSalvage()) {
    // A restart would apply a replacement above the snapshot. The first entry of a term is empty.
    const log::RecoveredGroup found = *ports_->log().Describe(id_);
    std::erase_if(answer.entries, [&found](const raft::Entry& entry) {
      return IsReplacement(entry) && entry.id.index > found.base.id.index &&
             found.terms.TermAt(entry.id.index - 1) == entry.id.term;
    });
  }
  std::vector<raft::Entry> entries;
  repair_.Change(ports_->fetch_budget(), [&](Fetcher& fetcher) {
    entries = fetcher.OnAnswer(ports_->clock().Now(), from, std::move(answer));
  });
  NoteReplacements(entries);
  size_t bytes = 0;
  for (const raft::Entry& entry : entries) bytes += raft::AccountedBytes(entry);
  ports_->fetch_budget().OnBytes(ports_->clock().Now(), bytes);
  for (std::vector<raft::Entry>& piece : CutToSize(std::move(entries))) {
    PendingWrite pending;
    pending.write.group = id_;
    for (const raft::Entry& entry : piece) {
      pending.fetched.InsertRange(entry.id.index.value(), entry.id.index.value());
    }
    pending.write.bodies = std::move(piece);
    writes_.Push(std::move(pending));
  }
  Submit();
  if (offered == nullptr || core_.has_value() || !fault_.ok()) return;
  if (const absl::Status status = AdoptSnapshot(offered); !status.ok()) Fail(status);
}

bool Group::CanSalvage() const {
  const auto found = ports_->log().Describe(id_);
  return found.ok() && !StandInOf(machines_, found->snapshot).empty();
}

bool Group::WantsDetails() const {
  return !core_.has_value() && protocol() >= kProtocolDamageCounts && CanSalvage();
}

// Another member has applied a missing entry. Its snapshot replaces the beginning of this log, and
// the later entries stay: that member may lack them. So an entry is salvaged only if no member has
// applied it, and all replicas keep the same state.
absl::Status Group::AdoptSnapshot(const raft::SnapshotRef& snapshot) {
  WARREN_ASSIGN_OR_RETURN(log::RecoveredGroup found, ports_->log().Describe(id_));
  const raft::EntryId last = snapshot->last.id;
  const bool is_in_log = found.terms.TermAt(last.index) == last.term;
  const bool is_later =
      std::pair(last.term, last.index) > std::pair(found.last.term, found.last.index);
  if (last.index < found.base.id.index || (!is_in_log && !is_later)) return absl::OkStatus();
  Log().Info("group.installed", {{"index", last.index.value()}, {"live", snapshot->live.size()}});
  StopFetching();
  PendingWrite pending;
  pending.write.group = id_;
  if (is_in_log) {
    pending.write.snapshot = snapshot;
  } else {
    pending.write.install = snapshot;  // It keeps the live entries of this log.
    raft::HardState& state = pending.write.hard_state.emplace(found.hard_state);
    if (state.term < last.term) state.vote = NodeId();
    state.term = std::max(state.term, last.term);
    state.commit = last.index;
  }
  // It is offered again until a fetch begins after it, also if the log has accepted it late.
  if (!writes_.IsStuck() && last.index > found.base.id.index) writes_.Push(std::move(pending));
  WARREN_RETURN_IF_ERROR(writes_.Submit(ports_->log()));
  WARREN_ASSIGN_OR_RETURN(found, ports_->log().Describe(id_));
  WARREN_ASSIGN_OR_RETURN(base::IntervalSet needed, StillNeeded(found));
  if (needed.empty()) return StartWithCompleteLog();
  StartFetching(std::move(needed));
  return absl::OkStatus();
}

void Group::OnNothingMissing() {
  Log().Info("group.repaired",
             {{"fetched", repair_.fetcher()->fetched()}, {"dead", repair_.fetcher()->dead()}});
  StopFetching();
  repair_.set_incomplete_install(nullptr);
  if (!core_.has_value()) {
    if (const absl::Status status = StartWithCompleteLog(); !status.ok()) return Fail(status);
  }
  RepeatFailedReads();
}

void Group::RepeatFailedReads() {
  for (const uint64_t number : reads_.TakePostponed()) {
    if (const raft::LoadRequest* const load = reads_.FindLoad(number)) ReadLog(number, *load);
    if (const PendingReads::Own* const read = reads_.FindOwn(number)) ReadLog(number, *read);
  }
}

// A replica without a snapshot has received its state from a leader, so it is not alone.
bool Group::IsAlone(const log::RecoveredGroup& found) const {
  if (found.snapshot == nullptr) return false;
  const raft::Membership& members = found.snapshot->membership;
  return members.AllMembers().size() <= 1 ||
         GivesUpAlone(KindOfState(found.snapshot->state), members);
}

// No member can provide the remaining entries. If they are above the snapshot, they may never have
// been committed: the log then ends before them, and this replica is amnesiac. A group with one
// member continues without the lost entries, and so does one after FetchOnlyFrom().
void Group::MaybeAcceptLoss() {
  if (core_.has_value() || repair_.fetcher() == nullptr) return;
  // Such a group has its state, and OnRead() deals with lost entries when they are needed.
  if (traits_.continues_after_lost_entries && machine_ != nullptr) {
    const auto found = ports_->log().Describe(id_);
    if (found.ok() && GivesUpAlone(kind_, found->snapshot->membership)) {
      StopFetching();
      if (const absl::Status status = StartWithCompleteLog(); !status.ok()) Fail(status);
      return;
    }
  }
  const base::IntervalSet lost = repair_.fetcher()->Unobtainable();
  if (lost.empty()) return;
  const auto found = ports_->log().Describe(id_);
  if (!found.ok()) return Fail(found.status());
  const Loss loss = JudgeLoss(*found, *lost.First());
  if (loss == Loss::kWait || writes_.IsStuck()) return;
  if (const absl::Status status = AcceptLoss(*found, loss); !status.ok()) return Fail(status);
}

// The entries after a committed one may have the only copies of confirmed messages. The stored
// commit index is behind, so an entry that a second member has may be committed too.
Group::Loss Group::JudgeLoss(const log::RecoveredGroup& found, uint64_t first_lost) const {
  if (IsAlone(found)) return Loss::kKeepLater;
  const uint64_t base = found.base.id.index.value();
  const Fetcher::Reports reports = repair_.fetcher()->GetReports();
  const bool has_details = WantsDetails();
  if (has_details && !reports.has_details) return Loss::kWait;
  if (const std::optional<raft::Index> applied = repair_.fetcher()->applied_by_others()) {
    const auto above = found.missing.NextRun(base + 1);
    const bool is_applied =
        has_details ? reports.has_later_snapshot : above && above->first <= applied->value();
    return is_applied ? Loss::kTruncate : Loss::kKeepLater;
  }
  if (first_lost <= base) return Loss::kWait;
  if (!CanSalvage() || !reports.has_replica) return Loss::kTruncate;
  if (protocol() == kProtocolMin) return Loss::kWait;  // The node may not know the version yet.
  const bool is_replaced = has_details ? reports.has_later_snapshot : reports.has_dropped;
  const bool may_be_committed =
      first_lost <= found.hard_state.commit.value() || reports.has_damaged;
  return is_replaced || !may_be_committed ? Loss::kTruncate : Loss::kWait;
}

absl::Status Group::AcceptLoss(const log::RecoveredGroup& found, Loss loss) {
  Log().Error("group.entries_lost", {{"entries", found.missing.size()},
                                     {"first", found.missing.First().value_or(0)},
                                     {"last", found.missing.Last().value_or(0)}});
  PendingWrite pending;
  pending.write.group = id_;
  const auto above = found.missing.NextRun(found.base.id.index.value() + 1);
  const std::optional<raft::Index> applied = repair_.fetcher()->applied_by_others();
  base::IntervalSet needed = repair_.fetcher()->Unobtainable();
  needed.IntersectWith(found.missing);
  if (applied) repair_.given_up() += needed.size();
  needed.EraseRange(found.base.id.index.value() + 1, base::IntervalSet::kPositionMax);
  needed.IntersectWith(found.live);
  std::vector<raft::Entry> stand_ins;
  if (loss == Loss::kTruncate && above.has_value()) {
    if (applied) repair_.given_up() += found.last.index.value() - above->first;
    pending.write.hard_state = found.hard_state;
    pending.write.hard_state->amnesiac = true;
    pending.write.truncate_from = raft::Index(above->first);
  } else if (above.has_value()) {
    const base::Bytes stand_in = StandInOf(machines_, found.snapshot);
    const raft::LogTime time = stand_in.empty() ? raft::LogTime() : kStandInTime;
    for (auto run = above; run.has_value(); run = found.missing.NextRun(run->last + 1)) {
      for (raft::Index at(run->first); at.value() <= run->last; at = at + 1) {
        stand_ins.push_back({.id = {.index = at, .term = *found.terms.TermAt(at)},
                             .time = time,
                             .type = raft::EntryType::kNormal,
                             .payload = stand_in});
      }
    }
  }
  StopFetching();
  if (pending.write.hard_state.has_value()) writes_.Push(pending);
  // As bodies, because new entries would truncate the later ones, which a crash could then lose.
  for (std::vector<raft::Entry>& piece : CutToSize(std::move(stand_ins))) {
    PendingWrite replaced;
    replaced.write.group = id_;
    replaced.write.bodies = std::move(piece);
    writes_.Push(std::move(replaced));
  }
  WARREN_RETURN_IF_ERROR(writes_.Submit(ports_->log()));
  WARREN_RETURN_IF_ERROR(StartWithCompleteLog());
  // Otherwise no other replica could ever complete a copy of the snapshot.
  if (applied) {
    ReplaceLostEntries(needed, found.terms);
  } else if (!StandInOf(machines_, found.snapshot).empty()) {
    repair_.GiveUp(needed);  // They are replaced when they are read.
  }
  return absl::OkStatus();
}

std::optional<base::MonotonicTime> Group::NextPump() const {
  if (!fault_.ok()) return std::nullopt;
  if (repair_.fetcher() == nullptr) return gate_ == nullptr ? std::nullopt : gate_->NextDeadline();
  return repair_.NextDeadline();
}

}  // namespace warren::replication
