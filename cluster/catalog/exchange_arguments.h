// Validation of exchange types, their arguments and their bindings.
#pragma once

#include <string_view>

#include "amqp/table.h"
#include "cluster/catalog/records/records.h"
#include "cluster/catalog/records/refusals.h"

namespace warren::cluster {

bool IsExchangeType(std::string_view type);

// Returns the type that determines the routing; x-delayed-message exchanges name another type in
// their arguments. The result refers to `exchange`.
std::string_view RoutingType(const Exchange& exchange);

Refusal CheckExchangeArguments(std::string_view type, const amqp::Table& arguments,
                               const Subject& subject);
// Compares the arguments that the exchange type supports.
Refusal CompareExchangeArguments(std::string_view type, const amqp::Table& received,
                                 const amqp::Table& current, const Subject& subject);

// Checks whether the binding is valid for the exchange.
Refusal CheckBinding(const Exchange& exchange, const Binding& binding);

}  // namespace warren::cluster
