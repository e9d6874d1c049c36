// Lets a connection of amqp/client/ speak AMQP 1.0.
#pragma once

#include "absl/status/status.h"

#include "amqp/client/options.h"
#include "amqp/uri.h"
#include "links/amqp10/translated_channel.h"

namespace warren::links {

// Changes `options`, which must come from `uri`. The URI has RabbitMQ's parameters: sasl, hostname,
// container_id, idle_time_out and max_frame_size. Without a user, the login is anonymous. A vhost
// in the path stands for hostname=vhost:NAME. Returns INVALID_ARGUMENT for an invalid parameter.
absl::Status UseAmqp10(const amqp::Uri& uri, Translation translation,
                       amqp::client::ConnectionOptions* options);
// Returns the URI's parameter `sasl`, or its default.
std::string Amqp10SaslOf(const amqp::Uri& uri, const amqp::client::ConnectionOptions& options);

}  // namespace warren::links
