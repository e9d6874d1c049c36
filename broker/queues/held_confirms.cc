#include "broker/queues/held_confirms.h"

#include <algorithm>

namespace warren::broker {
namespace {

constexpr uint64_t kNoMarkYet = UINT64_MAX;

}  // namespace

uint64_t HeldConfirms::MarkFor(const QueueHandle& handle) const {
  const bool may_be_own = handle.queue()->group >= cluster::kFirstProvisionalGroup;
  return may_be_own && has_own_definitions_() ? kNoMarkYet : next_mark_;
}

uint64_t HeldConfirms::InterruptionsOf(const QueueHandle& handle) const {
  const std::vector<cluster::NodeId>& members = handle.queue()->members;
  return members.size() == 1 ? interruptions_of_(members.front()) : 0;
}

void HeldConfirms::Hold(QueueHandle& handle, const PublishRuns::Told& told) {
  held_.push_back({.handle = &handle,
                   .told = told,
                   .mark = MarkFor(handle),
                   .interruptions = InterruptionsOf(handle)});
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

void HeldConfirms::RefuseIf(absl::FunctionRef<bool(cluster::GroupId queue)> has_lost) {
  for (size_t i = 0, end = held_.size(); i < end; ++i) {
    const Held held = held_[i];
    if (held.handle == nullptr || !has_lost(held.handle->queue()->group)) continue;
    Drop(held_[i]);
    held.told.publisher->OnOutcome(*held.handle, held.told.first, held.told.last,
                                   replication::PublishOutcome::Kind::kUnknown,
                                   queue::Refusal::kNone);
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
    if (held.mark == kNoMarkYet) held_[i].mark = MarkFor(*held.handle);
    const bool is_safe =
        held.mark != kNoMarkYet && held.mark <= safe_mark(held.handle->queue()->group);
    if (!is_safe && MustWait(*held.handle, held.told)) continue;
    Drop(held_[i]);
    using Kind = replication::PublishOutcome::Kind;
    const bool may_be_lost = InterruptionsOf(*held.handle) > held.interruptions;
    held.told.publisher->OnOutcome(*held.handle, held.told.first, held.told.last,
                                   may_be_lost ? Kind::kUnknown : Kind::kConfirmed,
                                   queue::Refusal::kNone);
  }
  std::erase_if(held_, [](const Held& held) { return held.handle == nullptr; });
}

}  // namespace warren::broker
