// Body: the JSON object in the body of a request.
#pragma once

#include <boost/json/object.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "amqp/table.h"
#include "management/http/reply.h"
#include "net/http/http_handler.h"

namespace warren::management {

// Reads fields one by one. If a field is invalid, the functions return a default value. After
// reading all fields, the handler calls Refusal(), which returns the error of the first invalid
// field.
//
// Numbers and booleans may also be strings, such as "5" and "true", because rabbitmqadmin sends
// them.
//
// Thread safety: a plain value.
class Body {
 public:
  // Treats an empty text as {}.
  explicit Body(std::string_view text);

  const json::value* Find(std::string_view name) const;  // Null: the field is missing.
  // Returns null if the field is missing, and reports this as an error.
  const json::value* Require(std::string_view name);
  bool Has(std::string_view name) const { return Find(name) != nullptr; }

  std::string RequireText(std::string_view name);
  std::string TextOr(std::string_view name, std::string_view otherwise);
  int64_t RequireNumber(std::string_view name);
  std::optional<bool> Flag(std::string_view name);
  // Accepts an empty list as an empty object, because clients in Erlang send [] instead of {}.
  amqp::Table Table(std::string_view name);
  // Accepts a list of strings, or one string with commas.
  std::vector<std::string> Words(const json::value& value);

  // Reports an error. Refusal() returns the first one.
  void Fail(json::value reason);
  std::optional<net::HttpResponse> Refusal() const;

 private:
  json::object object_;
  std::string missing_;
  std::optional<json::value> reason_;
};

// Converts an object to a field table. Returns nullopt if a value is null or too large, or a name
// too long.
std::optional<amqp::Table> ReadTable(const json::object& object);

}  // namespace warren::management
