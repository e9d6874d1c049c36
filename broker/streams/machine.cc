#include "broker/streams/machine.h"

#include <algorithm>
#include <utility>

#include "base/crc32c.h"
#include "base/status_macros.h"

namespace warren::broker::streams {

absl::StatusOr<Machine> Machine::Restore(const base::Bytes& snapshot) {
  const std::optional<Image> image = Decode<Image>(snapshot);
  if (!image) return absl::DataLossError("the snapshot of a stream is invalid");
  Machine machine(image->config.config);
  machine.version_ = image->version;
  machine.now_ = image->now;
  machine.segments_ = Segments(*image);
  if (!std::ranges::is_sorted(image->clock, {}, &ClockPeriod::after)) {
    return absl::DataLossError("the clock in the snapshot of a stream is invalid");
  }
  machine.chunk_times_ = ChunkTimes(image->clock);
  WARREN_RETURN_IF_ERROR(machine.duplicates_.Restore(*image));
  machine.offsets_.SetAll(image->offsets);
  for (const LinkPosition& each : image->positions) machine.links_.Set(each);
  machine.groups_ = ConsumerGroups(*image);
  machine.lost_ = image->lost;
  machine.forgotten_offsets_ = image->forgotten_offsets;
  machine.forgotten_publishers_ = image->forgotten_publishers;
  return machine;
}

base::Bytes Machine::TakeSnapshot() const {
  Image image = {.version = version_,
                 .config = {config_},
                 .now = now_,
                 .offsets = offsets_.List(),
                 .positions = links_.List(),
                 .forgotten_offsets = forgotten_offsets_,
                 .forgotten_publishers = forgotten_publishers_,
                 .lost = lost_};
  segments_.AddTo(&image);
  image.clock = chunk_times_.periods();
  duplicates_.AddTo(&image);
  groups_.AddTo(&image);
  return Encode(image);
}

uint64_t Machine::Digest() const { return base::Crc32c(TakeSnapshot().view()); }

Machine::Outcome Machine::Apply(const raft::Entry& entry, const Record& record, PlantedBug bug) {
  const EntryFacts facts = {entry.id.index, entry.time, entry.payload.size(),
                            record.head.content.data.size()};
  return Apply(facts, record, bug);
}

Machine::Outcome Machine::Apply(const EntryFacts& entry, const Record& record, PlantedBug bug) {
  if (const auto* const setting = std::get_if<ClockSetting>(&record.change)) {
    chunk_times_.Set(*setting, LastChunkTime());
  }
  now_ = std::max(now_, entry.time);
  Outcome outcome;
  if (const auto* const batch = std::get_if<Appended>(&record.change)) {
    outcome = ApplyBatch(*batch, entry.index);
  } else if (const auto* const expelled = std::get_if<Expelled>(&record.change)) {
    groups_.Expel(*expelled, entry.index);
  } else if (const auto* const configure = std::get_if<queue::Configure>(&record.change)) {
    config_ = configure->config;
  } else if (const auto* const upgrade = std::get_if<queue::Upgrade>(&record.change)) {
    Upgrade(upgrade->version);
  } else if (const auto* const lost = std::get_if<Lost>(&record.change)) {
    const stream::Offset first = std::max(lost->first, segments_.first().offset);
    if (first < lost->end) lost_.InsertRange(first.value(), lost->end.value() - 1);
  } else if (const auto* const found = std::get_if<Found>(&record.change)) {
    if (found->first < found->end) lost_.EraseRange(found->first.value(), found->end.value() - 1);
  }
  segments_.Add(entry, record.head, config_);
  outcome.has_deleted = segments_.Retain(now_, config_, bug);
  if (config_.stream->has_floor) {
    const uint64_t floor = offsets_.Find(queue::StreamConfig::kFloorReference).value_or(0);
    outcome.has_deleted |= segments_.DeleteBefore(stream::Offset(floor));
  }
  if (outcome.has_deleted && segments_.first().offset > stream::Offset()) {
    lost_.EraseRange(0, segments_.first().offset.value() - 1);
  }
  return outcome;
}

Machine::Outcome Machine::ApplyBatch(const Appended& batch, raft::Index index) {
  Outcome outcome = {.forgotten_publishers = duplicates_.Note(batch)};
  for (const auto& stamp : batch.stamps) duplicates_.Admit(stamp, now_, config_.producers);
  const auto store = [&](const std::string& reference, uint64_t offset, LinkOwner owner) {
    std::optional<TrackedValue> forgotten = IsInLinks(reference)
                                                ? links_.Set({reference, offset, owner})
                                                : offsets_.Set(reference, offset);
    if (forgotten) outcome.forgotten_offsets.push_back(*std::move(forgotten));
  };
  for (const TrackedValue& each : batch.offsets) store(each.reference, each.value, LinkOwner());
  for (const LinkPosition& each : batch.positions) store(each.reference, each.offset, each.owner);
  if (batch.attendance) groups_.Attend(batch, index);
  if (version_ >= kSecondVersion) {
    forgotten_offsets_ += outcome.forgotten_offsets.size();
    forgotten_publishers_ += outcome.forgotten_publishers.size();
  }
  return outcome;
}

// Returns a log time. If retention has deleted all chunks, returns the latest possible one.
stream::Timestamp Machine::LastChunkTime() const {
  StreamStatus status;
  segments_.AddTo(&status);
  if (segments_.has_chunks() || status.next == stream::Offset()) return status.last_time;
  return TimestampOf(now_ - std::min(now_.value(), config_.stream->max_age.value_or(0)));
}

void Machine::Upgrade(uint32_t version) {
  version_ = std::max(version_, version);
  duplicates_.Upgrade(version_);
  segments_.Upgrade();
  for (const TrackedValue& each : offsets_.List()) {
    if (!IsInLinks(each.reference)) continue;
    links_.Set({each.reference, each.value, LinkOwner()});
    offsets_.Erase(each.reference);
  }
}

std::optional<uint64_t> Machine::FindTracked(const TrackedCall& call) const {
  if (call.what != StreamHandle::Tracked::kOffset) return duplicates_.LastId(call.reference);
  return IsInLinks(call.reference) ? links_.Find(call.reference) : offsets_.Find(call.reference);
}

StreamStatus Machine::GetStatus() const {
  StreamStatus status;
  segments_.AddTo(&status);
  if (segments_.has_chunks()) {
    status.first_time = chunk_times_.Shown(status.first_time);
    status.last_time = chunk_times_.Shown(status.last_time);
  }
  status.consumers = groups_.CountConsumers();
  status.lost = lost_.size();
  status.first_lost = stream::Offset(lost_.First().value_or(0));
  status.last_lost = stream::Offset(lost_.Last().value_or(0));
  status.forgotten_offsets = forgotten_offsets_;
  status.forgotten_publishers = forgotten_publishers_;
  return status;
}

StreamTracking Machine::GetTracking() const {
  StreamTracking tracking = {duplicates_.ListPublishers(), offsets_.List(), groups_.ListMembers()};
  for (LinkPosition& each : links_.List()) {
    tracking.offsets.push_back({std::move(each.reference), each.offset});
  }
  return tracking;
}

queue::Counts Machine::GetCounts() const {
  const StreamStatus status = GetStatus();
  queue::Counts counts;
  counts.ready = counts.persistent = status.messages();
  counts.ready_bytes = counts.persistent_bytes = status.bytes + status.other_bytes;
  counts.consumers = status.consumers;
  return counts;
}

size_t Machine::MemoryBytes() const {
  return sizeof(*this) + segments_.MemoryBytes() + duplicates_.MemoryBytes() +
         offsets_.MemoryBytes() + links_.MemoryBytes() +
         groups_.CountConsumers() * sizeof(GroupMember);
}

}  // namespace warren::broker::streams
