// Group: snapshots, memory, missing entries, and reads of the log.
#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/status_macros.h"
#include "replication/host/group/group.h"
#include "replication/host/group_spec.h"

namespace warren::replication {
namespace {

// Maximum number of entries in one read for another member. Deliveries wait for the same reader.
constexpr uint64_t kReadBatch = 32;
constexpr uint64_t kPlantedReadBatch = 8;
// A group that continues after lost entries serves readers meanwhile. They repeat their reads, and
// the repair may wait for a member that is down.
constexpr size_t kReadsAfterRepairMax = 256;

}  // namespace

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

// ---- Entries that other members miss

void Group::OnFetch(NodeId from, const FetchRequest& request) {
  if (!fault_.ok()) return;
  const auto state_of = [&](raft::Index index) {
    const bool is_known = machine_ != nullptr && index <= applied_.index();
    if (is_known && index <= request.needed_above && !machine_->IsLive(index))
      return ServedFetch::State::kDead;
    const bool is_missing = repair_.fetcher() != nullptr && repair_.fetcher()->Lacks(index);
    return is_missing ? ServedFetch::State::kMissing : ServedFetch::State::kStored;
  };
  const uint64_t number = reads_.NextNumber();
  const ServedFetch& fetch =
      serving_.try_emplace(number, from, request, config_, ports_->clock().Now(), state_of)
          .first->second;
  fetch.HasUnread() ? ServeNext(number) : AnswerFetch(number);
}

void Group::ServeNext(uint64_t number) {
  const bool is_planted = base::IsPlanted<HostBug::kFetchIgnoresSize>(bug_);
  const ServedFetch::Range next =
      serving_.at(number).NextRead(is_planted ? kPlantedReadBatch : kReadBatch);
  ports_->Read(id_, {.purpose = ReadTag::Purpose::kFetch, .number = number}, next.first, next.last,
               is_planted ? SIZE_MAX : next.bytes_max);
}

void Group::OnServed(uint64_t number, absl::StatusOr<std::vector<raft::Entry>> entries) {
  const auto found = serving_.find(number);
  if (found == serving_.end()) return;
  ServedFetch& fetch = found->second;
  if (entries.ok()) {
    fetch.OnRead(*std::move(entries));
  } else if (absl::IsDataLoss(entries.status()) || absl::IsNotFound(entries.status()) ||
             (!traits_.continues_after_lost_entries && !CanSalvage())) {
    // A read fails only if its first entry is not available.
    bool is_dead = false;
    fetch.OnFirstMissing([this, &is_dead](raft::Index index) {
      is_dead = !traits_.continues_after_lost_entries && machine_ != nullptr &&
                index <= applied_.index() && !machine_->IsLive(index);
      return is_dead;
    });
    // If no member has the entry, the requester waits until this one gives it up. A follower may
    // lack it only because it was consumed after the follower's snapshot.
    const bool may_give_up = traits_.continues_after_lost_entries ||
                             (!is_dead && leads() && applied_.index() >= core_->commit() &&
                              protocol() >= kProtocolDamageCounts && CanSalvage());
    if (may_give_up && IsComplete()) StartRepair(entries.status());
  } else {
    // The entry may be readable later. An answer without it would count as proof of its loss.
    if (fetch.HasEntries()) return AnswerFetch(number);
    serving_.erase(found);
    return;
  }
  const bool is_late =
      fetch.IsLate(ports_->clock().Now()) && !base::IsPlanted<HostBug::kLateFetchDiscarded>(bug_);
  is_late || fetch.IsComplete() ? AnswerFetch(number) : ServeNext(number);
}

void Group::AnswerFetch(uint64_t number) {
  ServedFetch fetch = std::move(serving_.extract(number).mapped());
  if (!fetch.has_details()) return ports_->SendFetched(fetch.from(), id_, fetch.TakeAnswer());
  const auto found = ports_->log().Describe(id_);
  if (!found.ok()) return;
  // A member that applied a replacement would get another state.
  const std::optional<raft::Index> refused = fetch.FirstRefused([&found](const raft::Entry& entry) {
    return IsReplacement(entry) && entry.id.index <= found->base.id.index;
  });
  FetchAnswer answer = fetch.TakeAnswer();
  if (refused && *refused <= found->base.id.index) {
    answer.snapshot = found->snapshot;
  } else if (refused && IsRunning() && *refused <= applied_.index()) {
    return snapshots_.Want();  // The member asks again.
  }
  answer.has_damaged = refused && *refused <= found->last.index;
  ports_->SendFetched(fetch.from(), id_, answer);
}

// ---- Reads

void Group::Read(uint64_t tag, std::vector<raft::Index> indexes) {
  const uint64_t number = reads_.NextNumber();
  ReadLog(number, reads_.Add(number, PendingReads::Own{tag, std::move(indexes), std::nullopt}));
}

void Group::ReadRange(uint64_t tag, raft::Index first, raft::Index last, size_t bytes_max) {
  const uint64_t number = reads_.NextNumber();
  ReadLog(number, reads_.Add(number, PendingReads::Own{tag, {first, last}, bytes_max}));
}

void Group::ReadRange(raft::Index first, raft::Index last, size_t bytes_max, ReadFn done) {
  const uint64_t number = reads_.NextNumber();
  ReadLog(number,
          reads_.Add(number, PendingReads::Own{0, {first, last}, bytes_max, std::move(done)}));
}

void Group::ReadLog(uint64_t number, const PendingReads::Own& read) {
  const ReadTag tag = {.purpose = ReadTag::Purpose::kMachine, .number = number};
  if (!read.bytes_max) return ports_->ReadSparse(id_, tag, read.indexes);
  ports_->Read(id_, tag, read.indexes.front(), read.indexes.back(), *read.bytes_max);
}

void Group::ReadLog(uint64_t number, const raft::LoadRequest& load) {
  ports_->Read(id_, {.purpose = ReadTag::Purpose::kCatchUp, .number = number}, load.first,
               load.last, load.bytes_max);
}

void Group::OnRead(ReadTag tag, absl::StatusOr<std::vector<raft::Entry>> entries) {
  if (!fault_.ok()) return;
  ports_->Touch(id_);
  // Without replacements, no new replica could ever copy the group. The reader tries again.
  if (absl::IsDataLoss(entries.status()) && IsRunning() &&
      GivesUpAlone(kind_, core_->membership())) {
    GiveUpDamaged();
    if (traits_.continues_after_lost_entries)
      entries = absl::UnavailableError(entries.status().message());
  }
  switch (tag.purpose) {
    case ReadTag::Purpose::kCatchUp:
      return OnLoaded(tag.number, entries);
    case ReadTag::Purpose::kMachine:
      return OnMachineRead(tag.number, std::move(entries));
    case ReadTag::Purpose::kFetch:
      return OnServed(tag.number, std::move(entries));
  }
}

// Otherwise readers and learners would wait for ever.
void Group::GiveUpDamaged() {
  auto found = ports_->log().Describe(id_);
  if (!found.ok() || writes_.IsStuck()) return;
  if (traits_.continues_after_lost_entries) return ReplaceLostEntries(found->missing, found->terms);
  // A restart would apply the entries above the snapshot again. The reader repeats its read.
  const uint64_t above = found->base.id.index.value() + 1;
  if (found->missing.EraseRange(above, base::IntervalSet::kPositionMax) > 0) snapshots_.Want();
  found->missing.IntersectWith(found->live);
  ReplaceLostEntries(found->missing, found->terms);
}

// Damage is detected only when entries are read. Requests the lost entries from other members;
// afterwards the read is repeated.
bool Group::Repairs(uint64_t number, const absl::Status& status) {
  const bool is_full = traits_.continues_after_lost_entries && reads_.FindOwn(number) != nullptr &&
                       reads_.postponed() >= kReadsAfterRepairMax;
  if (is_full || !StartRepair(status)) return false;
  reads_.Postpone(number);
  return true;
}

bool Group::StartRepair(const absl::Status& status) {
  if (!absl::IsDataLoss(status) || OthersWithEntries().empty() ||
      (!traits_.continues_after_lost_entries && GivesUpAlone(kind_, core_->membership())))
    return false;
  const auto found = ports_->log().Describe(id_);
  if (!found.ok() || found->missing.empty()) return false;
  if (repair_.fetcher() == nullptr) {
    Log().Warning("group.damaged",
                  {{"missing", found->missing.size()}, {"why", status.ToString()}});
    StartFetching(found->missing);
  } else if (traits_.continues_after_lost_entries && IsComplete()) {
    repair_.fetcher()->AddMissing(found->missing, found->base.id.index, found->terms);
  }
  return true;
}

void Group::OnLoaded(uint64_t number, const absl::StatusOr<std::vector<raft::Entry>>& entries) {
  if (reads_.FindLoad(number) == nullptr || !IsRunning()) return;
  if (!entries.ok() && Repairs(number, entries.status())) return;
  const raft::LoadRequest request = reads_.TakeLoad(number);
  std::span<const raft::Entry> loaded;
  if (entries.ok()) loaded = *entries;
  const bool is_salvaged = std::ranges::any_of(loaded, IsReplacement) && CanSalvage();
  if (traits_.continues_after_lost_entries || is_salvaged) {
    // A member that applied a replacement would get another state. It needs the snapshot.
    const raft::Index base =
        is_salvaged ? ports_->log().Describe(id_)->base.id.index : core_->snapshot();
    const auto lost = std::ranges::find_if(loaded, [base](const raft::Entry& entry) {
      return IsReplacement(entry) && entry.id.index <= base;
    });
    loaded = loaded.first(static_cast<size_t>(lost - loaded.begin()));
  }
  Step(raft::Loaded{.peer = request.peer, .first = request.first, .entries = loaded});
}

void Group::OnMachineRead(uint64_t number, absl::StatusOr<std::vector<raft::Entry>> entries) {
  if (reads_.FindOwn(number) == nullptr || machine_ == nullptr) return;
  if (!entries.ok() && core_.has_value() && Repairs(number, entries.status())) return;
  if (entries.ok() && traits_.continues_after_lost_entries) NoteReplacements(*entries);
  PendingReads::Own read = reads_.TakeOwn(number);
  if (entries.ok()) {
    for (raft::Entry& entry : *entries) {
      if (!TicketIn(entry.payload).IsNone()) entry = WithoutTicket(entry);
    }
  }
  if (read.done != nullptr) return read.done(std::move(entries));
  machine_->OnRead(read.tag, std::move(entries));
}

}  // namespace warren::replication
