#include "cluster/parameters/json_text.h"

#include <algorithm>
#include <boost/json/parse.hpp>
#include <cmath>
#include <utility>

#include "absl/strings/str_cat.h"

#include "amqp/uri.h"
#include "base/secret.h"

namespace warren::cluster {
namespace {

namespace json = boost::json;

// Each value except the outermost one follows a comma or a bracket outside of strings.
size_t CountValues(std::string_view text) {
  size_t values = 1;
  bool is_in_string = false;
  for (size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (c == '"') is_in_string = !is_in_string;
    if (is_in_string) {
      i += c == '\\' ? 1 : 0;
    } else if (c == ',' || c == '[' || c == '{') {
      ++values;
    }
  }
  return values;
}

bool HasInfinity(const json::value& value) {
  if (const json::array* const array = value.if_array()) {
    return std::any_of(array->begin(), array->end(), HasInfinity);
  }
  if (const json::object* const object = value.if_object()) {
    return std::any_of(object->begin(), object->end(),
                       [](const auto& field) { return HasInfinity(field.value()); });
  }
  return value.is_double() && !std::isfinite(value.get_double());
}

}  // namespace

absl::StatusOr<json::value> ParseJson(std::string_view text, JsonLimits limits) {
  if (text.size() > limits.values_max && CountValues(text) > limits.values_max) {
    return absl::ResourceExhaustedError(
        absl::StrCat("the JSON text has more than ", limits.values_max, " values"));
  }
  json::parse_options options;
  options.max_depth = limits.depth_max;
  boost::system::error_code error;
  json::value value = json::parse({text.data(), text.size()}, error, {}, options);
  if (error) return absl::InvalidArgumentError(error.message());
  if (HasInfinity(value)) return absl::InvalidArgumentError("a number is too large");
  return value;
}

json::value ParseStoredJson(std::string_view text) {
  absl::StatusOr<json::value> value = ParseJson(text);
  if (value.ok()) return *std::move(value);
  return json::string(text.data(), text.size());
}

std::string WithoutUriSecrets(std::string_view text) {
  const size_t colon = text.find(':');
  const bool may_be_uri =
      colon != std::string_view::npos && text.find_first_of("/@?", colon) != std::string_view::npos;
  if (!may_be_uri) return std::string(text);
  const std::string shown = amqp::WithoutCredentials(text);
  return shown.empty() ? base::Secret::kRedacted : shown;
}

json::value WithoutUriSecretsIn(json::value value) {
  if (json::string* const text = value.if_string()) {
    *text = WithoutUriSecrets({text->data(), text->size()});
  } else if (json::array* const array = value.if_array()) {
    for (json::value& each : *array) each = WithoutUriSecretsIn(std::move(each));
  } else if (json::object* const object = value.if_object()) {
    for (auto& field : *object) field.value() = WithoutUriSecretsIn(std::move(field.value()));
  }
  return value;
}

}  // namespace warren::cluster
