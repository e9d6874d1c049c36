#include "broker/streams/duplicates.h"

#include <string>

#include "base/coding.h"
#include "base/status_macros.h"

namespace warren::broker::streams {
namespace {

std::string NameOf(WriterId writer) {
  std::string name;
  base::PutFixed64(&name, writer.value());
  return name;
}

}  // namespace

void Duplicates::Upgrade(uint32_t version) {
  if (version < kThirdVersion) return;
  batches_.RaiseLimit(kWritersMaxOfThirdVersion);
  refused_batches_.RaiseLimit(kWritersMaxOfThirdVersion);
}

BatchNumber Duplicates::LastBatch(WriterId writer) const {
  return BatchNumber(batches_.Find(NameOf(writer)).value_or(0));
}

BatchNumber Duplicates::LastBatchWithRefusals(WriterId writer) const {
  return BatchNumber(refused_batches_.Find(NameOf(writer)).value_or(0));
}

queue::ProducerVerdict Duplicates::Admit(const queue::ProducerStamp& stamp, raft::LogTime now,
                                         const queue::ProducerLimits& limits) {
  const queue::Time time(now.value());
  producers_.ExpireDue(time, limits, /*max=*/2);
  const queue::ProducerVerdict verdict = producers_.Judge(stamp, time, limits);
  if (verdict == queue::ProducerVerdict()) producers_.Store(stamp, limits);
  return verdict;
}

std::vector<TrackedValue> Duplicates::Note(const Appended& batch) {
  batches_.Set(NameOf(batch.writer), batch.number.value());
  if (batch.has_refusals) refused_batches_.Set(NameOf(batch.writer), batch.number.value());
  return publishers_.SetAll(batch.publishers);
}

size_t Duplicates::MemoryBytes() const {
  return batches_.MemoryBytes() + refused_batches_.MemoryBytes() + publishers_.MemoryBytes() +
         producers_.MemoryBytes();
}

void Duplicates::AddTo(Image* image) const {
  image->batches = batches_.List();
  image->refused_batches = refused_batches_.List();
  image->publishers = publishers_.List();
  producers_.AppendTo(&image->producers);
}

absl::Status Duplicates::Restore(const Image& image) {
  Upgrade(image.version);
  batches_.SetAll(image.batches);
  refused_batches_.SetAll(image.refused_batches);
  publishers_ = RecentValues<kReferencesMax>(image.publishers);
  base::Reader reader(image.producers);
  WARREN_ASSIGN_OR_RETURN(producers_,
                          queue::ProducerTable::Read(reader, queue::Time(image.now.value())));
  return absl::OkStatus();
}

}  // namespace warren::broker::streams
