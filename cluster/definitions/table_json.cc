#include "cluster/definitions/table_json.h"

#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <cmath>
#include <cstdint>
#include <memory>
#include <set>
#include <type_traits>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"

#include "base/status_macros.h"
#include "base/text/text.h"
#include "base/text/utf8.h"
#include "cluster/parameters/json_text.h"

namespace warren::cluster {
namespace {

using amqp::Value;
namespace json = boost::json;

constexpr size_t kNameBytesMax = 255;

// Without this check, a request with a million fields would take hours.
absl::Status CheckSize(size_t fields) {
  if (fields <= amqp::kTableFieldsMax) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat(fields, " fields; the maximum is ", amqp::kTableFieldsMax));
}

// NOLINTNEXTLINE(readability-function-size): one case per kind.
absl::StatusOr<Value> FromJson(const json::value& value) {
  switch (value.kind()) {
    case json::kind::null:
      return Value();
    case json::kind::bool_:
      return Value(value.get_bool());
    case json::kind::int64:
      return Value(value.get_int64());
    case json::kind::uint64:
      // A parsed value is too large for a signed integer. An unsigned variable may have any value.
      if (value.get_uint64() <= uint64_t{INT64_MAX}) {
        return Value(static_cast<int64_t>(value.get_uint64()));
      }
      return absl::InvalidArgumentError(absl::StrCat(value.get_uint64(), " is too large"));
    case json::kind::double_:
      return Value(value.get_double());
    case json::kind::string:
      return Value(std::string(value.get_string().data(), value.get_string().size()));
    case json::kind::array: {
      WARREN_RETURN_IF_ERROR(CheckSize(value.get_array().size()));
      amqp::Array array;
      for (const json::value& each : value.get_array()) {
        WARREN_ASSIGN_OR_RETURN(Value element, FromJson(each));
        array.push_back(std::move(element));
      }
      return Value(std::move(array));
    }
    case json::kind::object: {
      WARREN_ASSIGN_OR_RETURN(amqp::Table table, TableFromJson(value.get_object()));
      return Value(std::move(table));
    }
  }
  return Value();
}

json::value ToJson(const Value& value) {
  return std::visit(
      [](const auto& each) -> json::value {
        using Type = std::decay_t<decltype(each)>;
        if constexpr (std::is_same_v<Type, std::monostate>) {
          return nullptr;
        } else if constexpr (std::is_same_v<Type, bool>) {
          return each;
        } else if constexpr (std::is_integral_v<Type>) {
          return static_cast<int64_t>(each);
        } else if constexpr (std::is_floating_point_v<Type>) {
          if (!std::isfinite(each)) return nullptr;  // JSON cannot represent infinity and NaN.
          return static_cast<double>(each);
        } else if constexpr (std::is_same_v<Type, amqp::Decimal>) {
          return each.unscaled / std::pow(10.0, each.scale);
        } else if constexpr (std::is_same_v<Type, std::string>) {
          return json::string(each);
        } else if constexpr (std::is_same_v<Type, amqp::ByteArray>) {
          return json::string(each.bytes);
        } else if constexpr (std::is_same_v<Type, amqp::Timestamp>) {
          return each.seconds;
        } else if constexpr (std::is_same_v<Type, amqp::Array>) {
          json::array array;
          for (const Value& element : each) array.push_back(ToJson(element));
          return array;
        } else {
          return TableToJson(*each);
        }
      },
      value.data);
}

bool SurvivesJson(const amqp::Table& table);

// Only the width of integers may change.
bool SurvivesJson(const Value& value) {
  if (const std::string* const text = value.AsString()) return base::IsUtf8(*text);
  if (const amqp::Table* const table = value.AsTable()) return SurvivesJson(*table);
  if (const amqp::Array* const array = value.AsArray()) {
    return std::ranges::all_of(*array, [](const Value& each) { return SurvivesJson(each); });
  }
  return std::string_view("VtbBsuIil").contains(value.tag());
}

bool SurvivesJson(const amqp::Table& table) {
  std::set<std::string_view> names;
  return std::ranges::all_of(table, [&names](const amqp::Table::Field& field) {
    return names.insert(field.first).second && base::IsUtf8(field.first) &&
           SurvivesJson(field.second);
  });
}

}  // namespace

bool NeedsExactForm(const amqp::Table& table) {
  constexpr size_t kLargeBytes = 32 << 10;  // With wider integers, it could exceed the size limit.
  return !SurvivesJson(table) || amqp::EncodeTable(table).size() > kLargeBytes;
}

std::string ToExactForm(const amqp::Table& table) {
  return absl::Base64Escape(amqp::EncodeTable(table));
}

std::optional<amqp::Table> FromExactForm(std::string_view exact, const json::object& readable) {
  std::string bytes;
  if (!absl::Base64Unescape(base::Text(exact), &bytes)) return std::nullopt;
  absl::StatusOr<amqp::Table> table = amqp::TableView(bytes).Decode();
  if (!table.ok()) return std::nullopt;
  const auto exported = ParseJson(base::ToValidUtf8(json::serialize(TableToJson(*table))));
  if (!exported.ok() || exported->get_object() != readable) return std::nullopt;
  return *std::move(table);
}

absl::StatusOr<amqp::Table> TableFromJson(const json::object& object) {
  WARREN_RETURN_IF_ERROR(CheckSize(object.size()));
  amqp::Table table;
  for (const auto& [name, value] : object) {
    if (name.size() > kNameBytesMax) {
      return absl::InvalidArgumentError(absl::StrCat("a name of ", name.size(), " bytes"));
    }
    const std::string_view key(name.data(), name.size());
    WARREN_ASSIGN_OR_RETURN(Value field, FromJson(value), key);
    table.Set(key, std::move(field));
  }
  return table;
}

json::object TableToJson(const amqp::Table& table) {
  json::object object;
  for (const auto& [name, value] : table) object.emplace(name, ToJson(value));
  return object;
}

json::object PropertiesToJson(const amqp::Properties& properties) {
  json::object object;
  const auto put = [&object](const char* name, const auto& value) {
    if (!value) return;
    if constexpr (std::is_convertible_v<decltype(*value), std::string>) {
      object[name] = json::string(value->data(), value->size());
    } else {
      object[name] = *value;
    }
  };
  put("content_type", properties.content_type);
  put("content_encoding", properties.content_encoding);
  if (properties.headers) object["headers"] = TableToJson(*properties.headers);
  put("delivery_mode", properties.delivery_mode);
  put("priority", properties.priority);
  put("correlation_id", properties.correlation_id);
  put("reply_to", properties.reply_to);
  put("expiration", properties.expiration);
  put("message_id", properties.message_id);
  put("timestamp", properties.timestamp);
  put("type", properties.type);
  put("user_id", properties.user_id);
  put("app_id", properties.app_id);
  put("cluster_id", properties.cluster_id);
  return object;
}

}  // namespace warren::cluster
