#include "broker/streams/segments.h"

#include <algorithm>

#include "base/planted_bug.h"

namespace warren::broker::streams {
namespace {

// Segments grow with the stream, so that a small segment size cannot make the snapshots large.
constexpr uint64_t kSegmentsPerSize = 1024;
// A segment covers at most this part of max_age. Otherwise a slow stream would keep old messages
// until a segment is full.
constexpr uint64_t kSegmentsPerAge = 4;
// In the first version, a gap begins after this many bytes without a chunk, times the number of
// segments, because each gap adds a segment.
constexpr uint64_t kBytesBeforeGap = 4096;
// Each chunk pays for one stored offset, and for a part of its own size.
constexpr uint64_t kPaidBytesPerChunk = 128;
constexpr uint64_t kChunkBytesPerPaidByte = 16;
constexpr uint64_t kDebtBytesMax = 64 << 10;

// Each hole takes up to 4 bytes in the state. The first 262,144 may have any size. To get a million
// more, which is a third of the state's limit, readers must write 5 TB.
uint64_t HoleBytesMin(uint64_t holes) {
  constexpr uint64_t kHolesOfAnySize = 1 << 18;
  const uint64_t steps = (holes - std::min(holes, kHolesOfAnySize)) / 256;
  return steps * steps;
}

uint64_t CountHolesBefore(const base::IntervalSet& holes, uint64_t end) {
  uint64_t count = 0;
  for (const base::IntervalSet::Run& hole : holes.Runs()) {
    if (hole.first >= end) break;
    ++count;
  }
  return count;
}

}  // namespace

Segments::Segments(const Image& image)
    : has_second_version_(image.version >= kSecondVersion),
      list_(image.segments),
      holes_(image.holes),
      hole_count_(CountHolesBefore(holes_, UINT64_MAX)),
      debt_bytes_(image.debt_bytes),
      bytes_after_last_chunk_(image.bytes_after_last_chunk),
      last_chunk_(image.last_chunk),
      end_(image.end) {
  for (const Segment& segment : list_) bytes_ += segment.bytes;
}

void Segments::Add(const EntryFacts& entry, const RecordHead& record,
                   const queue::QueueConfig& config) {
  const Position here = {.index = entry.index, .offset = record.offset};
  end_ = {.index = here.index + 1, .offset = here.offset + record.content.records};
  const bool has_open_segment = !list_.empty() && !list_.back().gap;
  if (record.content.records == 0) {
    if (has_open_segment) AddWithoutChunk(entry);
    return;
  }
  if (has_open_segment && has_second_version_) SettleBefore(entry.index);
  if (list_.empty() || IsFull(list_.back(), entry.time, *config.stream)) {
    list_.push_back({.first = here, .first_time = entry.time, .last_time = entry.time});
  }
  const uint64_t bytes = stream::kChunkHeaderBytes + entry.data_bytes;
  list_.back().bytes += bytes;
  list_.back().last_time = entry.time;
  bytes_ += bytes;
  bytes_after_last_chunk_ = 0;
  last_chunk_ = here;
  if (!has_second_version_) return;
  list_.back().other_bytes += std::max(entry.payload_bytes, bytes) - bytes;
  debt_bytes_ -= std::min(debt_bytes_, kPaidBytesPerChunk + bytes / kChunkBytesPerPaidByte);
}

void Segments::AddWithoutChunk(const EntryFacts& entry) {
  bytes_after_last_chunk_ += entry.payload_bytes;
  if (!has_second_version_) {
    if (bytes_after_last_chunk_ > kBytesBeforeGap * list_.size()) {
      list_.back().gap = last_chunk_.index + 1;
    }
    return;
  }
  if (!EndsInHole()) {
    const bool is_paid = debt_bytes_ + bytes_after_last_chunk_ <= kDebtBytesMax;
    if (is_paid || bytes_after_last_chunk_ < HoleBytesMin(hole_count_)) return;
    ++hole_count_;
  }
  holes_.InsertRange(last_chunk_.index.value() + 1, entry.index.value());
  bytes_after_last_chunk_ = 0;
}

// From now on, the entries before this chunk stay as long as their segment, or are gone.
void Segments::SettleBefore(raft::Index chunk) {
  if (EndsInHole()) holes_.InsertRange(last_chunk_.index.value() + 1, chunk.value() - 1);
  list_.back().other_bytes += bytes_after_last_chunk_;
  debt_bytes_ = std::min(debt_bytes_ + bytes_after_last_chunk_, kDebtBytesMax);
}

bool Segments::IsFull(const Segment& last, raft::LogTime now,
                      const queue::StreamConfig& config) const {
  return last.gap || last.bytes >= std::max(config.segment_bytes, bytes_ / kSegmentsPerSize) ||
         (config.max_age && now > last.first_time + *config.max_age / kSegmentsPerAge);
}

std::vector<Segment>::const_iterator Segments::After(raft::Index index) const {
  return std::ranges::partition_point(
      list_, [index](const Segment& each) { return each.first.index <= index; });
}

bool Segments::Keeps(raft::Index index) const {
  const auto next = After(index);
  if (next == list_.begin()) return false;
  const std::optional<raft::Index> gap = std::prev(next)->gap;
  return (!gap || index < *gap) && !holes_.Contains(index.value());
}

raft::Index Segments::FirstKeptFrom(raft::Index index) const {
  index = SkipHole(index);
  return Keeps(index) ? index : After(index)->first.index;
}

raft::Index Segments::SkipHole(raft::Index index) const {
  if (!holes_.Contains(index.value())) return index;
  return raft::Index(holes_.NextRun(index.value())->last + 1);
}

raft::Index Segments::LastKeptFrom(raft::Index index) const {
  const auto with_gap = std::find_if(std::prev(After(index)), list_.end(),
                                     [](const Segment& each) { return each.gap.has_value(); });
  const raft::Index last = with_gap == list_.end() ? last_chunk_.index : *with_gap->gap - 1;
  const std::optional<base::IntervalSet::Run> hole = holes_.NextRun(index.value());
  return hole ? std::min(last, raft::Index(hole->first - 1)) : last;
}

// Raft's own entries after the last one of the stream stay too, because the next chunk may belong
// to the same segment.
base::IntervalSet Segments::KeptUpTo(raft::Index last) const {
  base::IntervalSet kept;
  for (size_t i = 0; i < list_.size(); ++i) {
    const raft::Index next = i + 1 < list_.size() ? list_[i + 1].first.index : last + 1;
    kept.InsertRange(list_[i].first.index.value(), list_[i].gap.value_or(next).value() - 1);
  }
  kept.Subtract(holes_);
  return kept;
}

bool Segments::Retain(raft::LogTime now, const queue::QueueConfig& config, PlantedBug bug) {
  const bool is_early = base::IsPlanted<PlantedBug::kStreamRetentionEarly>(bug);
  const std::optional<queue::Span> age = config.stream->max_age;
  auto kept = list_.begin();
  for (; kept != list_.end(); ++kept) {
    const bool is_old = age && now > (is_early ? kept->first_time : kept->last_time) + *age;
    // A limit of 0 would otherwise delete each chunk before consumers can read it.
    const bool is_surplus = config.max_length_bytes && kept + 1 != list_.end() &&
                            bytes_ - (is_early ? 0 : kept->bytes) >= *config.max_length_bytes;
    if (!is_old && !is_surplus) break;
    bytes_ -= kept->bytes;
  }
  return DeleteUpTo(kept);
}

bool Segments::DeleteBefore(stream::Offset floor) {
  auto kept = list_.begin();
  for (; list_.end() - kept > 1 && kept[1].first.offset <= floor; ++kept) bytes_ -= kept->bytes;
  return DeleteUpTo(kept);
}

bool Segments::DeleteUpTo(std::vector<Segment>::const_iterator kept) {
  if (kept == list_.begin()) return false;
  list_.erase(list_.begin(), kept);
  hole_count_ -= CountHolesBefore(holes_, first().index.value());
  holes_.EraseRange(0, first().index.value());
  return true;
}

std::optional<raft::LogTime> Segments::NextDeadline(const queue::QueueConfig& config) const {
  if (list_.empty() || !config.stream->max_age) return std::nullopt;
  return list_.front().last_time + *config.stream->max_age + 1;
}

Segments::Range Segments::Find(const stream::OffsetSpec& start) const {
  if (const auto* const named = std::get_if<stream::NamedOffset>(&start)) {
    Position at = end_;
    if (*named == stream::NamedOffset::kFirst) at = first();
    if (*named == stream::NamedOffset::kLast) at = last_chunk();
    return {.from = at.index, .to = at};
  }
  const auto* const offset = std::get_if<stream::Offset>(&start);
  for (size_t i = 0; i < list_.size(); ++i) {
    Position to = i + 1 < list_.size() ? list_[i + 1].first : end_;
    to.index = list_[i].gap.value_or(to.index);
    const bool is_here =
        offset != nullptr ? *offset < to.offset
                          : std::get<stream::Timestamp>(start) <= TimestampOf(list_[i].last_time);
    if (is_here) return {.from = list_[i].first.index, .to = to};
  }
  return {.from = end_.index, .to = end_};
}

bool IsAtOrAfter(const raft::Entry& entry, const RecordHead& record,
                 const stream::OffsetSpec& start) {
  const auto* const offset = std::get_if<stream::Offset>(&start);
  if (offset != nullptr) return *offset < record.offset + record.content.records;
  return std::get<stream::Timestamp>(start) <= TimestampOf(entry.time);
}

void Segments::AddTo(StreamStatus* status) const {
  status->first = first().offset;
  status->next = end_.offset;
  status->last_chunk = last_chunk().offset;
  status->bytes = bytes_;
  status->segments = list_.size();
  if (!has_chunks()) return;
  status->other_bytes = list_.back().gap ? 0 : bytes_after_last_chunk_;
  for (const Segment& segment : list_) status->other_bytes += segment.other_bytes;
  status->first_time = TimestampOf(list_.front().first_time);
  status->last_time = TimestampOf(list_.back().last_time);
}

void Segments::AddTo(Image* image) const {
  image->segments = list_;
  image->holes = holes_;
  image->debt_bytes = debt_bytes_;
  image->bytes_after_last_chunk = bytes_after_last_chunk_;
  image->last_chunk = last_chunk_;
  image->end = end_;
}

}  // namespace warren::broker::streams
