#include "broker/dead_letters/vhost_publishers.h"

#include <algorithm>
#include <string_view>
#include <utility>

namespace warren::broker {

void VhostPublishers::Begin(DeadLetterPublisher::Platform platform) {
  platform_ = std::move(platform);
  platform_->delayed_bytes_of_shard = [this] {
    size_t bytes = 0;
    for (const auto& [vhost, publisher] : publishers_) bytes += publisher->delayed_bytes();
    return bytes;
  };
}

DeadLetterPublisher& VhostPublishers::Of(replication::GroupId group) {
  const std::shared_ptr<const cluster::Queue> queue = platform_->find_queue(group);
  const std::string_view vhost = queue == nullptr ? std::string_view() : queue->vhost;
  auto found = publishers_.find(vhost);
  if (found == publishers_.end()) found = publishers_.emplace(vhost, TakeUnused()).first;
  return *found->second;
}

// Queues and callbacks may still refer to the publisher of a deleted vhost, so it is used again.
std::unique_ptr<DeadLetterPublisher> VhostPublishers::TakeUnused() {
  const std::shared_ptr<const Topology> topology = platform_->topology();
  const auto unused = std::ranges::find_if(publishers_, [&topology](const auto& each) {
    return !each.first.empty() && topology->FindVhost(each.first) == nullptr;
  });
  if (unused != publishers_.end()) return std::move(publishers_.extract(unused).mapped());
  auto publisher = std::make_unique<DeadLetterPublisher>();
  publisher->Begin(*platform_);
  return publisher;
}

bool VhostPublishers::IsBusy() const {
  return std::ranges::any_of(publishers_, [](const auto& each) { return each.second->IsBusy(); });
}

// Another vhost may have taken its publisher over already.
void VhostPublishers::OnVhostDeleted(const std::string& vhost) {
  for (const auto& [name, publisher] : publishers_) publisher->OnVhostDeleted(vhost);
}

void VhostPublishers::OnRestoreProgress() {
  for (const auto& [vhost, publisher] : publishers_) publisher->OnRestoreProgress();
}

}  // namespace warren::broker
