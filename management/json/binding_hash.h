#pragma once

#include <string>

#include "amqp/table.h"

namespace warren::management {

// Returns the hash of a binding's arguments as RabbitMQ writes it in a properties_key, for example
// "lwiNYA". The arguments must be sorted by name. Tools store these keys: after a migration from
// RabbitMQ, they must still find their bindings.
std::string BindingHash(const amqp::Table& arguments);

}  // namespace warren::management
