#include <algorithm>
#include <span>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/status_macros.h"
#include "raft/codec.h"
#include "replication/log/engine_impl.h"

namespace warren::log {
namespace {

// Maximum number of entries in one plan; a longer read uses several.
constexpr uint64_t kPlanEntriesMax = 4096;
// The checksums of so many bytes are computed while the read has left them in the core's cache.
constexpr size_t kCheckedAtOnceMax = 256 << 10;

std::string Name(raft::GroupId group, raft::Index index) {
  return absl::StrCat("log: group ", group.value(), ": entry ", index.value());
}

size_t AccountedBytes(const std::vector<raft::Entry>& entries) {
  size_t bytes = 0;
  for (const raft::Entry& entry : entries) bytes += raft::AccountedBytes(entry);
  return bytes;
}

// Removes entries from the end until the limit is met or one entry is left.
void TrimTo(size_t bytes_max, std::vector<raft::Entry>* entries) {
  size_t bytes = AccountedBytes(*entries);
  while (entries->size() > 1 && bytes > bytes_max) {
    bytes -= raft::AccountedBytes(entries->back());
    entries->pop_back();
  }
}

absl::Status Lost(raft::GroupId group, raft::Index index) {
  return absl::DataLossError(absl::StrCat(Name(group, index), " is damaged on the disk"));
}

// Decodes an entry and checks that it is the expected one.
absl::StatusOr<raft::Entry> Decode(const ReadPlan& plan, raft::Index index,
                                   const base::Bytes& encoded) {
  WARREN_ASSIGN_OR_RETURN(raft::Entry entry, raft::DecodeEntry(plan.group, index, encoded));
  const std::optional<raft::Term> term = plan.TermAt(index);
  if (term.has_value() && entry.id.term != *term) {
    return absl::DataLossError(absl::StrCat(Name(plan.group, index), " is of term ",
                                            entry.id.term.value(), ", not ", term->value()));
  }
  return entry;
}

absl::Status DecodeAll(const ReadPlan& plan, raft::Index first,
                       const std::vector<base::Bytes>& encoded, std::vector<raft::Entry>* out) {
  for (size_t i = 0; i < encoded.size(); ++i) {
    WARREN_ASSIGN_OR_RETURN(raft::Entry entry, Decode(plan, first + i, encoded[i]));
    out->push_back(std::move(entry));
  }
  return absl::OkStatus();
}

const raft::Entry* FindRecent(const GroupState& group, raft::Index index) {
  const base::Ring<raft::Entry>& ring = group.recent();
  if (!ring.empty() && index >= ring[0].id.index && index <= ring.back().id.index) {
    return &ring[index - ring[0].id.index];
  }
  const auto body = group.unwritten_bodies.find(index);
  return body == group.unwritten_bodies.end() ? nullptr : &body->second;
}

ReadStretch& AddStretch(ReadPlan& plan, ReadStretch::From from, raft::Index first) {
  ReadStretch& stretch = plan.stretches.emplace_back();
  stretch.from = from;
  stretch.first = first;
  return stretch;
}

// Returns the last stretch if `index` continues it, otherwise a new one.
ReadStretch& StretchFor(ReadPlan& plan, ReadStretch::From from, raft::Index index) {
  if (plan.stretches.empty() || plan.stretches.back().from != from) AddStretch(plan, from, index);
  plan.stretches.back().last = index;
  return plan.stretches.back();
}

void AddPlace(const EntryLocation& place, const LiveSegments::FramePlace& frame, raft::Index index,
              ReadPlan& plan) {
  const SegmentPiece piece = SegmentPiece::InFrame(frame.block, place.offset, place.bytes);
  const ReadStretch* const before = plan.stretches.empty() ? nullptr : &plan.stretches.back();
  if (before == nullptr || before->segment != frame.segment ||
      !IsReadTogether(before->pieces.front(), before->pieces.back(), piece)) {
    ReadStretch& stretch = AddStretch(plan, ReadStretch::From::kSegment, index);
    stretch.segment = frame.segment;
    stretch.frame_no = place.frame;
  }
  plan.stretches.back().pieces.push_back(piece);
  plan.stretches.back().last = index;
}

void AddInFile(const EntryFile& file, raft::Index index, ReadPlan& plan) {
  if (plan.stretches.empty() || plan.stretches.back().file != file) {
    AddStretch(plan, ReadStretch::From::kEntryFile, index).file = file;
  }
  plan.stretches.back().last = index;
}

absl::StatusOr<base::Bytes> ReadCached(FileSystem* files, const ReadStretch& stretch) {
  Segment cached = {.life = stretch.segment->life, .file = nullptr};
  WARREN_ASSIGN_OR_RETURN(
      cached.file, files->Open(stretch.segment->file->path(), OpenMode::kRead, Caching::kBuffered));
  return ReadFromSegment(cached, stretch.pieces);
}

// Returns whether the entry is no longer where the first entry of `stretch` was.
bool HasMoved(const GroupState& group, const ReadStretch& stretch) {
  const std::optional<EntryLocation> place = group.places().Find(stretch.first);
  if (stretch.from == ReadStretch::From::kSegment) {
    return !place.has_value() || place->frame != stretch.frame_no;
  }
  const std::optional<EntryFileSet::Place> in_file = group.entry_files.Find(stretch.first);
  return place.has_value() || (in_file.has_value() ? in_file->file : EntryFile()) != stretch.file;
}

}  // namespace

absl::Status LogEngine::Impl::PlanRead(raft::GroupId id, raft::Index first, raft::Index last,
                                       size_t bytes_max, ReadPlan* plan) {
  const absl::MutexLock lock(&mutex_);
  const GroupState* const group = groups_.Find(id);
  if (group == nullptr) {
    return absl::NotFoundError(absl::StrCat("log: group ", id.value(), " does not exist"));
  }
  plan->group = id;
  plan->no = group->no();
  if (group->uses_files && segments_.size() > 0) plan->cached_below = segments_.newest();
  size_t bytes = 0;
  const raft::Index end = std::min({last, group->Last().index, first + (kPlanEntriesMax - 1)});
  std::optional<EntryFileSet::Place> in_file;
  for (raft::Index index = first; index <= end; index = index + 1) {
    const bool needed = group->IsNeeded(index);
    if (needed && group->missing().Contains(index.value())) {
      return index == first ? Lost(id, index) : absl::OkStatus();
    }
    const raft::Entry* const recent = FindRecent(*group, index);
    const std::optional<EntryLocation> place = group->places().Find(index);
    if (!needed && ((recent == nullptr && !place.has_value()) || index < group->history_from))
      break;
    if (recent != nullptr) {
      bytes += raft::AccountedBytes(*recent);
    } else if (place.has_value()) {
      bytes += place->bytes;
    } else {
      if (!in_file.has_value() || index > in_file->last) in_file = group->entry_files.Find(index);
      if (in_file.has_value()) bytes += in_file->file.bytes / in_file->file.count();  // On average.
    }
    if (index > first && bytes > bytes_max) break;
    plan->terms.push_back(group->TermAt(index));
    if (recent != nullptr) {
      StretchFor(*plan, ReadStretch::From::kMemory, index).entries.push_back(*recent);
    } else if (place.has_value()) {
      const std::optional<LiveSegments::FramePlace> frame = segments_.Find(place->frame);
      WARREN_CHECK_MSG(frame.has_value(), "entries that are not in memory are on the disk");
      AddPlace(*place, *frame, index, *plan);
    } else if (in_file.has_value()) {
      AddInFile(in_file->file, index, *plan);
    } else {
      StretchFor(*plan, ReadStretch::From::kStore, index);
    }
  }
  if (!plan->stretches.empty()) return absl::OkStatus();
  return absl::NotFoundError(
      absl::StrCat(Name(id, first), " does not exist: the log contains entries ",
                   group->base().id.index.value() + 1, " to ", group->Last().index.value(),
                   ", and earlier ones ", "that its snapshot requires"));
}

absl::Status LogEngine::Impl::ReadSegment(const ReadPlan& plan, const ReadStretch& stretch,
                                          std::vector<raft::Entry>* out) const {
  const absl::StatusOr<base::Bytes> together =
      stretch.segment->life.number < plan.cached_below
          ? ReadCached(platform_.files, stretch)
          : ReadFromSegment(*stretch.segment, stretch.pieces);
  size_t offset = 0;
  raft::Index index = stretch.first;
  for (const SegmentPiece& piece : stretch.pieces) {
    const absl::StatusOr<base::Bytes> encoded =
        together.ok() ? together->Slice(offset, piece.bytes)
                      : ReadFromSegment(*stretch.segment, std::span(&piece, 1));
    if (!encoded.ok()) return encoded.status();
    WARREN_ASSIGN_OR_RETURN(raft::Entry entry, Decode(plan, index, *encoded));
    out->push_back(std::move(entry));
    offset += piece.bytes;
    index = index + 1;
  }
  return absl::OkStatus();
}

absl::Status LogEngine::Impl::ReadStore(const ReadPlan& plan, const ReadStretch& stretch,
                                        size_t bytes_max, std::vector<raft::Entry>* out) const {
  size_t bytes = AccountedBytes(*out);
  raft::Index expected = stretch.first;
  absl::Status fault;
  bool full = false;
  WARREN_RETURN_IF_ERROR(store_->Read(
      plan.no, stretch.first, stretch.last, [&](raft::Index index, const base::Bytes& encoded) {
        if (index != expected) return false;
        absl::StatusOr<raft::Entry> entry = Decode(plan, index, encoded);
        if (!entry.ok()) {
          fault = entry.status();
          return false;
        }
        bytes += raft::AccountedBytes(*entry);
        out->push_back(*std::move(entry));
        expected = expected + 1;
        full = bytes >= bytes_max;
        return !full;
      }));
  WARREN_RETURN_IF_ERROR(fault);
  if (!full && expected <= stretch.last) {
    return absl::DataLossError(absl::StrCat(Name(plan.group, expected), " is not in the store"));
  }
  return absl::OkStatus();
}

absl::Status LogEngine::Impl::ReadEntryFile(const ReadPlan& plan, const ReadStretch& stretch,
                                            size_t bytes_max, std::vector<raft::Entry>* out) const {
  size_t bytes = AccountedBytes(*out);
  for (raft::Index index = stretch.first; index <= stretch.last;) {
    WARREN_ASSIGN_OR_RETURN(const std::vector<base::Bytes> encoded,
                            file_directory_.Read(stretch.file, index, stretch.last,
                                                 std::min(bytes_max - bytes, kCheckedAtOnceMax)));
    WARREN_RETURN_IF_ERROR(DecodeAll(plan, index, encoded, out),
                           file_directory_.PathOf(stretch.file));
    for (const raft::Entry& entry : std::span(*out).last(encoded.size()))
      bytes += raft::AccountedBytes(entry);
    if (bytes >= bytes_max) break;
    index = index + encoded.size();
  }
  return absl::OkStatus();
}

absl::Status LogEngine::Impl::CarryOut(const ReadPlan& plan, const ReadStretch& stretch,
                                       size_t bytes_max, std::vector<raft::Entry>* out) const {
  switch (stretch.from) {
    case ReadStretch::From::kMemory:
      out->insert(out->end(), stretch.entries.begin(), stretch.entries.end());
      return absl::OkStatus();
    case ReadStretch::From::kSegment:
      return ReadSegment(plan, stretch, out);
    case ReadStretch::From::kStore:
      return ReadStore(plan, stretch, bytes_max, out);
    case ReadStretch::From::kEntryFile:
      return ReadEntryFile(plan, stretch, bytes_max, out);
  }
  return absl::OkStatus();
}

// Called when an entry could not be read. Checks whether it has moved, or can be read alone because
// only a neighbour is damaged. Otherwise the entry is lost and recorded as missing. Returns whether
// it is lost.
bool LogEngine::Impl::LosesEntry(const ReadPlan& plan, raft::Index index,
                                 std::vector<raft::Entry>* alone) {
  ReadPlan again;
  if (!PlanRead(plan.group, index, index, 1, &again).ok()) return false;
  again.cached_below = SegmentNo();  // Only the disk can show a loss.
  const ReadStretch& stretch = again.stretches.front();
  const absl::Status status = CarryOut(again, stretch, 1, alone);
  if (!absl::IsDataLoss(status) && !absl::IsInvalidArgument(status)) return false;
  // All losses of a file are recorded at once, so that one repair restores them.
  base::IntervalSet damaged;
  bool is_absent = false;
  if (stretch.from == ReadStretch::From::kEntryFile) {
    is_absent = file_directory_.IsAbsent(stretch.file);
    damaged = file_directory_.FindDamage(stretch.file, plan.group).value_or(base::IntervalSet());
  }
  const absl::MutexLock lock(&mutex_);
  GroupState* const group = groups_.Find(plan.group);
  if (group == nullptr || group->no() != plan.no) return false;
  if (HasMoved(*group, stretch) || !group->IsNeeded(index)) return false;
  const uint64_t missing_before = group->missing().size();
  damaged.IntersectWith(group->entry_files.IndexesIn(stretch.file));
  // The log never removes a file that it has forgotten, so an operator can put it back.
  if (is_absent && group->entry_files.Forget(stretch.file)) {
    stats_.entry_file_bytes_on_disk -= stretch.file.bytes;
    group->LoseWithoutFile();
  }
  group->Lose(index);
  group->LoseInFiles(std::move(damaged));
  platform_.logger.Error("log.entry_lost", {{"group", plan.group.value()},
                                            {"index", index.value()},
                                            {"entries", group->missing().size() - missing_before},
                                            {"error", status.ToString()}});
  return true;
}

absl::StatusOr<std::vector<raft::Entry>> LogEngine::Impl::Read(raft::GroupId group,
                                                               raft::Index first, raft::Index last,
                                                               size_t bytes_max) {
  // Entries may move out of a segment during a read; then the read is repeated. They
  // move only once.
  constexpr int kAttempts = 3;
  for (int attempt = 1;; ++attempt) {
    ReadPlan plan;
    WARREN_RETURN_IF_ERROR(PlanRead(group, first, last, bytes_max, &plan));
    std::vector<raft::Entry> entries;
    absl::Status status;
    for (const ReadStretch& stretch : plan.stretches) {
      if (!entries.empty() && AccountedBytes(entries) >= bytes_max) break;
      status = CarryOut(plan, stretch, bytes_max, &entries);
      if (!status.ok() || entries.back().id.index < stretch.last) break;
    }
    TrimTo(bytes_max, &entries);
    if (!entries.empty()) return entries;
    if (LosesEntry(plan, first, &entries)) return Lost(group, first);
    if (!entries.empty()) return entries;
    if (attempt == kAttempts) return base::Annotate(status, Name(group, first));
  }
}

absl::StatusOr<std::vector<raft::Entry>> LogEngine::Impl::ReadSparse(
    raft::GroupId group, std::span<const raft::Index> indexes) {
  std::vector<raft::Entry> all;
  for (size_t at = 0; at < indexes.size();) {
    size_t end = at + 1;
    while (end < indexes.size() && indexes[end] == indexes[end - 1] + 1) ++end;
    WARREN_ASSIGN_OR_RETURN(std::vector<raft::Entry> some,
                            Read(group, indexes[at], indexes[end - 1], SIZE_MAX));
    at += some.size();
    for (raft::Entry& entry : some) all.push_back(std::move(entry));
  }
  return all;
}

absl::StatusOr<RecoveredGroup> LogEngine::Impl::Describe(raft::GroupId id) {
  const absl::MutexLock lock(&mutex_);
  const GroupState* const group = groups_.Find(id);
  if (group == nullptr) {
    return absl::NotFoundError(absl::StrCat("log: group ", id.value(), " does not exist"));
  }
  return group->Describe();
}

absl::Status LogEngine::Impl::failure() {
  const absl::MutexLock lock(&mutex_);
  return failure_;
}

DiskSpace LogEngine::Impl::GetDiskSpace() const {
  if (waits_for_segment_) return DiskSpace::kNone;
  return short_of_space_ ? DiskSpace::kShort : DiskSpace::kEnough;
}

LogStats LogEngine::Impl::GetStats() {
  const Store::Stats stored = store_->GetStats();
  const absl::MutexLock lock(&mutex_);
  LogStats stats = stats_;
  stats.store_bytes_moved = stored.bytes_moved;
  stats.store_bytes_compacted = stored.bytes_compacted;
  stats.segments = segments_.size();
  stats.segments_free = supply_.files_free();
  stats.bytes_on_disk =
      supply_.bytes_on_disk() + stored.bytes_on_disk + stats.entry_file_bytes_on_disk;
  stats.cache_bytes = recent_.bytes() + recent_with_files_.bytes();
  stats.groups = groups_.size();
  stats.short_of_space = short_of_space_;
  return stats;
}

}  // namespace warren::log
