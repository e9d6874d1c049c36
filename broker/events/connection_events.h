// ConnectionEvents: events about connections, channels and consumers.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "absl/time/time.h"

#include "amqp/table.h"
#include "broker/consuming/consumer.h"
#include "broker/events/event_exchange.h"
#include "broker/ports/client.h"

namespace warren::broker {

// Publishes to the event exchange if it has bindings. Events identify connections and channels by a
// `pid`, as in RabbitMQ: a text that is unique until the node restarts.
//
// Thread safety: its shard only.
class ConnectionEvents {
 public:
  // `node` is the node's name in the events. `exchange` must outlive it.
  ConnectionEvents(EventExchange* exchange, std::string node)
      : exchange_(exchange), node_(std::move(node)) {}

  void OnLogin(const Client& client, std::string_view mechanism);
  // `user` is the name that the client has sent; may be empty.
  void OnLoginRefused(const Client& client, std::string_view user, std::string_view why);
  void OnOpened(const Client& client, absl::Time now);
  void OnClosed(const Client& client);
  void OnChannelOpened(const Client& client, uint16_t channel) {
    PublishChannelEvent("channel.created", client, channel);
  }
  void OnChannelClosed(const Client& client, uint16_t channel) {
    PublishChannelEvent("channel.closed", client, channel);
  }
  void OnConsumerStarted(const Client& client, uint16_t channel, const Consumer& consumer);
  void OnConsumerGone(const Client& client, uint16_t channel, const Consumer& consumer);

 private:
  std::string Pid(const Client& client) const;
  std::string Pid(const Client& client, uint16_t channel) const;
  static amqp::Table Ends(const Client& client);
  void Publish(std::string name, amqp::Table properties, const Client& client);
  void PublishChannelEvent(std::string_view name, const Client& client, uint16_t channel);

  EventExchange* const exchange_;
  const std::string node_;
};

}  // namespace warren::broker
