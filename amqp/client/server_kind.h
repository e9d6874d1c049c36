// Recognises servers that need special treatment.
#pragma once

#include <string_view>

#include "amqp/table.h"

namespace warren::amqp::client {

// A quorum queue without a delivery limit puts the messages that a consumer returns at its end.
// Only the end of a channel returns them in order. These versions also count both kinds of return.
inline bool IsRabbitMqBefore43(const Table& server_properties) {
  const auto begins = [&](std::string_view name, std::string_view prefix) {
    const Value* const value = server_properties.Find(name);
    return value != nullptr && value->AsString() && value->AsString()->starts_with(prefix);
  };
  return begins("platform", "Erlang") && (begins("version", "3.") || begins("version", "4.0.") ||
                                          begins("version", "4.1.") || begins("version", "4.2."));
}

}  // namespace warren::amqp::client
