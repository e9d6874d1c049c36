#include "cluster/parameters/parameter_reader.h"

#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/serialize.hpp>
#include <cmath>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"

#include "amqp/uri.h"
#include "base/text/text.h"
#include "cluster/parameters/json_text.h"

namespace warren::cluster {
namespace {

namespace json = boost::json;

constexpr int64_t kExactMax = int64_t{1} << 53;  // Above it, doubles skip integers.
constexpr size_t kNameMax = 255;

std::string_view View(const json::string& text) { return {text.data(), text.size()}; }

// Formats `{key, value}` pairs with the given notation.
std::string Fields(const json::object& object, std::string_view begin, std::string_view middle,
                   std::string_view end) {
  std::vector<std::string> fields;
  for (const auto& field : object) {
    fields.push_back(absl::StrCat(base::Text(begin), ErlangText(json::string(field.key())),
                                  base::Text(middle), ErlangText(field.value()), base::Text(end)));
  }
  return absl::StrJoin(fields, ",");
}

}  // namespace

std::string ErlangText(const json::value& value) {
  if (const json::string* const text = value.if_string()) {
    return absl::StrCat("<<\"", WithoutUriSecrets(View(*text)), "\">>");
  }
  if (const json::array* const list = value.if_array()) {
    return absl::StrCat("[",
                        absl::StrJoin(*list, ",",
                                      [](std::string* out, const json::value& each) {
                                        out->append(ErlangText(each));
                                      }),
                        "]");
  }
  if (const json::object* const object = value.if_object()) {
    return absl::StrCat("#{", Fields(*object, "", " => ", ""), "}");
  }
  return json::serialize(value);
}

ParameterReader::ParameterReader(std::string_view name, const json::value& value,
                                 UnknownKeys unknown)
    : name_(name), unknown_(unknown) {
  if (const json::object* const object = value.if_object()) {
    object_ = *object;
  } else if (!value.is_array() || !value.get_array().empty()) {  // Erlang writes {} as [].
    Fail(absl::StrCat(name_, " not a list ", ErlangText(value)));
  }
}

const json::value* ParameterReader::Take(std::string_view key) {
  return object_.if_contains({key.data(), key.size()});
}

std::nullopt_t ParameterReader::Wrong(std::string_view key, std::string_view expected,
                                      const json::value& actual) {
  Fail(absl::StrCat(base::Text(key), " should be ", base::Text(expected), ", actually was ",
                    ErlangText(actual)));
  return std::nullopt;
}

std::optional<std::string> ParameterReader::Text(std::string_view key) {
  const json::value* const found = Take(key);
  if (found == nullptr) return std::nullopt;
  const json::value value = *found;
  object_.erase({key.data(), key.size()});
  if (!value.is_string()) return Wrong(key, "binary", value);
  return std::string(View(value.get_string()));
}

std::optional<std::string> ParameterReader::Name(std::string_view key) {
  std::optional<std::string> name = Text(key);
  if (!name || name->size() <= kNameMax) return name;
  return Wrong(key, absl::StrCat("at most ", kNameMax, " bytes"), name->size());
}

std::optional<int64_t> ParameterReader::Number(std::string_view key, int64_t low, int64_t high) {
  const json::value* const found = Take(key);
  if (found == nullptr) return std::nullopt;
  const json::value value = *found;
  object_.erase({key.data(), key.size()});
  if (!value.is_number()) return Wrong(key, "a number", value);
  const double number = std::floor(value.to_number<double>());
  const bool is_exact = value.is_int64();
  const int64_t whole = is_exact                      ? value.get_int64()
                        : number > double{kExactMax}  ? kExactMax
                        : number < -double{kExactMax} ? -kExactMax
                                                      : static_cast<int64_t>(number);
  if (whole >= low && whole <= high) return whole;
  return Wrong(key, absl::StrCat("an integer between ", low, " and ", high), value);
}

std::optional<int64_t> ParameterReader::NumberUpTo(std::string_view key, int64_t high) {
  const std::optional<int64_t> number = Number(key, 0, kExactMax);
  if (!number) return std::nullopt;
  return std::min(*number, high);
}

std::optional<bool> ParameterReader::Flag(std::string_view key) {
  const json::value* const found = Take(key);
  if (found == nullptr) return std::nullopt;
  const json::value value = *found;
  object_.erase({key.data(), key.size()});
  if (!value.is_bool()) return Wrong(key, "boolean", value);
  return value.get_bool();
}

std::optional<std::string> ParameterReader::OneOf(std::string_view key,
                                                  std::initializer_list<std::string_view> known) {
  std::optional<std::string> text = Text(key);
  if (!text || std::find(known.begin(), known.end(), *text) != known.end()) return text;
  const std::string names = absl::StrJoin(known, ",", [](std::string* out, std::string_view each) {
    absl::StrAppend(out, "<<\"", base::Text(each), "\">>");
  });
  return Wrong(key, absl::StrCat("one of [", names, "]"), json::string(*text));
}

std::optional<json::value> ParameterReader::Any(std::string_view key) {
  const json::value* const found = Take(key);
  if (found == nullptr) return std::nullopt;
  json::value value = *found;
  object_.erase({key.data(), key.size()});
  return value;
}

json::object ParameterReader::Table(std::string_view key) {
  const std::optional<json::value> value = Any(key);
  if (!value || (value->is_array() && value->get_array().empty())) return {};
  if (value->is_object()) return value->get_object();
  Wrong(key, "a map", *value);
  return {};
}

std::vector<base::Secret> ParameterReader::Uris(std::string_view key, UriKind kind) {
  std::vector<base::Secret> uris;
  const json::value* const found = Take(key);
  if (found == nullptr) {
    Fail(absl::StrCat("Key \"", base::Text(key), "\" not found in ", name_));
    return uris;
  }
  const json::value value = *found;
  object_.erase({key.data(), key.size()});
  if (!value.is_array()) {
    AddUri(key, value, kind, &uris);
    return uris;
  }
  if (value.get_array().empty()) {
    Fail(absl::StrCat(base::Text(key), " should not be an empty list"));
  }
  for (const json::value& each : value.get_array()) AddUri(key, each, kind, &uris);
  return uris;
}

void ParameterReader::AddUri(std::string_view key, const json::value& value, UriKind kind,
                             std::vector<base::Secret>* uris) {
  if (!value.is_string()) {
    Fail(absl::StrCat(base::Text(key), " should be a URI or a list of URIs"));
    return;
  }
  const std::string text(View(value.get_string()));
  if (kind == UriKind::kHttp) {
    const absl::Status status = amqp::ParseHttpUri(text).status();
    if (status.ok()) return static_cast<void>(uris->emplace_back(text));
    // Its path may be a secret, too.
    return Fail(absl::StrCat(base::Text(key), ": ", status.message()));
  }
  const absl::StatusOr<amqp::Uri> uri = amqp::ParseUri(text);
  if (!uri.ok()) {
    Fail(absl::StrCat("\"", WithoutUriSecrets(text), "\" not a valid URI: ",
                      absl::StripPrefix(uri.status().message(), "AMQP URI: ")));
    return;
  }
  if (uri->host.empty()) own_vhosts_.push_back(uri->vhost.value_or(""));
  uris->emplace_back(text);
}

std::vector<std::string> ParameterReader::Errors() const {
  std::vector<std::string> errors(errors_.rbegin(), errors_.rend());
  if (!object_.empty() && unknown_ == UnknownKeys::kRefused) {
    errors.insert(errors.begin(), absl::StrCat("Unrecognised terms [",
                                               Fields(object_, "{", ",", "}"), "] in ", name_));
  }
  return errors;
}

}  // namespace warren::cluster
