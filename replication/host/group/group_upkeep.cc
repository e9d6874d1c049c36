// Group: snapshots, memory, missing entries, and reads of the log.
#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/status_macros.h"
#include "replication/host/group/group.h"

namespace warren::replication {
namespace {

// Maximum number of entries in one read for another member. Deliveries wait for the same reader.
constexpr uint64_t kReadBatch = 32;
constexpr uint64_t kPlantedReadBatch = 8;
// A member answers a fetch after this part of fetch_timeout, with the entries that it has read.
constexpr int kAnswerAfterPart = 4;
constexpr absl::Duration kReportFetchEvery = absl::Seconds(10);
// A group that continues after lost entries serves readers meanwhile. They repeat their reads, and
// the repair may wait for a member that is down.
constexpr size_t kReadsAfterRepairMax = 256;

// A replica without a snapshot has received its state from a leader, so it is not the only member.
bool IsOnlyMember(const log::RecoveredGroup& found) {
  return found.snapshot != nullptr && found.snapshot->membership.AllMembers().size() <= 1;
}

}  // namespace

// ---- Snapshots

void Group::MaybeSnapshot() {
  if (machine_ == nullptr || installs_under_way_ > 0 || installing_ != nullptr) return;
  if (MustReplaceUnwritten()) {
    if (const raft::SnapshotRef snapshot = TakeSnapshot()) ReplaceUnwritten(snapshot);
    return;
  }
  const raft::Index now = applied_.id.index;
  if (now <= snapshot_at_) return;
  // Do not write a large state again after few changes.
  const size_t enough = std::max(config_.snapshot_bytes, state_bytes_);
  const bool due = wants_snapshot_ || bytes_since_snapshot_ >= enough ||
                   now - snapshot_at_ >= config_.snapshot_entries || HoldsMuchDead();
  // The snapshot is written after its entries. It does not wait until they are durable: under load,
  // the member with the slowest disk always has applied more than it has stored.
  if (!due) return;
  if (raft::SnapshotRef snapshot = TakeSnapshot()) StoreSnapshot(std::move(snapshot));
}

// The memory of a group in memory is that of its log. A snapshot must free at least as many bytes
// as remain. On disk, only a shrinking backlog counts: its acknowledgements are too small to cause
// a snapshot, and the log frees no entry without one.
bool Group::HoldsMuchDead() const {
  const auto has_shrunk = [this](uint64_t before, uint64_t now) {
    return now + std::max<uint64_t>({before / 4, config_.dead_bytes_max, state_bytes_}) <= before;
  };
  // LiveBytes() lacks the headers of messages.
  if (entry_sizes_.bytes() < entry_bytes_at_snapshot_ &&
      has_shrunk(entry_bytes_at_snapshot_, entry_sizes_.bytes()))
    return true;
  if (durability_ != Durability::kInMemory) {
    if (live_at_snapshot_ == 0) return false;
    const uint64_t live = machine_->LiveBytes();
    return live == 0 || has_shrunk(live_at_snapshot_, live);
  }
  if (claims_at_snapshot_ && !machine_->HasClaims()) return true;
  const uint64_t held = live_at_snapshot_ + bytes_since_snapshot_;
  if (held < config_.dead_bytes_max) return false;
  const uint64_t live = machine_->LiveBytes();
  return held >= live + std::max<uint64_t>(live, config_.dead_bytes_max);
}

raft::SnapshotRef Group::TakeSnapshot() {
  StateMachine::Image image = machine_->TakeImage();
  auto snapshot = std::make_shared<raft::Snapshot>();
  snapshot->last = applied_;
  snapshot->membership = core_->membership();
  if (base::IsPlanted<HostBug::kLiveEntryDropped>(bug_) && image.live.size() > 3)
    image.live.PopFirst();
  const uint64_t first = image.live.First().value_or(applied_.id.index.value());
  const raft::Index from(std::min(first, applied_.id.index.value()));
  if (from > terms_.first()) terms_.DropBefore(from);
  snapshot->terms = terms_;
  if (legacy_ != nullptr && image.live.Rank(legacy_->first.value()) == 0) legacy_.reset();
  entry_sizes_.KeepOnly(image.live);
  snapshot->live = std::move(image.live);
  const uint32_t protocol = std::max(protocol_, ports_->protocol());
  snapshot->state = SealState(kind_, image.state, protocol);

  wants_snapshot_ = false;
  snapshot_at_ = applied_.id.index;
  bytes_since_snapshot_ = 0;
  live_at_snapshot_ = machine_->LiveBytes();
  entry_bytes_at_snapshot_ = entry_sizes_.bytes();
  state_bytes_ = snapshot->state.size();
  if (state_bytes_ > config_.state_bytes_max) {
    Log().Error("group.snapshot_too_large",
                {{"bytes", state_bytes_}, {"max", config_.state_bytes_max}});
    return nullptr;
  }
  snapshot->state = AddResults(std::move(snapshot->state), EncodeResults());
  if (protocol >= kProtocolUpgradingMachines && durability_ == Durability::kOnDisk)
    snapshot->state = AddHistory(std::move(snapshot->state), history_);
  snapshot->state = AddCopyVersion(std::move(snapshot->state), copy_version_);
  // A legacy is needed soon, and must not burden the snapshots of a large group for ever.
  constexpr uint64_t kLegacyStoredEntries = 1'000'000;
  if (legacy_ != nullptr && protocol >= kProtocolMirroredQueues &&
      applied_.id.index < legacy_->first + kLegacyStoredEntries &&
      state_bytes_ + legacy_->second.size() <= config_.state_bytes_max)
    snapshot->state = AddLegacy(std::move(snapshot->state), legacy_->first, legacy_->second.view());
  if (protocol >= kProtocolTenants)
    snapshot->state = AddEntrySizes(std::move(snapshot->state), entry_sizes_);
  if (durability_ == Durability::kInMemory) claims_at_snapshot_ = machine_->HasClaims();
  return snapshot;
}

// Requires: `snapshot` is the latest result of TakeSnapshot().
void Group::StoreSnapshot(raft::SnapshotRef snapshot) {
  PendingWrite pending;
  pending.write.group = id_;
  pending.write.snapshot = snapshot;
  pending.write.live_bytes = std::max(live_at_snapshot_, entry_bytes_at_snapshot_);
  pending.taken = std::move(snapshot);
  writes_.Push(std::move(pending));
  Submit();
}

// ---- Memory

// Followers keep no entries that are on disk. A leader keeps those that slightly delayed members
// will need, unless there are none.
void Group::TrimMemory() {
  const bool serves = core_->role().role == raft::Role::kLeader && core_->WantsTick();
  const size_t keep = serves ? config_.catch_up_bytes : 0;
  raft::Index evict;
  while (!recent_.empty() && recent_bytes_ > keep) {
    evict = recent_.front().index;
    recent_bytes_ -= recent_.front().bytes;
    recent_.PopFront();
  }
  if (evict != raft::Index()) Step(raft::Evict{evict});
}

// ---- Missing entries of this replica

void Group::StartFetching(base::IntervalSet missing) {
  const auto found = ports_->log().Describe(id_);
  if (!found.ok()) return Fail(found.status());
  raft::NodeSet sources;
  if (found->snapshot != nullptr) sources = found->snapshot->membership.AllMembers();
  if (core_.has_value()) sources.InsertAll(core_->membership().AllMembers());
  sources.Erase(self());
  StopFetching();
  fetcher_ = std::make_unique<Fetcher>(config_, std::move(missing), found->base.id.index,
                                       found->terms, sources, bug_);
  report_fetch_at_ = ports_->clock().Now() + kReportFetchEvery;
  ports_->Touch(id_);
}

// Pending requests count towards a limit that is shared with other groups.
void Group::StopFetching() {
  if (fetcher_ == nullptr) return;
  ports_->fetch_budget().OnUnderWay(-static_cast<int>(fetcher_->under_way()));
  fetcher_.reset();
}

void Group::ChangeFetcher(absl::FunctionRef<void(Fetcher&)> change) {
  const auto before = static_cast<int>(fetcher_->under_way());
  change(*fetcher_);
  ports_->fetch_budget().OnUnderWay(static_cast<int>(fetcher_->under_way()) - before);
}

void Group::PollFetches() {
  if (fetcher_ == nullptr || !fault_.ok()) return;
  const base::MonotonicTime now = ports_->clock().Now();
  bool can_ask = false;
  ChangeFetcher([this, now, &can_ask](Fetcher& fetcher) {
    can_ask = fetcher.Poll(now, [this](NodeId node) { return ports_->Trusts(node); });
    // If the disk is slower than the network, the fetched entries would pile up in memory.
    if (can_ask && !writes_.IsStuck()) ports_->fetch_budget().Wait(id_);
  });
  if (now >= report_fetch_at_) {
    report_fetch_at_ = now + kReportFetchEvery;
    Log().Info("group.catching_up",
               {{"fetched", fetcher_->fetched()}, {"missing", fetcher_->missing()}});
  }
  MaybeAcceptLoss();
  if (!can_ask) MaybeSkipLostEntries();
  if (fetcher_ != nullptr && fetcher_->IsDone()) OnNothingMissing();
}

void Group::OnFetchTurn() {
  if (fetcher_ == nullptr || !fault_.ok()) return;
  ports_->Touch(id_);
  ChangeFetcher([this](Fetcher& fetcher) {
    fetcher.Ask(
        ports_->clock().Now(), next_read_++, [this](NodeId node) { return ports_->Trusts(node); },
        [this](NodeId to, const FetchRequest& request) { ports_->SendFetch(to, id_, request); });
  });
}

void Group::OnFetched(NodeId from, FetchAnswer answer) {
  if (lag_ != nullptr && lag_->source == from && lag_->request == answer.number) {
    return OnCommittedFetched(std::move(answer));
  }
  if (fetcher_ == nullptr || !fault_.ok()) return;
  ports_->Touch(id_);
  std::vector<raft::Entry> entries;
  ChangeFetcher([&](Fetcher& fetcher) {
    entries = fetcher.OnAnswer(ports_->clock().Now(), from, std::move(answer));
  });
  if (MayReplaceLostEntries()) NoteReplacements(entries);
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
}

void Group::OnNothingMissing() {
  Log().Info("group.repaired", {{"fetched", fetcher_->fetched()}, {"dead", fetcher_->dead()}});
  StopFetching();
  installing_ = nullptr;
  if (!core_.has_value()) {
    if (const absl::Status status = StartWithCompleteLog(); !status.ok()) return Fail(status);
  }
  RepeatFailedReads();
}

void Group::RepeatFailedReads() {
  for (const uint64_t number : std::exchange(after_repair_, {})) {
    if (const auto load = loads_.find(number); load != loads_.end()) {
      ports_->Read(id_, {.purpose = ReadTag::Purpose::kCatchUp, .number = number},
                   load->second.first, load->second.last, load->second.bytes_max);
    } else if (const auto read = machine_reads_.find(number); read != machine_reads_.end()) {
      StartMachineRead(number, read->second);
    }
  }
}

// No member can provide the remaining entries. If they are above the snapshot, they may never have
// been committed: the log then ends before them, and this replica is amnesiac. A group with one
// member continues without the lost entries.
void Group::MaybeAcceptLoss() {
  if (core_.has_value() || fetcher_ == nullptr) return;
  // Such a group has its state, and OnRead() deals with lost entries when they are needed.
  if (traits_.continues_after_lost_entries && machine_ != nullptr) {
    const auto found = ports_->log().Describe(id_);
    if (found.ok() && ReplacesLostEntriesAlone(found->snapshot->membership)) {
      StopFetching();
      if (const absl::Status status = StartWithCompleteLog(); !status.ok()) Fail(status);
      return;
    }
  }
  const base::IntervalSet lost = fetcher_->Unobtainable();
  if (lost.empty()) return;
  const auto found = ports_->log().Describe(id_);
  if (!found.ok()) return Fail(found.status());
  const bool all_uncommitted = *lost.First() > found->base.id.index.value();
  if (!IsOnlyMember(*found) && !all_uncommitted) return;
  if (const absl::Status status = AcceptLoss(*found); !status.ok()) return Fail(status);
}

absl::Status Group::AcceptLoss(const log::RecoveredGroup& found) {
  Log().Error("group.entries_lost", {{"entries", found.missing.size()},
                                     {"first", found.missing.First().value_or(0)},
                                     {"last", found.missing.Last().value_or(0)}});
  PendingWrite pending;
  pending.write.group = id_;
  const auto above = found.missing.NextRun(found.base.id.index.value() + 1);
  if (!IsOnlyMember(found) && above.has_value()) {
    pending.write.hard_state = found.hard_state;
    pending.write.hard_state->amnesiac = true;
    pending.write.truncate_from = raft::Index(above->first);
  } else if (above.has_value()) {
    // Lost entries are replaced by empty ones, and later entries are kept.
    for (raft::Index at(above->first); at <= found.last.index; at = at + 1) {
      const raft::EntryId id = {.index = at, .term = *found.terms.TermAt(at)};
      if (found.missing.Contains(at.value())) {
        pending.write.entries.push_back(
            {.id = id, .time = {}, .type = raft::EntryType::kNormal, .payload = {}});
        continue;
      }
      WARREN_ASSIGN_OR_RETURN(std::vector<raft::Entry> kept,
                              ports_->log().Read(id_, at, at, SIZE_MAX));
      pending.write.entries.push_back(std::move(kept.front()));
    }
  }
  fetcher_.reset();
  if (pending.write.hard_state.has_value()) writes_.Push(pending);
  for (std::vector<raft::Entry>& piece : CutToSize(std::move(pending.write.entries))) {
    PendingWrite replaced;
    replaced.write.group = id_;
    replaced.write.entries = std::move(piece);
    writes_.Push(std::move(replaced));
  }
  WARREN_RETURN_IF_ERROR(writes_.Submit(ports_->log()));
  return StartWithCompleteLog();
}

std::optional<base::MonotonicTime> Group::NextPump() const {
  if (!fault_.ok()) return std::nullopt;
  if (fetcher_ == nullptr) return gate_ == nullptr ? std::nullopt : gate_->NextDeadline();
  return std::min(report_fetch_at_, fetcher_->NextDeadline().value_or(report_fetch_at_));
}

// ---- Entries that other members miss

void Group::OnFetch(NodeId from, const FetchRequest& request) {
  if (!fault_.ok()) return;
  PendingFetch pending;
  pending.from = from;
  pending.bytes_max = std::min<uint64_t>(request.bytes_max, config_.fetch_bytes);
  pending.answer_by = ports_->clock().Now() + config_.fetch_timeout / kAnswerAfterPart;
  pending.answer.number = request.number;
  pending.answer.last_considered = raft::Index(request.indexes.Last().value_or(0));
  for (auto run = request.indexes.NextRun(0); run.has_value();
       run = request.indexes.NextRun(run->last + 1)) {
    for (uint64_t index = run->first; index <= run->last; ++index) {
      const raft::Index at(index);
      const bool known = machine_ != nullptr && at <= applied_.id.index;
      if (known && at <= request.needed_above && !machine_->IsLive(at)) {
        pending.answer.dead.InsertRange(index, index);
      } else if (fetcher_ == nullptr || !fetcher_->Lacks(at)) {
        pending.unread.InsertRange(index, index);
      }
    }
  }
  const uint64_t number = next_read_++;
  const bool has_entries = !pending.unread.empty();
  serving_.emplace(number, std::move(pending));
  has_entries ? ServeNext(number) : AnswerFetch(number);
}

// A read returns at least one entry. So an answer exceeds its limit by less than one entry.
void Group::ServeNext(uint64_t number) {
  const PendingFetch& pending = serving_.at(number);
  const base::IntervalSet::Run run = *pending.unread.NextRun(0);
  const bool is_planted = base::IsPlanted<HostBug::kFetchIgnoresSize>(bug_);
  const uint64_t last =
      std::min(run.last, run.first + (is_planted ? kPlantedReadBatch : kReadBatch) - 1);
  ports_->Read(id_, {.purpose = ReadTag::Purpose::kFetch, .number = number}, raft::Index(run.first),
               raft::Index(last), is_planted ? SIZE_MAX : pending.bytes_max - pending.bytes);
}

void Group::OnServed(uint64_t number, absl::StatusOr<std::vector<raft::Entry>> entries) {
  const auto found = serving_.find(number);
  if (found == serving_.end()) return;
  PendingFetch& pending = found->second;
  if (entries.ok()) {
    pending.unread.EraseRange(0, entries->back().id.index.value());
    for (raft::Entry& entry : *entries) {
      pending.bytes += raft::AccountedBytes(entry);
      pending.answer.entries.push_back(std::move(entry));
    }
  } else if (!traits_.continues_after_lost_entries || absl::IsDataLoss(entries.status()) ||
             absl::IsNotFound(entries.status())) {
    pending.unread.PopFirst();  // A read fails only if its first entry is not available.
    if (traits_.continues_after_lost_entries && IsComplete()) StartRepair(entries.status());
  } else {
    // The entry may be readable later. An answer without it would count as proof of its loss.
    if (!pending.answer.entries.empty()) return AnswerFetch(number);
    serving_.erase(found);
    return;
  }
  const bool is_due = ports_->clock().Now() >= pending.answer_by &&
                      !base::IsPlanted<HostBug::kLateFetchDiscarded>(bug_);
  const bool is_complete = pending.unread.empty() || pending.bytes >= pending.bytes_max;
  is_due || is_complete ? AnswerFetch(number) : ServeNext(number);
}

void Group::AnswerFetch(uint64_t number) {
  PendingFetch pending = std::move(serving_.extract(number).mapped());
  if (const auto next = pending.unread.First(); next.has_value()) {
    pending.answer.last_considered = raft::Index(*next - 1);
  }
  ports_->SendFetched(pending.from, id_, pending.answer);
}

// ---- Reads

void Group::Read(uint64_t tag, std::vector<raft::Index> indexes) {
  const uint64_t number = next_read_++;
  StartMachineRead(number, machine_reads_[number] = {tag, std::move(indexes), std::nullopt});
}

void Group::ReadRange(uint64_t tag, raft::Index first, raft::Index last, size_t bytes_max) {
  const uint64_t number = next_read_++;
  StartMachineRead(number, machine_reads_[number] = {tag, {first, last}, bytes_max});
}

void Group::ReadRange(raft::Index first, raft::Index last, size_t bytes_max, ReadFn done) {
  const uint64_t number = next_read_++;
  StartMachineRead(number, machine_reads_[number] = {0, {first, last}, bytes_max, std::move(done)});
}

void Group::StartMachineRead(uint64_t number, const MachineRead& read) {
  const ReadTag tag = {.purpose = ReadTag::Purpose::kMachine, .number = number};
  if (!read.bytes_max) return ports_->ReadSparse(id_, tag, read.indexes);
  ports_->Read(id_, tag, read.indexes.front(), read.indexes.back(), *read.bytes_max);
}

void Group::OnRead(ReadTag tag, absl::StatusOr<std::vector<raft::Entry>> entries) {
  if (!fault_.ok()) return;
  ports_->Touch(id_);
  // Without replacements, no new replica could ever copy the group. The reader tries again.
  if (absl::IsDataLoss(entries.status()) && IsRunning() &&
      ReplacesLostEntriesAlone(core_->membership())) {
    const auto found = ports_->log().Describe(id_);
    if (found.ok() && !writes_.IsStuck()) ReplaceLostEntries(found->missing, found->terms);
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

// Damage is detected only when entries are read. Requests the lost entries from other members;
// afterwards the read is repeated.
bool Group::Repairs(uint64_t number, const absl::Status& status) {
  const bool is_full = traits_.continues_after_lost_entries && machine_reads_.contains(number) &&
                       after_repair_.size() >= kReadsAfterRepairMax;
  if (is_full || !StartRepair(status)) return false;
  after_repair_.push_back(number);
  return true;
}

bool Group::StartRepair(const absl::Status& status) {
  if (!absl::IsDataLoss(status) || core_->membership().AllMembers().size() <= 1) return false;
  const auto found = ports_->log().Describe(id_);
  if (!found.ok() || found->missing.empty()) return false;
  if (fetcher_ == nullptr) {
    Log().Warning("group.damaged",
                  {{"missing", found->missing.size()}, {"why", status.ToString()}});
    StartFetching(found->missing);
  } else if (traits_.continues_after_lost_entries && IsComplete()) {
    fetcher_->AddMissing(found->missing, found->base.id.index, found->terms);
  }
  return true;
}

void Group::OnLoaded(uint64_t number, const absl::StatusOr<std::vector<raft::Entry>>& entries) {
  const auto found = loads_.find(number);
  if (found == loads_.end() || !IsRunning()) return;
  if (!entries.ok() && Repairs(number, entries.status())) return;
  const raft::LoadRequest request = found->second;
  loads_.erase(found);
  std::span<const raft::Entry> loaded;
  if (entries.ok()) loaded = *entries;
  if (traits_.continues_after_lost_entries) {
    // A member that applied a replacement would get another state. It needs the snapshot.
    const auto lost = std::ranges::find_if(loaded, [this](const raft::Entry& entry) {
      return IsReplacement(entry) && entry.id.index <= core_->snapshot();
    });
    loaded = loaded.first(static_cast<size_t>(lost - loaded.begin()));
  }
  Step(raft::Loaded{.peer = request.peer, .first = request.first, .entries = loaded});
}

void Group::OnMachineRead(uint64_t number, absl::StatusOr<std::vector<raft::Entry>> entries) {
  const auto found = machine_reads_.find(number);
  if (found == machine_reads_.end() || machine_ == nullptr) return;
  if (!entries.ok() && core_.has_value() && Repairs(number, entries.status())) return;
  if (entries.ok() && traits_.continues_after_lost_entries) NoteReplacements(*entries);
  MachineRead read = std::move(machine_reads_.extract(found).mapped());
  if (entries.ok()) {
    for (raft::Entry& entry : *entries) {
      if (!TicketIn(entry.payload).IsNone()) entry = WithoutTicket(entry);
    }
  }
  if (read.done != nullptr) return read.done(std::move(entries));
  machine_->OnRead(read.tag, std::move(entries));
}

}  // namespace warren::replication
