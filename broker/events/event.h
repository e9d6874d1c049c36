// Event: an event for the event exchange.
#pragma once

#include <string>

#include "amqp/table.h"

namespace warren::broker {

// The header that names the cause of an event. Without one, the broker itself is named.
inline constexpr char kActingUserHeader[] = "user_who_performed_action";

struct Event {
  std::string name;        // Used as the routing key, for example "queue.created".
  amqp::Table properties;  // Integers have 64 bits, as in RabbitMQ.
};

}  // namespace warren::broker
