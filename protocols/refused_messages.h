// Counts the messages that a protocol refuses before a broker::Publisher gets them.
#pragma once

#include <cstdint>
#include <string_view>

#include "broker/clients/client_context.h"

namespace warren::broker {

inline void RecordRefused(const ClientContext& client, uint64_t messages, std::string_view why) {
  if (messages == 0 || client.vhost().empty()) return;
  if (LossSink* const losses = client.platform().losses) {
    losses->Record({.vhost = client.vhost(), .reason = LossReason::kRefused, .detail = why},
                   {.client = &client, .messages = messages});
  }
}

}  // namespace warren::broker
