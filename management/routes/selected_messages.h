// Identifies messages by their content, so that users can select them in a queue.
#pragma once

#include <string>
#include <string_view>

#include "amqp/properties.h"
#include "broker/local_client.h"
#include "management/context.h"

namespace warren::management {

// Returns the same text for equal messages, before and after their delivery.
std::string Fingerprint(std::string_view exchange, std::string_view routing_key,
                        amqp::Properties properties, std::string_view body);

// Prepares a message for a move to `queue`. As with a shovel, it comes from the default exchange.
void Readdress(const Context& context, const std::string& vhost, const std::string& queue,
               broker::LocalClient::Received* message);

}  // namespace warren::management
