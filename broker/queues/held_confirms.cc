#include "broker/queues/held_confirms.h"

#include <algorithm>

namespace warren::broker {

void HeldConfirms::Hold(QueueHandle& handle, const PublishRuns::Told& told) {
  held_.push_back({.handle = &handle, .told = told, .mark = next_mark_});
  ++counts_[&handle];
}

void HeldConfirms::Drop(Held& held) {
  const auto count = counts_.find(std::exchange(held.handle, nullptr));
  if (--count->second == 0) counts_.erase(count);
}

void HeldConfirms::Forget(const QueueHandle& handle, const QueuePublisher* publisher) {
  if (!HasAnyOf(handle)) return;
  for (Held& held : held_) {
    if (held.handle == &handle && held.told.publisher == publisher) Drop(held);
  }
}

void HeldConfirms::Release(uint64_t mark, std::span<const cluster::GroupId> incomplete) {
  ReleaseEach([&](cluster::GroupId queue) {
    return std::ranges::binary_search(incomplete, queue) ? uint64_t{0} : mark;
  });
}

void HeldConfirms::ReleaseEach(absl::FunctionRef<uint64_t(cluster::GroupId queue)> safe_mark) {
  for (size_t i = 0, end = held_.size(); i < end; ++i) {
    const Held held = held_[i];
    if (held.handle == nullptr) continue;
    const bool is_safe = held.mark <= safe_mark(held.handle->queue()->group);
    if (!is_safe && MustWait(*held.handle)) continue;
    Drop(held_[i]);
    held.told.publisher->OnOutcome(*held.handle, held.told.first, held.told.last,
                                   replication::PublishOutcome::Kind::kConfirmed,
                                   queue::Refusal::kNone);
  }
  std::erase_if(held_, [](const Held& held) { return held.handle == nullptr; });
}

}  // namespace warren::broker
