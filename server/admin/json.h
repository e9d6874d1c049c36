// JSON in the messages of the admin API.
#pragma once

#include <boost/json/object.hpp>
#include <boost/json/value.hpp>
#include <span>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

#include "amqp/table.h"
#include "cluster/catalog/records/limits.h"
#include "proto/admin.pb.h"

namespace warren::server {

void WriteJson(const boost::json::value& value, admin::v1::Json* json);
void WriteTable(const amqp::Table& table, admin::v1::Json* json);
void WriteTable(const amqp::Table& table, admin::v1::Table* to);
// Returns INVALID_ARGUMENT if the text is not a JSON object.
absl::StatusOr<boost::json::object> ReadObject(const admin::v1::Json& json);
absl::StatusOr<amqp::Table> ReadTable(const admin::v1::Json& json);

// Limits are a JSON object with names and numbers. A negative number means no limit.
using cluster::Limit;
// Limits that the text does not contain are unchanged.
absl::Status ReadLimits(const admin::v1::Json& json, std::span<const Limit> limits);

}  // namespace warren::server
