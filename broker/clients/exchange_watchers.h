// ExchangeWatchers: the channels of a shard that have used kLinkExchangeArgument.
#pragma once

#include <span>
#include <vector>

#include "cluster/catalog/change.h"

namespace warren::broker {

class ClientChannel;

// Tells these channels about deleted exchanges. The cost of a deletion does not depend on the
// number of other clients.
//
// Thread safety: its shard only.
class ExchangeWatchers {
 public:
  // The channel must be removed before it is destroyed.
  void Add(ClientChannel* channel) { channels_.push_back(channel); }
  void Remove(ClientChannel* channel) { std::erase(channels_, channel); }

  void OnChanges(std::span<const cluster::Change> changes) const;

 private:
  std::vector<ClientChannel*> channels_;
};

}  // namespace warren::broker
