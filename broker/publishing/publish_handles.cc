#include "broker/publishing/publish_handles.h"

#include <algorithm>

namespace warren::broker {

PublishHandles::Entry& PublishHandles::Open(QueueHandles* all, QueuePublisher* publisher,
                                            const std::shared_ptr<const cluster::Queue>& queue) {
  if (last_ != nullptr && last_->handle->queue()->group == queue->group) return *last_;
  if (handles_.size() >= sweep_at_) CloseUnused(publisher);
  std::unique_ptr<Entry>& entry = handles_[queue->group];
  if (entry == nullptr) entry = std::make_unique<Entry>(Entry{.handle = all->Open(queue)});
  last_ = entry.get();
  return *entry;
}

void PublishHandles::Resolved(const QueueHandle& handle, uint64_t outcomes) {
  Entry* entry = last_;
  if (entry == nullptr || entry->handle.get() != &handle) {
    const auto found = handles_.find(handle.queue()->group);
    if (found == handles_.end()) return;
    entry = found->second.get();
  }
  entry->unresolved -= std::min(entry->unresolved, outcomes);
}

void PublishHandles::CloseUnused(QueuePublisher* publisher) {
  last_ = nullptr;
  absl::erase_if(handles_, [publisher](const auto& each) {
    if (each.second->unresolved > 0) return false;
    each.second->handle->Forget(publisher);
    return true;
  });
  sweep_at_ = std::max(kFewMax, handles_.size() * 2);
}

void PublishHandles::ForgetAll(QueuePublisher* publisher) {
  last_ = nullptr;
  for (const auto& [group, entry] : handles_) entry->handle->Forget(publisher);
  handles_.clear();
}

}  // namespace warren::broker
