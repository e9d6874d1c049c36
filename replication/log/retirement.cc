#include "replication/log/retirement.h"

#include <algorithm>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"

#include "base/bytes.h"
#include "raft/codec.h"

namespace warren::log {
namespace {

using Wanted = Retirement::Wanted;

// Returns the next entries of `rest` that are read together.
std::span<const Wanted> NextBatch(std::span<const Wanted> rest) {
  size_t count = 1;
  while (count < rest.size() &&
         IsReadTogether(rest[0].piece, rest[count - 1].piece, rest[count].piece)) {
    ++count;
  }
  return rest.first(count);
}

// Returns whether this is the expected entry.
bool IsIntact(const Wanted& wanted, const base::Bytes& encoded) {
  const absl::StatusOr<raft::Entry> entry = raft::DecodeEntry(wanted.id, wanted.index, encoded);
  return entry.ok() && entry->id.term == wanted.term;
}

// Calls `keep` for each entry, in order; with no bytes if the entry is lost.
void ReadBatch(std::span<const Wanted> batch, Retirement& retirement,
               absl::FunctionRef<void(const Wanted&, base::Bytes)> keep) {
  std::vector<SegmentPiece> pieces;
  for (const Wanted& wanted : batch) pieces.push_back(wanted.piece);
  const absl::StatusOr<base::Bytes> together = ReadFromSegment(*retirement.segment, pieces);
  size_t offset = 0;
  for (const Wanted& wanted : batch) {
    // After an error, some entry in this range is damaged, but perhaps not this one.
    base::Bytes encoded = together.ok()
                              ? together->Slice(offset, wanted.piece.bytes)
                              : ReadFromSegment(*retirement.segment, std::span(&wanted.piece, 1))
                                    .value_or(base::Bytes());
    offset += wanted.piece.bytes;
    if (!IsIntact(wanted, encoded)) {
      retirement.lost.push_back({.group = wanted.group, .index = wanted.index});
      encoded = {};
    }
    keep(wanted, std::move(encoded));
  }
}

// Requires: the group was captured. The records are ordered by number.
GroupRecord& CapturedRecord(Retirement& retirement, GroupNo group) {
  return *std::lower_bound(retirement.move.groups.begin(), retirement.move.groups.end(), group,
                           [](const GroupRecord& record, GroupNo no) { return record.no < no; });
}

// Returns the consecutive entries of one group at the start of `rest`.
FileRun NextFileRun(std::span<const Wanted> rest, SegmentNo segment) {
  size_t count = 0;
  size_t bytes = 0;
  while (count < rest.size() && rest[count].group == rest[0].group &&
         rest[count].index == rest[0].index + count) {
    bytes += rest[count++].piece.bytes;
  }
  return {.file = {.group = rest[0].group,
                   .segment = segment,
                   .first = rest[0].index,
                   .last = rest[count - 1].index,
                   .bytes = static_cast<uint32_t>(EntryFileDirectory::TableBytes(count) + bytes)},
          .entries = rest.first(count)};
}

}  // namespace

bool MustCapture(const GroupState& group, FrameNo through) {
  const bool untold = group.untold_from != FrameNo() && group.untold_from <= through;
  return untold || group.places().TouchesUpTo(through);
}

void CaptureRecord(GroupState& group, Retirement& retirement, PlantedBug bug) {
  if (base::IsPlanted<PlantedBug::kHardStateLeftBehind>(bug) &&
      !group.places().TouchesUpTo(retirement.through)) {
    return;
  }
  GroupRecord record = group.RecordUpTo(retirement.through, retirement.as_of);
  if (group.stored_last > record.last && !base::IsPlanted<PlantedBug::kNoTombstoneForSuffix>(bug)) {
    retirement.move.tombstones.push_back(
        {.group = group.no(), .first = record.last + 1, .last = group.stored_last});
  }
  record.snapshot_is_new =
      record.snapshot != nullptr && record.snapshot->last.id != group.snapshot_in_store;
  retirement.move.groups.push_back(std::move(record));
  retirement.untold.push_back({.group = group.no(), .from = group.untold_from});
  group.untold_from = FrameNo();
}

void CaptureEntry(const GroupState& group, raft::Index index, const EntryLocation& place,
                  uint32_t block, Retirement& retirement) {
  if (!group.IsNeeded(index) || group.missing().Contains(index.value())) return;
  // This copy replaces one in a damaged or missing file. If it is empty, the entry may have been
  // given up. It then goes to the store, because a newer file would hide the old one if that
  // returns.
  const bool was_in_file = retirement.move.groups.back().in_files.Erase(index.value()) > 0;
  const bool may_get_file = group.uses_files && index <= group.base().id.index &&
                            !(was_in_file && place.bytes == raft::kEntryHeaderBytes);
  (may_get_file ? retirement.wanted_for_files : retirement.wanted)
      .push_back({.group = group.no(),
                  .id = group.id(),
                  .index = index,
                  .term = group.TermAt(index).value_or(raft::Term()),
                  .piece = SegmentPiece::InFrame(block, place.offset, place.bytes)});
}

std::vector<FileRun> SelectFileRuns(Retirement& retirement, size_t bytes_min) {
  std::vector<Wanted>& all = retirement.wanted_for_files;
  std::sort(all.begin(), all.end(), [](const Wanted& a, const Wanted& b) {
    return a.group != b.group ? a.group < b.group : a.index < b.index;
  });
  std::vector<FileRun> runs;
  for (std::span<const Wanted> rest = all; !rest.empty();) {
    const FileRun run = NextFileRun(rest, retirement.segment->life.number);
    rest = rest.subspan(run.entries.size());
    if (run.file.bytes < bytes_min) {
      retirement.wanted.insert(retirement.wanted.end(), run.entries.begin(), run.entries.end());
      continue;
    }
    CapturedRecord(retirement, run.file.group)
        .in_files.InsertRange(run.file.first.value(), run.file.last.value());
    runs.push_back(run);
  }
  return runs;
}

absl::Status WriteFileRun(const FileRun& run, EntryFileDirectory& directory, Caching caching,
                          Retirement& retirement) {
  std::vector<uint32_t> sizes;
  for (const Wanted& wanted : run.entries) sizes.push_back(wanted.piece.bytes);
  std::span<const Wanted> rest = run.entries;
  const auto source = [&](absl::FunctionRef<void(std::string_view)> append) {
    const std::span<const Wanted> batch = NextBatch(rest);
    rest = rest.subspan(batch.size());
    ReadBatch(batch, retirement, [&append](const Wanted& wanted, const base::Bytes& encoded) {
      append(encoded.view());
      if (encoded.empty()) append(std::string(wanted.piece.bytes, '\0'));  // The entry is lost.
    });
  };
  return directory.Write(run.file, caching, sizes, source);
}

void ReadWanted(Retirement& retirement) {
  std::vector<Wanted>& all = retirement.wanted;
  std::sort(all.begin(), all.end(),
            [](const Wanted& a, const Wanted& b) { return a.piece.offset < b.piece.offset; });
  for (std::span<const Wanted> rest = all; !rest.empty();) {
    const std::span<const Wanted> batch = NextBatch(rest);
    ReadBatch(batch, retirement, [&retirement](const Wanted& wanted, base::Bytes encoded) {
      if (encoded.empty()) return;
      retirement.user_bytes_moved += encoded.size() - raft::kEntryHeaderBytes;
      retirement.move.entries.push_back(
          {.group = wanted.group, .index = wanted.index, .encoded = std::move(encoded)});
    });
    rest = rest.subspan(batch.size());
  }
  std::sort(retirement.move.entries.begin(), retirement.move.entries.end(),
            [](const Move::Entry& a, const Move::Entry& b) {
              return a.group != b.group ? a.group < b.group : a.index < b.index;
            });
  for (const Retirement::Lost& lost : retirement.lost) {
    CapturedRecord(retirement, lost.group).missing.Insert(lost.index.value());
  }
}

}  // namespace warren::log
