// ClientServices: the objects that only the clients of one shard share.
#pragma once

#include <string>

#include "broker/access/access_cache.h"
#include "broker/clients/converters.h"
#include "broker/clients/exchange_watchers.h"
#include "broker/clients/unfinished_bodies.h"
#include "broker/mqtt/relay.h"
#include "broker/ports/latencies.h"
#include "broker/ports/platform.h"
#include "broker/shard/shared_state.h"

namespace warren::broker {

// Thread safety: its shard only. Must outlive the clients.
class ClientServices {
 public:
  explicit ClientServices(SharedState* shared)
      : shared_(shared), unfinished_(&shared->unfinished_bytes), config_(shared->config->clients) {}

  void Provide(ClientPlatform* platform);
  // Operators may rename the cluster or complete an upgrade. Existing connections are not told.
  void UpdateServerProperties(const Topology& topology);

  ClientConfig& config() { return config_; }
  const Latencies& latencies() const { return latencies_; }
  ExchangeWatchers& exchange_watchers() { return exchange_watchers_; }

 private:
  SharedState* const shared_;
  ShardAccess access_;
  UnfinishedBodies unfinished_;
  ExchangeWatchers exchange_watchers_;
  Converters converters_;
  mqtt::Relays relays_;
  Latencies latencies_;
  ClientConfig config_;
  std::string cluster_name_;  // In config_.server_properties, like the next one.
  uint32_t announced_protocol_ = 0;
};

}  // namespace warren::broker
