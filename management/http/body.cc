#include "management/http/body.h"

#include <algorithm>
#include <boost/json/array.hpp>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"

#include "base/text/text.h"
#include "cluster/definitions/table_json.h"
#include "cluster/parameters/json_text.h"

namespace warren::management {
namespace {

json::string_view Key(std::string_view name) { return {name.data(), name.size()}; }

std::string ToString(const json::string& text) { return {text.data(), text.size()}; }

json::value Wrong(std::string_view what, const json::value& value) {
  return json::array{Text(what), value};
}

bool HoldsNull(const json::value& value) {
  if (value.is_null()) return true;
  if (const json::array* const array = value.if_array()) {
    return std::any_of(array->begin(), array->end(), HoldsNull);
  }
  if (const json::object* const object = value.if_object()) {
    return std::any_of(object->begin(), object->end(),
                       [](const auto& field) { return HoldsNull(field.value()); });
  }
  return false;
}

}  // namespace

Body::Body(std::string_view text) {
  if (text.empty()) return;
  absl::StatusOr<json::value> value = cluster::ParseJson(text, cluster::kObjectLimits);
  if (value.ok() && value->is_object()) {
    object_ = std::move(value->get_object());
  } else if (absl::IsResourceExhausted(value.status())) {
    Fail(Text(std::string(value.status().message())));
  } else if (value.ok() && value->is_string()) {
    Fail(
        Text("invalid payload: the request body JSON-decoded to a string. Is the input "
             "doubly-JSON-encoded?"));
  } else {
    Fail(Text("not_json"));
  }
}

const json::value* Body::Find(std::string_view name) const {
  return object_.if_contains(Key(name));
}

const json::value* Body::Require(std::string_view name) {
  const json::value* const value = Find(name);
  if (value == nullptr) {
    absl::StrAppend(&missing_, missing_.empty() ? "" : ",", "{key_missing,", base::Text(name), "}");
  }
  return value;
}

std::string Body::RequireText(std::string_view name) {
  const json::value* const value = Require(name);
  if (value == nullptr) return {};
  if (value->is_string()) return ToString(value->get_string());
  Fail(Wrong("not_string", Text(name)));
  return {};
}

std::string Body::TextOr(std::string_view name, std::string_view otherwise) {
  return Has(name) ? RequireText(name) : std::string(otherwise);
}

int64_t Body::RequireNumber(std::string_view name) {
  const json::value* const value = Require(name);
  if (value == nullptr) return 0;
  if (value->is_int64()) return value->get_int64();
  int64_t number = 0;
  if (value->is_string() && absl::SimpleAtoi(ToString(value->get_string()), &number)) return number;
  Fail(Wrong("not_integer", *value));
  return 0;
}

std::optional<bool> Body::Flag(std::string_view name) {
  const json::value* const value = Find(name);
  if (value == nullptr) return std::nullopt;
  if (value->is_bool()) return value->get_bool();
  if (value->is_string() && value->get_string() == "true") return true;
  if (value->is_string() && value->get_string() == "false") return false;
  Fail(Wrong("not_boolean", *value));
  return std::nullopt;
}

amqp::Table Body::Table(std::string_view name) {
  const json::value* const value = Find(name);
  if (value == nullptr) return {};
  if (value->is_array() && value->get_array().empty()) return {};
  if (!value->is_object()) {
    Fail(Wrong("not_object", Text(name)));
    return {};
  }
  std::optional<amqp::Table> table = ReadTable(value->get_object());
  if (table) return *std::move(table);
  Fail(HoldsNull(*value) ? json::value(Text("null_not_allowed"))
                         : Wrong("not_a_table", Text(name)));
  return {};
}

std::vector<std::string> Body::Words(const json::value& value) {
  std::vector<std::string> words;
  if (const json::array* const array = value.if_array()) {
    for (const json::value& each : *array) {
      if (each.is_string()) {
        words.push_back(ToString(each.get_string()));
      } else {
        Fail(Wrong("not_string", each));
      }
    }
  } else if (value.is_string()) {
    const std::string text = ToString(value.get_string());
    for (size_t begin = 0; begin < text.size();) {
      const size_t comma = std::min(text.find(',', begin), text.size());
      std::string word = text.substr(begin, comma - begin);
      word.erase(0, word.find_first_not_of(' '));
      word.erase(word.find_last_not_of(' ') + 1);
      if (!word.empty()) words.push_back(std::move(word));
      begin = comma + 1;
    }
  } else {
    Fail(Wrong("not_a_list", value));
  }
  return words;
}

void Body::Fail(json::value reason) {
  if (!reason_) reason_ = std::move(reason);
}

std::optional<net::HttpResponse> Body::Refusal() const {
  if (reason_) return BadRequestWith(*reason_);
  if (!missing_.empty()) return BadRequest(absl::StrCat("[", missing_, "]"));
  return std::nullopt;
}

std::optional<amqp::Table> ReadTable(const json::object& object) {
  if (std::any_of(object.begin(), object.end(),
                  [](const auto& field) { return HoldsNull(field.value()); })) {
    return std::nullopt;
  }
  absl::StatusOr<amqp::Table> table = cluster::TableFromJson(object);
  if (!table.ok()) return std::nullopt;
  return *std::move(table);
}

}  // namespace warren::management
