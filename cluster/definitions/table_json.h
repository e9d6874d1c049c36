// Converts field tables, policy definitions and message properties to and from JSON.
#pragma once

#include <boost/json/value.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

#include "amqp/properties.h"
#include "amqp/table.h"

namespace warren::cluster {

// Integers become 64-bit integers, other numbers doubles, and null becomes void. Returns
// INVALID_ARGUMENT if a number is out of range, a name is longer than 255 bytes, or there are too
// many fields or values.
absl::StatusOr<amqp::Table> TableFromJson(const boost::json::object& object);

// Types that JSON does not have are converted to similar ones: timestamps to seconds, decimals to
// numbers, byte arrays to strings.
boost::json::object TableToJson(const amqp::Table& table);

// JSON cannot represent all tables. Definitions therefore contain such arguments a second time, in
// this field, which RabbitMQ ignores: encoded as in AMQP, then in base 64.
inline constexpr char kExactArgumentsField[] = "arguments_amqp";
bool NeedsExactForm(const amqp::Table& table);
std::string ToExactForm(const amqp::Table& table);
// Returns nullopt unless `exact` is the table that an export would write as `readable`. So changes
// by hand to the readable form take effect.
std::optional<amqp::Table> FromExactForm(std::string_view exact,
                                         const boost::json::object& readable);

// The properties that are set, by their names in AMQP: "content_type", ...
boost::json::object PropertiesToJson(const amqp::Properties& properties);

}  // namespace warren::cluster
