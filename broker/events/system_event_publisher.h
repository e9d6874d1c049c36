// SystemEventPublisher: publishes the events, traces and log lines of a shard.
#pragma once

#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "base/clock.h"
#include "base/logging/logger.h"
#include "broker/events/connection_events.h"
#include "broker/events/event_exchange.h"
#include "broker/events/firehose.h"
#include "broker/events/system_exchanges.h"
#include "broker/events/system_publisher.h"
#include "broker/limits/alarms.h"
#include "broker/topology/topology.h"
#include "cluster/catalog/records/change.h"

namespace warren::broker {

// Thread safety: its shard only. Must outlive the shard and its connections.
class SystemEventPublisher {
 public:
  // `node` is the node's name in the messages.
  SystemEventPublisher(const SystemExchanges& exchanges, const std::string& node,
                       const base::Clock* clock);

  void Begin(SystemPublisher::Platform platform) { publisher_.Begin(std::move(platform)); }

  // Enables or disables events. Initially enabled.
  void PublishEvents(bool publishes) { events_.SetEnabled(publishes); }

  void PublishEvent(Event event) {
    if (events_.HasListeners()) events_.Publish(std::move(event));
  }

  Tracer* tracer() { return &firehose_; }
  ConnectionEvents* connections() { return &connections_; }

  // Call on the catalog's shard. `now` is the topology with these changes. Only the catalog's
  // leader publishes, so each event is published once; other nodes just remember the topology.
  void OnChanges(const std::shared_ptr<const Topology>& now,
                 std::span<const cluster::Change> changes, bool leads);
  void OnAlarms(const Alarms& before, const Alarms& now);
  // Publishes a log line, with its level as the routing key and its text as the body.
  void PublishLogLine(const base::LogRecord& line, std::string_view content_type);

 private:
  const std::string node_;
  const std::string log_vhost_;
  SystemPublisher publisher_;
  EventExchange events_;
  ConnectionEvents connections_;
  Firehose firehose_;
  std::shared_ptr<const Topology> seen_;  // The topology of the last OnChanges().
};

}  // namespace warren::broker
