#include "broker/limits/resource_reader.h"

#include <utility>

#include "absl/time/time.h"

#include "broker/limits/memory_in_use.h"

namespace warren::broker {

ResourceReader::ResourceReader(ReadFn read) {
  shared_->read = std::move(read);
  shared_->last = shared_->read();
}

absl::StatusOr<Resources> ResourceReader::Read() {
  constexpr absl::Duration kWaitMax = absl::Milliseconds(100);
  const auto measure = [shared = shared_] {
    absl::StatusOr<Resources> now = shared->read();
    const std::lock_guard lock(shared->mutex);
    shared->last = std::move(now);
  };
  if (worker_.pending() == 0) worker_.Run(measure, kWaitMax);
  const bool is_late = worker_.pending() > 0;
  const std::lock_guard lock(shared_->mutex);
  if (is_late && shared_->last.ok()) shared_->last->memory_used = ReadResidentBytes();
  return shared_->last;
}

}  // namespace warren::broker
