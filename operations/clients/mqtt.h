// The sessions and retained messages of MQTT. Any node answers for the whole cluster.
#pragma once

#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"

#include "operations/context/context.h"

namespace warren::operations {

// Both visit the rows in the order of their names, until `visit` returns false.
absl::Status ListMqttSessions(const Context& context, const std::string& vhost,
                              absl::FunctionRef<bool(const api::MqttSession&)> visit);
absl::Status ListRetainedMessages(const Context& context, const std::string& vhost,
                                  const std::string& filter,
                                  absl::FunctionRef<bool(const api::RetainedMessage&)> visit);

// Disconnects the client, publishes its will, and deletes the session's queues with their messages.
absl::Status DeleteMqttSession(const Context& context, const std::string& vhost,
                               const std::string& client_id);
absl::Status DeleteRetainedMessage(const Context& context, const std::string& vhost,
                                   const std::string& topic);

}  // namespace warren::operations
