// Firehose: copies of all messages in traced vhosts.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "amqp/table.h"
#include "broker/events/system_exchanges.h"
#include "broker/events/system_publisher.h"
#include "broker/ports/tracer.h"

namespace warren::broker {

// Publishes to the topic exchange "amq.rabbitmq.trace" of the traced vhost, with the routing keys
// "publish.<exchange>" and "deliver.<queue>". The copy has the original body; its headers contain
// the original properties, the client and the queues.
//
// Copies are not traced again, neither when they are delivered nor after they were dead-lettered.
// Thread safety: its shard only.
class Firehose final : public Tracer {
 public:
  // `node` is the node's name in the headers. `publisher` must outlive it.
  Firehose(SystemPublisher* publisher, std::string node)
      : publisher_(publisher), node_(std::move(node)) {}

  void OnPublished(const TracedMessage& message, const base::BytesChain& body,
                   std::span<const QueuePointer* const> routed) override;
  void OnDelivered(const TracedMessage& message, const base::Bytes& body, std::string_view queue,
                   bool redelivered) override;

 private:
  amqp::Table Describe(const TracedMessage& message) const;
  void Publish(const TracedMessage& message, std::string routing_key, amqp::Table headers,
               base::BytesChain body);

  SystemPublisher* const publisher_;
  const std::string node_;
};

}  // namespace warren::broker
