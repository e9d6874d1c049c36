#include "broker/settings/server_properties.h"

#include <array>
#include <string_view>

#include "base/rabbitmq_version.h"
#include "broker/messages/message_position.h"
#include "broker/ports/link_extensions.h"

namespace warren::broker {
namespace {

constexpr std::array<std::string_view, 10> kCapabilities = {"publisher_confirms",
                                                            "exchange_exchange_bindings",
                                                            "basic.nack",
                                                            "consumer_cancel_notify",
                                                            "connection.blocked",
                                                            "consumer_priorities",
                                                            "authentication_failure_close",
                                                            "per_consumer_qos",
                                                            "direct_reply_to",
                                                            kPositionsCapability};

}  // namespace

// Clients enable features depending on product and version, so the defaults are RabbitMQ's values.
amqp::Table ServerProperties(const std::string& product, const std::string& version,
                             const std::string& platform, const std::string& cluster_name) {
  amqp::Table capabilities;
  for (const std::string_view each : kCapabilities) capabilities.Set(each, true);
  return {{"capabilities", std::move(capabilities)},
          {"cluster_name", cluster_name},
          {"copyright", "The authors of Warren"},
          {"information", "Licensed under the Apache License, Version 2.0"},
          {"platform", platform.empty() ? "Warren" : platform},
          {"product", product.empty() ? "RabbitMQ" : product},
          {"version", version.empty() ? base::kRabbitMqVersion : version}};
}

void Announce(std::string_view capability, amqp::Table* properties) {
  amqp::Table capabilities = *properties->Find("capabilities")->AsTable();
  capabilities.Set(capability, true);
  properties->Set("capabilities", std::move(capabilities));
}

}  // namespace warren::broker
