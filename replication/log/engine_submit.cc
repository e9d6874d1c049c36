#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/status_macros.h"
#include "raft/codec.h"
#include "replication/log/engine_impl.h"
#include "replication/log/write_check.h"

namespace warren::log {
namespace {

size_t BytesOf(std::span<const raft::Entry> entries) {
  size_t bytes = 0;
  for (const raft::Entry& entry : entries) bytes += raft::kEntryHeaderBytes + entry.payload.size();
  return bytes;
}

// Approximate size of a snapshot; mostly its state.
size_t BytesOf(const raft::SnapshotRef& snapshot) {
  return snapshot == nullptr ? 0 : snapshot->state.size() + 256;
}

size_t BytesOf(const Write& write) {
  return BytesOf(write.entries) + BytesOf(write.bodies) + BytesOf(write.install) +
         BytesOf(write.snapshot) + 64;
}

bool OnlyCommitChanged(const raft::HardState& before, const raft::HardState& now) {
  raft::HardState same = before;
  same.commit = now.commit;
  return same == now;
}

}  // namespace

absl::Status LogEngine::Impl::CheckAdmission(size_t bytes, const Write& write) {
  if (!failure_.ok()) {
    return absl::AbortedError(absl::StrCat("log: stopped after an error: ", failure_.message()));
  }
  if (write.brings_load && short_of_space_) {
    ++stats_.refused;
    return absl::ResourceExhaustedError(absl::StrCat("log: the disk of ", config_.directory,
                                                     " is nearly full (less than ",
                                                     config_.disk_free_min, " bytes are free)"));
  }
  const size_t bytes_max = config_.queued_bytes_max * (write.is_urgent ? 2 : 1);
  const bool is_full =
      IsLarge(bytes) ? rounds_.HasLargeWrite() : rounds_.queued_bytes() + bytes > bytes_max;
  if (is_full) {
    ++stats_.refused;
    rounds_.HurryLast();  // It has waited long enough for more writes.
    if (IsLarge(bytes)) return absl::ResourceExhaustedError("log: another large write is pending");
    return absl::ResourceExhaustedError(absl::StrCat(
        "log: ", rounds_.queued_bytes(), " bytes are waiting to be written; the maximum is ",
        config_.queued_bytes_max));
  }
  return absl::OkStatus();
}

absl::Status LogEngine::Impl::Create(raft::GroupId id, const raft::Recovered& first,
                                     raft::WriteTicket ticket) {
  const absl::MutexLock lock(&mutex_);
  if (id.IsNone()) return InvalidWrite(id, "the group has no id");
  if (groups_.Find(id) != nullptr) {
    return absl::AlreadyExistsError(absl::StrCat("log: group ", id.value(), " already exists"));
  }
  if (groups_.last_given().value() >= UINT32_MAX) {
    return absl::ResourceExhaustedError("log: all 2^32 group numbers are used");
  }
  Write write;
  write.group = id;
  write.hard_state = first.hard_state;
  write.install = first.snapshot;
  write.entries = first.entries;
  write.ticket = ticket;
  WARREN_RETURN_IF_ERROR(CheckAdmission(BytesOf(write), write));
  const raft::EntryHead begin =
      first.snapshot == nullptr ? raft::EntryHead() : first.snapshot->last;
  if (first.base != begin)
    return InvalidWrite(id, "the log of a new group must begin at the end of its snapshot");

  auto group = std::make_unique<GroupState>(GroupNo(groups_.last_given().value() + 1), id);
  WARREN_RETURN_IF_ERROR(CheckSize(write));
  WARREN_RETURN_IF_ERROR(CheckWrite(*group, write));
  At(LogStep::kCreate, Moment::kBefore);
  Round& round = rounds_.Open();
  Item item;
  item.kind = ItemKind::kCreate;
  item.group = group->no();
  item.id = id;
  round.frame.Add(item);
  Told(*group, round);
  Carry(groups_.Add(std::move(group)), std::move(write), round);
  At(LogStep::kCreate, Moment::kAfter);
  return absl::OkStatus();
}

absl::Status LogEngine::Impl::Destroy(raft::GroupId id, raft::WriteTicket ticket) {
  const absl::MutexLock lock(&mutex_);
  GroupState* const group = groups_.Find(id);
  if (group == nullptr) {
    return absl::NotFoundError(absl::StrCat("log: group ", id.value(), " does not exist"));
  }
  Write deletion;
  deletion.is_urgent = true;
  WARREN_RETURN_IF_ERROR(CheckAdmission(BytesOf(deletion), deletion));
  At(LogStep::kDestroy, Moment::kBefore);
  Round& round = rounds_.Open();
  const size_t before = round.bytes();
  Item item;
  item.kind = ItemKind::kDestroy;
  item.group = group->no();
  round.frame.Add(item);
  round.completions.push_back({.group = id, .ticket = ticket});
  round.must_sync = true;
  rounds_.OnAdded(round.bytes() - before);
  RecentOf(*group).Forget(*group);
  for (const EntryFile& file : group->entry_files.files()) {
    dead_files_.push_back({.file = file, .frame = round.number});
  }
  if (group->NeededInStore() > 0) {
    relief_.OnFreed(group->uses_files ? ReclaimBytesMin()
                                      : group->live_bytes.value_or(ReclaimBytesMin()));
  }
  groups_.Destroy(*group, round.number);
  At(LogStep::kDestroy, Moment::kAfter);
  return absl::OkStatus();
}

absl::Status LogEngine::Impl::Submit(Write&& write) {
  const absl::MutexLock lock(&mutex_);
  GroupState* const group = groups_.Find(write.group);
  if (group == nullptr) {
    return absl::NotFoundError(absl::StrCat("log: group ", write.group.value(), " does not exist"));
  }
  WARREN_RETURN_IF_ERROR(CheckAdmission(BytesOf(write), write));
  WARREN_RETURN_IF_ERROR(CheckSize(write));
  WARREN_RETURN_IF_ERROR(CheckWrite(*group, write));
  Carry(*group, std::move(write), rounds_.Open());
  return absl::OkStatus();
}

absl::Status LogEngine::Impl::CheckSize(const Write& write) const {
  if (BytesOf(write) <= RecordBytesMax()) return absl::OkStatus();
  return InvalidWrite(write.group,
                      absl::StrCat("a write of ", BytesOf(write), " bytes is too large; at most ",
                                   RecordBytesMax(), " fit, a quarter of a segment"));
}

void LogEngine::Impl::Told(GroupState& group, const Round& round) {
  if (group.untold_from == FrameNo()) group.untold_from = round.number;
}

void LogEngine::Impl::CountFreed(GroupState& group, uint64_t stored,
                                 std::optional<uint64_t> live_bytes) {
  const std::optional<uint64_t> before = std::exchange(group.live_bytes, live_bytes);
  if (stored == 0 || group.NeededInStore() >= stored) return;
  const bool is_known = before.has_value() && live_bytes.has_value();
  relief_.OnFreed(is_known ? *before - std::min(*before, *live_bytes) : ReclaimBytesMin());
}

void LogEngine::Impl::Carry(GroupState& group, Write write, Round& round) {
  const size_t before = round.bytes();
  const bool is_large = IsLarge(BytesOf(write));
  if (write.hard_state.has_value()) CarryHardState(group, *write.hard_state, round);
  if (write.install != nullptr) {
    const uint64_t stored = group.NeededInStore();
    CarryInstall(group, std::move(write.install), round);
    CountFreed(group, stored, std::nullopt);
  }
  if (!write.bodies.empty()) CarryBodies(group, std::move(write.bodies), round);
  if (write.truncate_from.has_value()) CarryTruncate(group, *write.truncate_from, round);
  if (!write.entries.empty()) CarryEntries(group, std::move(write.entries), round);
  if (write.snapshot != nullptr) {
    const uint64_t stored = group.NeededInStore();
    CarrySnapshot(group, std::move(write.snapshot), round);
    CountFreed(group, stored, write.live_bytes);
  }
  round.completions.push_back({.group = write.group, .ticket = write.ticket});
  round.must_sync = round.must_sync || !write.may_be_lost;
  if (is_large) {
    rounds_.OnLargeWrite(round, round.bytes() - before);
  } else {
    rounds_.OnAdded(round.bytes() - before);
  }
}

void LogEngine::Impl::CarryHardState(GroupState& group, const raft::HardState& hard_state,
                                     Round& round) {
  if (hard_state == group.hard_state()) return;
  Item item;
  item.group = group.no();
  item.hard_state = hard_state;
  item.kind = ItemKind::kHardState;
  if (OnlyCommitChanged(group.hard_state(), hard_state)) {
    item.kind = ItemKind::kCommit;
    item.hard_state = {.term = {}, .vote = {}, .commit = hard_state.commit, .amnesiac = false};
  }
  round.frame.Add(item);
  group.SetHardState(hard_state);
  Told(group, round);
}

void LogEngine::Impl::CarryInstall(GroupState& group, raft::SnapshotRef snapshot, Round& round) {
  At(LogStep::kSnapshot, Moment::kBefore);
  round.frame.AddSnapshot(ItemKind::kInstall, group.no(), snapshot->last.id,
                          raft::EncodeSnapshot(group.id(), *snapshot));
  group.places().TruncateFrom(snapshot->last.id.index + 1);
  const base::IntervalSet kept = group.Install(std::move(snapshot));
  // Remaining entries that may not be durable yet are stored separately, because `recent` contains
  // only the end of the log.
  std::erase_if(group.unwritten_bodies,
                [&kept](const auto& body) { return !kept.Contains(body.first.value()); });
  for (size_t i = 0; i < group.recent().size(); ++i) {
    const raft::Entry& entry = group.recent()[i];
    if (!kept.Contains(entry.id.index.value())) continue;
    group.unwritten_bodies.try_emplace(entry.id.index, entry);
  }
  RecentOf(group).Forget(group);
  group.uses_files = UsesFiles(group);
  DropDeadEntryFiles(group, round.number);
  round.with_bodies.push_back(group.no());
  Told(group, round);
  At(LogStep::kSnapshot, Moment::kAfter);
}

void LogEngine::Impl::CarryBodies(GroupState& group, std::vector<raft::Entry> bodies,
                                  Round& round) {
  std::vector<uint32_t> offsets;
  for (size_t begin = 0; begin < bodies.size();) {
    size_t end = begin + 1;
    while (end < bodies.size() && bodies[end].id.index == bodies[end - 1].id.index + 1) ++end;
    const std::span<const raft::Entry> run = std::span(bodies).subspan(begin, end - begin);
    offsets.clear();
    round.frame.AddEntries(ItemKind::kBodies, group.no(), group.id(), run, &offsets);
    const auto frame_end = static_cast<uint32_t>(kFrameHeaderBytes + round.frame.body_bytes());
    group.places().AddBodies(run.front().id.index, round.number, offsets, frame_end);
    group.BringBack(run.front().id.index, run.size());
    begin = end;
  }
  for (raft::Entry& body : bodies) {
    round.user_bytes += body.payload.size();
    const raft::Index index = body.id.index;
    group.unwritten_bodies.insert_or_assign(index, std::move(body));
  }
  round.with_bodies.push_back(group.no());
  Told(group, round);
}

void LogEngine::Impl::CarryTruncate(GroupState& group, raft::Index first, Round& round) {
  if (first > group.Last().index) return;
  At(LogStep::kTruncate, Moment::kBefore);
  Item item;
  item.kind = ItemKind::kTruncate;
  item.group = group.no();
  item.first = first;
  round.frame.Add(item);
  RecentOf(group).Truncate(group, first, round.number);
  group.places().TruncateFrom(first);
  group.TruncateFrom(first);
  Told(group, round);
  At(LogStep::kTruncate, Moment::kAfter);
}

void LogEngine::Impl::CarryEntries(GroupState& group, std::vector<raft::Entry> entries,
                                   Round& round) {
  At(LogStep::kAppend, Moment::kBefore);
  const raft::Index first = entries.front().id.index;
  const bool replaces = first <= group.Last().index;
  if (replaces) {
    At(LogStep::kTruncate, Moment::kBefore);
    RecentOf(group).Truncate(group, first, round.number);
    Told(group, round);
  }
  offsets_.clear();
  round.frame.AddEntries(ItemKind::kEntries, group.no(), group.id(), entries, &offsets_);
  const auto end = static_cast<uint32_t>(kFrameHeaderBytes + round.frame.body_bytes());
  group.places().Append(first, round.number, offsets_, end);
  for (const raft::Entry& entry : entries) {
    group.Append(entry.id.index, 1, entry.id.term);
    round.user_bytes += entry.payload.size();
  }
  RecentOf(group).Add(group, std::move(entries), round.number);
  if (replaces) At(LogStep::kTruncate, Moment::kAfter);
  At(LogStep::kAppend, Moment::kAfter);
}

void LogEngine::Impl::CarrySnapshot(GroupState& group, raft::SnapshotRef snapshot, Round& round) {
  At(LogStep::kSnapshot, Moment::kBefore);
  round.frame.AddSnapshot(ItemKind::kSnapshot, group.no(), snapshot->last.id,
                          raft::EncodeSnapshot(group.id(), *snapshot));
  if (Has<PlantedBug::kDeadAboveSyncedSnapshot>()) {
    store_->dead_map().SetSnapshot(group.no(), snapshot);
  }
  group.TakeSnapshot(std::move(snapshot));
  DropDeadEntryFiles(group, round.number);
  Told(group, round);
  At(LogStep::kSnapshot, Moment::kAfter);
}

}  // namespace warren::log
