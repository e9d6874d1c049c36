// Features of RabbitMQ that Warren accepts without effect.
#pragma once

#include <string>
#include <string_view>

#include "amqp/table.h"

namespace warren::cluster {

// Returns the names of queue arguments ("x-queue-mode") or policy keys ("ha-sync-mode") in `table`
// that RabbitMQ and Warren accept without effect, separated by commas. Empty if there are none.
std::string NamesWithoutEffect(const amqp::Table& table);

// Returns the reason why Warren ignores the runtime parameters of this component.
// cluster/parameters/component.h lists the supported components.
std::string WhyNoParameter(std::string_view component);

}  // namespace warren::cluster
