// Identifies messages by their content, so that users can select them in a queue.
#pragma once

#include <string>
#include <string_view>

#include "amqp/properties.h"

namespace warren::management {

// Returns the same text for equal messages, before and after their delivery.
std::string Fingerprint(std::string_view exchange, std::string_view routing_key,
                        amqp::Properties properties, std::string_view body);

}  // namespace warren::management
