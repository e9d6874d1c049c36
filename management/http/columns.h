// Columns: the fields of an object that a client wants.
#pragma once

#include <boost/json/object.hpp>
#include <boost/json/value.hpp>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "management/http/reply.h"

namespace warren::management {

// Parsed from the parameter `columns`, such as "name,message_stats.publish_details.rate".
//
// Thread safety: a plain value.
class Columns {
 public:
  Columns() = default;  // All fields.
  explicit Columns(std::string_view text);

  // Returns whether the field or a part of it is wanted.
  bool Has(std::string_view field) const {
    return all_ || ((lengths_ & BitOfLength(field)) != 0 && fields_.contains(field));
  }
  json::object Select(const json::object& object) const;
  json::object Select(json::object&& object) const {
    return all_ ? std::move(object) : Select(std::as_const(object));
  }

 private:
  static uint64_t BitOfLength(std::string_view field) { return uint64_t{1} << (field.size() % 64); }
  json::value Select(const json::value& value) const;

  bool all_ = true;
  // One bit for the length of each name in fields_. Has() is called for each field of each row,
  // and can refuse most of them without a lookup.
  uint64_t lengths_ = 0;
  std::map<std::string, Columns, std::less<>> fields_;
};

// Fields: creates an object with only the wanted fields. To avoid the cost of unwanted values, pass
// a function that returns the value.
class Fields {
 public:
  explicit Fields(const Columns& columns) : columns_(columns) {}

  template <typename Value>
  void Put(std::string_view name, Value&& value) {
    if (!columns_.Has(name)) return;
    json::value& field = object_[json::string_view(name.data(), name.size())];
    using Type = std::remove_cvref_t<Value>;
    if constexpr (std::is_invocable_v<Type&>) {
      field = value();
    } else if constexpr (std::is_convertible_v<const Type&, std::string_view>) {
      field = Text(value);
    } else {
      field = std::forward<Value>(value);
    }
  }
  json::object Take() { return std::move(object_); }

 private:
  const Columns& columns_;
  json::object object_;
};

}  // namespace warren::management
