#include "broker/streams/machine.h"

#include <algorithm>

#include "base/crc32c.h"
#include "base/status_macros.h"

namespace warren::broker::streams {

absl::StatusOr<Machine> Machine::Restore(const base::Bytes& snapshot) {
  const std::optional<Image> image = Decode<Image>(snapshot);
  if (!image) return absl::DataLossError("the snapshot of a stream is invalid");
  Machine machine(image->config.config);
  machine.now_ = image->now;
  machine.segments_ = Segments(*image);
  WARREN_RETURN_IF_ERROR(machine.duplicates_.Restore(*image));
  machine.offsets_.SetAll(image->offsets);
  machine.groups_ = ConsumerGroups(*image);
  return machine;
}

base::Bytes Machine::TakeSnapshot() const {
  Image image = {.config = {config_}, .now = now_, .offsets = offsets_.List()};
  segments_.AddTo(&image);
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
  }
  segments_.Add(entry, record.head, config_);
  return segments_.Retain(now_, config_, bug);
}

std::optional<uint64_t> Machine::FindTracked(const TrackedCall& call) const {
  return call.what == StreamHandle::Tracked::kOffset ? offsets_.Find(call.reference)
                                                     : duplicates_.LastId(call.reference);
}

StreamStatus Machine::GetStatus() const {
  StreamStatus status;
  segments_.AddTo(&status);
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
  counts.ready_bytes = counts.persistent_bytes = status.bytes;
  counts.consumers = status.consumers;
  return counts;
}

size_t Machine::MemoryBytes() const {
  return sizeof(*this) + segments_.MemoryBytes() + duplicates_.MemoryBytes() +
         offsets_.MemoryBytes() + groups_.CountConsumers() * sizeof(GroupMember);
}

}  // namespace warren::broker::streams
