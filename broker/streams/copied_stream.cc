#include "broker/streams/copied_stream.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/check.h"
#include "base/coding.h"
#include "base/status_macros.h"

namespace warren::broker::streams {
namespace {

// An outline has the sizes of its entry, and the record without the chunk's data.
struct Outlined {
  EntryFacts entry;
  Record record;
};

std::optional<Outlined> OpenOutline(const raft::Entry& outline) {
  base::Reader in(outline.payload.view());
  EntryFacts entry = {.index = outline.id.index, .time = outline.time};
  entry.payload_bytes = in.Varint64().value_or(0);
  entry.data_bytes = in.Varint64().value_or(0);
  if (!in.ok()) return std::nullopt;
  std::optional<Record> record =
      Decode<Record>(outline.payload.Slice(outline.payload.size() - in.remaining()));
  if (!record) return std::nullopt;
  return Outlined{entry, *std::move(record)};
}

// Returns the entries of the other log that are between the same chunks.
base::IntervalSet HolesIn(const standby::CopiedMachine::OtherLog& log, const Image& image) {
  base::IntervalSet holes;
  for (const base::IntervalSet::Run& hole : image.holes.Runs()) {
    if (image.segments.empty() || hole.first > image.last_chunk.index.value()) break;
    raft::Index before = log.entry_of(raft::Index(hole.first - 1));
    const raft::Index after = log.entry_of(raft::Index(hole.last + 1));
    // The copy lacks a chunk that its source had lost. Bisection finds the last one that it has.
    uint64_t low = before < after ? hole.first : image.segments.front().first.index.value();
    for (uint64_t high = hole.first; low < high;) {
      const uint64_t middle = low + (high - low) / 2;
      const raft::Index own = log.entry_of(raft::Index(middle));
      if (own < after) before = own;
      own < after ? low = middle + 1 : high = middle;
    }
    if (before + 1 < after) holes.InsertRange(before.value() + 1, after.value() - 1);
  }
  return holes;
}

queue::QueueConfig DefaultStreamConfig() {
  queue::QueueConfig config;
  config.stream.emplace();
  return config;
}

}  // namespace

CopiedStream::CopiedStream() : machine_(DefaultStreamConfig()) {}

absl::StatusOr<CopiedStream::Outline> CopiedStream::ExtractOutline(const raft::Entry& entry) const {
  if (entry.type != raft::EntryType::kNormal || entry.payload.empty()) return Outline();
  std::optional<Record> record = Decode<Record>(entry.payload);
  if (!record) {
    return absl::UnimplementedError(
        absl::StrCat("this version of Warren does not understand entry ", entry.id.index.value()));
  }
  Content& content = record->head.content;
  base::BytesBuilder outline;
  base::PutVarint64(&outline, entry.payload.size());
  base::PutVarint64(&outline, content.data.size());
  content.filter = content.data = {};
  outline.Append(Encode(*record).view());
  return Outline{.payload = outline.Freeze(), .has_contents = content.records > 0};
}

void CopiedStream::Apply(const raft::Entry& outline) {
  if (const auto opened = OpenOutline(outline)) machine_.Apply(opened->entry, opened->record);
}

absl::Status CopiedStream::Restore(std::string_view state) {
  WARREN_ASSIGN_OR_RETURN(machine_, Machine::Restore(base::Bytes::Copy(state)));
  return absl::OkStatus();
}

std::string CopiedStream::ShiftedState(int64_t shift_us) const {
  Image image = *Decode<Image>(machine_.TakeSnapshot());
  const auto shift = [shift_us](raft::LogTime& time) {
    time = raft::LogTime(queue::Shifted(queue::Time(time.value()), shift_us).value());
  };
  shift(image.now);
  for (Segment& segment : image.segments) {
    shift(segment.first_time);
    shift(segment.last_time);
  }
  const std::string encoded = std::exchange(image.producers, {});
  base::Reader reader(encoded);
  queue::ProducerTable producers = *queue::ProducerTable::Read(reader);
  producers.ShiftTimes(shift_us);
  producers.AppendTo(&image.producers);
  ChunkTimes clock = machine_.chunk_times();
  clock.Shift(shift_us / 1000);
  image.clock = clock.periods();
  return std::string(Encode(image).view());
}

base::IntervalSet CopiedStream::Live(raft::Index applied) const {
  return machine_.segments().KeptUpTo(std::max(applied, machine_.segments().last_chunk().index));
}

void CopiedStream::TakeOver(std::span<const raft::Entry> held, const standby::TakeOverOptions&,
                            const OtherLog& log) {
  for (const raft::Entry& outline : held) {
    std::optional<Outlined> opened = OpenOutline(outline);
    if (!opened) continue;
    if (auto* const batch = std::get_if<Appended>(&opened->record.change)) {
      batch->offsets.clear();
      batch->positions.clear();
    }
    machine_.Apply(opened->entry, opened->record);
  }
  Image image = *Decode<Image>(machine_.TakeSnapshot());
  image.holes = HolesIn(log, image);
  // The other log may have chunks after the last one, from a piece that was not stored completely.
  if (!image.segments.empty()) image.segments.back().gap = image.last_chunk.index + 1;
  for (Segment& segment : image.segments) {
    segment.first.index = log.entry_of(segment.first.index);
    if (segment.gap) segment.gap = log.entry_of(*segment.gap - 1) + 1;
  }
  image.last_chunk.index = log.entry_of(image.last_chunk.index);
  if (log.dropped != nullptr) {
    base::IntervalSet holes = Segments(image).KeptUpTo(image.last_chunk.index);
    holes.IntersectWith(*log.dropped);
    image.holes.UnionWith(holes);
  }
  image.end.index = log.last + 1;
  image.attendants.clear();
  image.members.clear();
  ++image.groups_version;
  WARREN_CHECK(Restore(Encode(image).view()).ok());
}

}  // namespace warren::broker::streams
