#include "broker/events/event_exchange.h"

#include <cstdint>

#include "amqp/properties.h"

namespace warren::broker {

void EventExchange::Publish(Event event) {
  const int64_t now = absl::ToUnixMillis(platform_.clock->WallNow());
  amqp::Properties properties;
  properties.delivery_mode = amqp::kPersistent;
  properties.timestamp = static_cast<uint64_t>(now) / 1000;
  properties.headers = std::move(event.properties);
  if (properties.headers->Find(kActingUserHeader) == nullptr) {
    properties.headers->Set(kActingUserHeader, "rmq-internal");  // As in RabbitMQ.
  }
  properties.headers->Set("timestamp_in_ms", now);
  platform_.publisher->Publish({.vhost = platform_.vhost,
                                .exchange = std::string(kEventExchange),
                                .routing_key = std::move(event.name),
                                .properties = properties.Encode(),
                                .body = {}});
}

}  // namespace warren::broker
