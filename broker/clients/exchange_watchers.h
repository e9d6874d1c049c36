// ExchangeWatchers: the channels of a shard that have used kLinkExchangeArgument, and the
// publishers that depend on one queue.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"

#include "cluster/catalog/records/change.h"

namespace warren::broker {

class ChannelPublisher;
class ClientChannel;

// Removed bindings, by the name of the queue whose link may depend on them; see kBindingReportCode.
using RemovedBindings = absl::flat_hash_map<std::string, std::vector<const cluster::Binding*>>;

// Tells these channels about deleted exchanges and removed bindings. The cost does not depend on
// the number of other clients.
//
// Thread safety: its shard only.
class ExchangeWatchers {
 public:
  // The channel must be removed before it is destroyed.
  void Add(ClientChannel* channel) { channels_.push_back(channel); }
  void Remove(ClientChannel* channel) { std::erase(channels_, channel); }

  // Calls ChannelPublisher::OnQueueDeleted(), until Unwatch().
  using QueueWatch = std::multimap<cluster::GroupId, ChannelPublisher*>::iterator;
  QueueWatch Watch(cluster::GroupId queue, ChannelPublisher* publisher) {
    return publishers_.emplace(queue, publisher);
  }
  void Unwatch(QueueWatch watch) { publishers_.erase(watch); }

  void OnChanges(std::span<const cluster::Change> changes) const;

 private:
  std::vector<ClientChannel*> channels_;
  std::multimap<cluster::GroupId, ChannelPublisher*> publishers_;
};

}  // namespace warren::broker
