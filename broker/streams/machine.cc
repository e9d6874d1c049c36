#include "broker/streams/machine.h"

#include <algorithm>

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
  machine.groups_ = ConsumerGroups(*image);
  return machine;
}

base::Bytes Machine::TakeSnapshot() const {
  Image image = {.version = version_, .config = {config_}, .now = now_, .offsets = offsets_.List()};
  segments_.AddTo(&image);
  image.clock = chunk_times_.periods();
  duplicates_.AddTo(&image);
  groups_.AddTo(&image);
  return Encode(image);
}

uint64_t Machine::Digest() const { return base::Crc32c(TakeSnapshot().view()); }

bool Machine::Apply(const raft::Entry& entry, const Record& record, PlantedBug bug) {
  const EntryFacts facts = {entry.id.index, entry.time, entry.payload.size(),
                            record.head.content.data.size()};
  return Apply(facts, record, bug);
}

bool Machine::Apply(const EntryFacts& entry, const Record& record, PlantedBug bug) {
  if (const auto* const setting = std::get_if<ClockSetting>(&record.change)) {
    chunk_times_.Set(*setting, LastChunkTime());
  }
  now_ = std::max(now_, entry.time);
  if (const auto* const batch = std::get_if<Appended>(&record.change)) {
    duplicates_.Note(*batch);
    for (const auto& stamp : batch->stamps) duplicates_.Admit(stamp, now_, config_.producers);
    offsets_.SetAll(batch->offsets);
    if (batch->attendance) groups_.Attend(*batch, entry.index);
  } else if (const auto* const expelled = std::get_if<Expelled>(&record.change)) {
    groups_.Expel(*expelled, entry.index);
  } else if (const auto* const configure = std::get_if<queue::Configure>(&record.change)) {
    config_ = configure->config;
  } else if (std::holds_alternative<queue::Upgrade>(record.change)) {
    Upgrade();
  }
  segments_.Add(entry, record.head, config_);
  return segments_.Retain(now_, config_, bug);
}

// Returns a log time. If retention has deleted all chunks, returns the latest possible one.
stream::Timestamp Machine::LastChunkTime() const {
  StreamStatus status;
  segments_.AddTo(&status);
  if (segments_.has_chunks() || status.next == stream::Offset()) return status.last_time;
  return TimestampOf(now_ - std::min(now_.value(), config_.stream->max_age.value_or(0)));
}

void Machine::Upgrade() {
  version_ = kSecondVersion;
  segments_.Upgrade();
}

std::optional<uint64_t> Machine::FindTracked(const TrackedCall& call) const {
  return call.what == StreamHandle::Tracked::kOffset ? offsets_.Find(call.reference)
                                                     : duplicates_.LastId(call.reference);
}

StreamStatus Machine::GetStatus() const {
  StreamStatus status;
  segments_.AddTo(&status);
  if (segments_.has_chunks()) {
    status.first_time = chunk_times_.Shown(status.first_time);
    status.last_time = chunk_times_.Shown(status.last_time);
  }
  status.consumers = groups_.CountConsumers();
  return status;
}

StreamTracking Machine::GetTracking() const {
  return {duplicates_.ListPublishers(), offsets_.List(), groups_.ListMembers()};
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
         offsets_.MemoryBytes() + groups_.CountConsumers() * sizeof(GroupMember);
}

}  // namespace warren::broker::streams
