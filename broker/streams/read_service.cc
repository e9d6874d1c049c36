#include "broker/streams/read_service.h"

#include <algorithm>
#include <utility>

#include "base/planted_bug.h"
#include "formats/stream/filter.h"

namespace warren::broker::streams {
namespace {

// A consumer repeats its call more often than this, unless it has ended.
constexpr absl::Duration kWaitMax = absl::Minutes(2);
// Ended consumers leave their calls behind, and no quota counts these. So they keep only small
// filters. Beyond kWaitingBytesMax, all waiting calls must be repeated, at most once in
// kSweepInterval.
constexpr size_t kKeptFilterBytesMax = 512;
constexpr size_t kWaitingBytesMax = size_t{16} << 20;
constexpr absl::Duration kSweepInterval = absl::Milliseconds(500);
constexpr uint32_t kAnswerBytesMax = 1 << 20;
constexpr size_t kReadsPerAnswerMax = 64;
constexpr size_t kBytesPerComparedEntry = 4 << 10;  // Bounds what is read in vain.

size_t EntriesMax(const ReadCall& call) {
  if (call.filter_values.empty()) return UINT32_MAX;
  return std::max<size_t>(kFilterStepsMax / call.filter_values.size(), 1);
}

size_t FilterBytes(const ReadCall& call) {
  size_t bytes = 0;
  for (const std::string& value : call.filter_values) bytes += sizeof(std::string) + value.size();
  return bytes;
}

StreamChunk ChunkOf(const raft::Entry& entry, RecordHead record, const ChunkTimes& clock) {
  return {.header = {.entries = record.content.entries,
                     .records = record.content.records,
                     .timestamp = clock.Shown(TimestampOf(entry.time)),
                     .epoch = entry.id.term.value(),
                     .first_offset = record.offset,
                     .crc = record.content.crc},
          .data = std::move(record.content.data),
          .era = record.era};
}

}  // namespace

ReadService::~ReadService() {
  if (!readings_.empty() || !searches_.empty()) share_->Forget(this);
}

// ---- The share of the vhost ---------------------------------------------------------------------

// Just after a start, the shard does not know the vhost yet.
ReadShare& ReadService::share() {
  if (readings_.empty() && searches_.empty()) share_ = find_share_();
  return *share_;
}

uint64_t ReadService::ReadLog(raft::Index first, raft::Index last, size_t bytes_max,
                              size_t kept_bytes) {
  const auto start = [this, first, last, bytes_max](uint64_t tag) {
    group_->ReadRange(tag, first, last, bytes_max);
  };
  constexpr size_t kBlockBytes = 4 << 10;  // Each entry may have its own in the write-ahead log.
  const size_t log_bytes = std::max(largest_entry_, kBlockBytes * (last - first + 1));
  return share().Add({this, log_bytes, kept_bytes, start});
}

// The sender then asks the next replica, which may be on its own node.
bool ReadService::MaySend(const Asker& asker, size_t bytes) {
  if (asker.node == group_->self() || share().MaySend(asker.node, bytes)) return true;
  asker.Refuse(group_, absl::StatusCode::kResourceExhausted, "the connection is congested");
  return false;
}

// ---- Reading ------------------------------------------------------------------------------------

void ReadService::Read(const Asker& asker, ReadCall call) {
  if (!group_->IsComplete()) {
    return asker.Refuse(group_, absl::StatusCode::kUnavailable, "this replica is being repaired",
                        group_->leader());
  }
  if (!group_->leads() && group_->Avoids(group_->self())) {
    return asker.Refuse(group_, absl::StatusCode::kUnavailable, "the disk of this replica hangs",
                        group_->leader());
  }
  call.bytes_max = static_cast<uint32_t>(std::min<size_t>(
      {call.bytes_max, kAnswerBytesMax, EntriesMax(call) * kBytesPerComparedEntry}));
  if (!HasChunksFrom(call.from)) return Wait(asker, std::move(call));
  if (!share().has_room_for_reads())
    return asker.Refuse(group_, absl::StatusCode::kResourceExhausted, "too many reads wait");
  if (!MaySend(asker, 0)) return;
  call.from = segments_.FirstKeptFrom(call.from);
  const raft::Index from = call.from;
  ReadFrom(from, {asker, std::move(call)});
}

void ReadService::ReadFrom(raft::Index index, Reading reading) {
  const uint64_t tag =
      ReadLog(index, segments_.LastKeptFrom(index), reading.call.bytes_max - reading.bytes,
              FilterBytes(reading.call) + reading.bytes);
  readings_.emplace(tag, std::move(reading));
}

// A read of the log ends at a hole. A stream with many holes must not cost a round trip for each.
void ReadService::Continue(Reading reading, const std::vector<raft::Entry>& entries) {
  const raft::Index next = entries.back().id.index + 1;
  const bool is_at_hole = HasChunksFrom(next) && !segments_.Keeps(next);
  if (!is_at_hole && reading.entries.empty()) return Answer(reading, entries);
  for (const raft::Entry& entry : entries) {
    reading.bytes += entry.payload.size();
    reading.entries.push_back(entry);
  }
  const bool has_room =
      reading.bytes < reading.call.bytes_max && ++reading.reads < kReadsPerAnswerMax;
  if (!is_at_hole || !has_room) return Answer(reading, reading.entries);
  ReadFrom(segments_.FirstKeptFrom(next), std::move(reading));
}

void ReadService::Wait(const Asker& asker, ReadCall call) {
  const base::MonotonicTime now = clock_.Now();
  SweepWaiting(now);
  const size_t filter_bytes = FilterBytes(call);
  const bool lacks_filter = filter_bytes > kKeptFilterBytesMax;
  if (lacks_filter) call.filter_values = std::vector<std::string>();
  const size_t bytes = sizeof(Waiting) + (lacks_filter ? 0 : filter_bytes);
  Waiting& waiting = waiting_[asker];
  waiting_bytes_ += bytes - waiting.bytes;
  waiting = {.call = std::move(call), .since = now, .bytes = bytes, .lacks_filter = lacks_filter};
}

void ReadService::SweepWaiting(base::MonotonicTime now) {
  const bool is_full = waiting_bytes_ > kWaitingBytesMax;
  if (now - swept_at_ < (is_full ? kSweepInterval : kWaitMax)) return;
  swept_at_ = now;
  RefuseWaitingSince(is_full ? now : now - kWaitMax);
}

void ReadService::RefuseWaitingSince(base::MonotonicTime latest) {
  std::erase_if(waiting_, [&](const auto& each) {
    if (each.second.since > latest) return false;
    each.first.Refuse(group_, absl::StatusCode::kResourceExhausted, "the call must be repeated");
    waiting_bytes_ -= each.second.bytes;
    return true;
  });
}

void ReadService::OnApplied(const raft::Entry& entry) {
  largest_entry_ = std::max(largest_entry_, entry.payload.size());
  if (!waiting_.empty()) fresh_.push_back(entry);
}

// A call waits only if there was no chunk for it, so all its chunks are fresh.
void ReadService::Flush(uint64_t consumers) {
  const bool has_all = std::exchange(has_all_fresh_, true);
  if (fresh_.empty() && has_all) return;
  const std::vector<raft::Entry> fresh = std::exchange(fresh_, {});
  for (auto at = waiting_.begin(); at != waiting_.end();) {
    if (!HasChunksFrom(at->second.call.from)) {
      ++at;
      continue;
    }
    Reading reading = {.asker = at->first, .call = std::move(at->second.call)};
    const bool lacks_filter = at->second.lacks_filter;
    waiting_bytes_ -= at->second.bytes;
    at = waiting_.erase(at);
    if (lacks_filter) {
      Answer(reading, {});
      continue;
    }
    auto first = std::ranges::partition_point(
        fresh, [&](const raft::Entry& entry) { return entry.id.index < reading.call.from; });
    if (base::IsPlanted<PlantedBug::kStreamChunkSkipped>(bug_) && fresh.end() - first > 1) ++first;
    if (has_all && first != fresh.end()) {
      Answer(reading, {first, fresh.end()});
    } else {
      Read(reading.asker, std::move(reading.call));
    }
  }
  // The end of a consumer is an entry, so this also frees the calls of an idle stream.
  constexpr size_t kSpareCalls = 16;
  if (waiting_.size() > 2 * consumers + kSpareCalls) RefuseWaitingSince(clock_.Now());
}

void ReadService::Answer(const Reading& reading, std::span<const raft::Entry> entries) {
  const ReadCall& call = reading.call;
  stream::FilterMatcher matcher(call.matches_unfiltered ? stream::FilterMatcher::Unfiltered::kMatch
                                                        : stream::FilterMatcher::Unfiltered::kSkip);
  for (const std::string& value : call.filter_values) matcher.Add(value);
  ReadResult result = {.next = call.from, .last_chunk = segments_.last_chunk().offset};
  entries = entries.first(std::min(entries.size(), EntriesMax(call)));
  result.chunks.reserve(entries.size());
  size_t bytes = 0;
  size_t sent_bytes = 0;
  for (const raft::Entry& entry : entries) {
    bytes += entry.payload.size();
    if (bytes > call.bytes_max && &entry != entries.data()) break;
    result.next = entry.id.index + 1;
    std::optional<RecordHead> record = HeadOf(entry);
    if (!record || record->content.records == 0) continue;
    if (!call.filter_values.empty() && !matcher.MayMatch(record->content.filter.view())) continue;
    result.chunks.push_back(ChunkOf(entry, *std::move(record), chunk_times_));
    sent_bytes += entry.payload.size();
  }
  if (!MaySend(reading.asker, sent_bytes)) return;
  reading.asker.Answer(group_, EncodeChunks(std::move(result)), group_->leader());
}

void ReadService::OnRead(uint64_t tag, const absl::StatusOr<std::vector<raft::Entry>>& entries) {
  if (!readings_.contains(tag) && !searches_.contains(tag)) return;
  if (entries.ok()) largest_entry_ = std::max(largest_entry_, entries->back().payload.size());
  share_->OnDone(tag);
  if (auto search = searches_.extract(tag)) return OnProbed(search.mapped(), entries);
  auto reading = readings_.extract(tag);
  if (entries.ok()) return Continue(std::move(reading.mapped()), *entries);
  OnUnreadable(std::move(reading.mapped()), entries.status());
}

void ReadService::OnUnreadable(Reading reading, const absl::Status& why) {
  if (!reading.entries.empty()) return Answer(reading, reading.entries);
  const bool was_deleted = !segments_.Keeps(reading.call.from);
  if (was_deleted) return Read(reading.asker, std::move(reading.call));
  reading.asker.Refuse(group_, absl::StatusCode::kUnavailable, std::string(why.message()));
}

// ---- Searching ----------------------------------------------------------------------------------

void ReadService::Locate(const Asker& asker, const stream::OffsetSpec& start) {
  // The sender would repeat other refusals, although its client may have gone.
  if (!share().has_room_for_searches())
    return asker.Refuse(group_, absl::StatusCode::kFailedPrecondition, "too many reads wait");
  const auto* const offset = std::get_if<stream::Offset>(&start);
  Bisect(
      {.asker = asker,
       .start = start,
       .wanted = offset == nullptr ? stream::Offset() : std::min(*offset, segments_.end().offset),
       .range = segments_.Find(start)});
}

void ReadService::Bisect(Search search) {
  const Segments::Range& range = search.range;
  if (range.from >= range.to.index) {
    const LocateResult result = {range.to, std::max(range.to.offset, search.wanted)};
    return search.asker.Answer(group_, AnswerOf(result), group_->leader());
  }
  search.probe = search.middle = range.from + (range.to.index - range.from) / 2;
  Probe(search);
}

void ReadService::Probe(Search search) {
  search.probe = segments_.SkipHole(search.probe);
  if (search.probe >= search.range.to.index) {
    search.range.to.index = search.middle;
    return Bisect(search);
  }
  const uint64_t tag = ReadLog(search.probe, search.probe, /*bytes_max=*/1, /*kept_bytes=*/0);
  searches_.emplace(tag, search);
}

void ReadService::OnProbed(Search search, const absl::StatusOr<std::vector<raft::Entry>>& entries) {
  if (!segments_.Keeps(search.probe)) return Locate(search.asker, search.start);
  if (!entries.ok()) {
    return search.asker.Refuse(group_, absl::StatusCode::kUnavailable,
                               std::string(entries.status().message()));
  }
  const std::optional<RecordHead> record = HeadOf(entries->front());
  if (!record) {
    search.probe = search.probe + 1;
    return Probe(search);
  }
  if (IsAtOrAfter(entries->front(), *record, search.start)) {
    search.range.to = {.index = search.middle, .offset = record->offset};
  } else {
    search.range.from = search.probe + 1;
  }
  Bisect(search);
}

}  // namespace warren::broker::streams
