// Group: reads of the log, for other members and for the machine.
#include <algorithm>
#include <utility>

#include "replication/host/group/group.h"

namespace warren::replication {
namespace {

// Maximum number of entries in one read for another member. Deliveries wait for the same reader.
constexpr uint64_t kReadBatch = 32;
constexpr uint64_t kPlantedReadBatch = 8;
// A group that continues after lost entries serves readers meanwhile. They repeat their reads, and
// the repair may wait for a member that is down.
constexpr size_t kReadsAfterRepairMax = 256;

}  // namespace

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
