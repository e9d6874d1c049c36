#include "server/admin/json.h"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <string>

#include "absl/strings/str_cat.h"

#include "base/status_macros.h"
#include "cluster/definitions/table_json.h"
#include "operations/definitions/accounts.h"

namespace warren::server {

void WriteJson(const boost::json::value& value, admin::v1::Json* json) {
  json->set_text(boost::json::serialize(value));
}

void WriteTable(const amqp::Table& table, admin::v1::Json* json) {
  WriteJson(cluster::TableToJson(table), json);
}

void WriteTable(const amqp::Table& table, admin::v1::Table* to) {
  to->set_text(boost::json::serialize(cluster::TableToJson(table)));
}

absl::StatusOr<boost::json::object> ReadObject(const admin::v1::Json& json) {
  if (json.text().empty()) return boost::json::object();
  boost::system::error_code error;
  boost::json::value value = boost::json::parse({json.text().data(), json.text().size()}, error);
  if (error) {
    return absl::InvalidArgumentError(
        absl::StrCat("'", json.text(), "' is not valid JSON: ", error.message()));
  }
  if (!value.is_object()) {
    return absl::InvalidArgumentError(absl::StrCat("'", json.text(), "' is not a JSON object"));
  }
  return std::move(value.get_object());
}

absl::StatusOr<amqp::Table> ReadTable(const admin::v1::Json& json) {
  WARREN_ASSIGN_OR_RETURN(const boost::json::object object, ReadObject(json));
  return cluster::TableFromJson(object);
}

absl::Status ReadLimits(const admin::v1::Json& json, std::span<const Limit> limits) {
  WARREN_ASSIGN_OR_RETURN(const boost::json::object object, ReadObject(json));
  for (const auto& [key, value] : object) {
    const absl::Status set = operations::SetLimit({key.data(), key.size()}, value, limits);
    if (!set.ok()) return absl::InvalidArgumentError(set.message());
  }
  return absl::OkStatus();
}

}  // namespace warren::server
