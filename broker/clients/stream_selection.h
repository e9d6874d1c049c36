// Reads the arguments with which a consumer of single messages selects from a stream.

#pragma once

#include <string_view>

#include "amqp/table.h"
#include "broker/consuming/consumer.h"
#include "broker/ports/platform.h"
#include "cluster/catalog/records/refusals.h"

namespace warren::broker {

// Checks that the consumer can read a stream, and sets `options->selection`. Requires: `arguments`
// have passed cluster::CheckConsumerArguments(), and the other options are set.
cluster::Refusal SelectFromStream(const cluster::Queue& queue, const amqp::Table& arguments,
                                  const ClientPlatform& platform, std::string_view user,
                                  Consumer::Options* options);

}  // namespace warren::broker
