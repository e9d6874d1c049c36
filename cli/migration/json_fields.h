// Functions that read fields of JSON from another server, which may be missing or have any type.
#pragma once

#include <boost/json/value.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

namespace warren::cli {

// Returns null if `object` has no such field.
inline const boost::json::value& FieldOf(const boost::json::value& object, const char* name) {
  static const boost::json::value null;
  const auto* const field = object.is_object() ? object.get_object().if_contains(name) : nullptr;
  return field == nullptr ? null : *field;
}

inline std::string TextOf(const boost::json::value& value) {
  return value.is_string() ? std::string(value.get_string().data(), value.get_string().size()) : "";
}

inline std::string TextOf(const boost::json::value& object, const char* name) {
  return TextOf(FieldOf(object, name));
}

inline bool IsTrue(const boost::json::value& object, const char* name) {
  return FieldOf(object, name).is_bool() && FieldOf(object, name).get_bool();
}

inline std::optional<uint64_t> CountOf(const boost::json::value& object, const char* name) {
  const int64_t* const number = FieldOf(object, name).if_int64();
  if (number == nullptr || *number < 0) return std::nullopt;
  return static_cast<uint64_t>(*number);
}

inline const boost::json::array& ListOf(const boost::json::value& object, const char* name) {
  static const boost::json::array empty;
  return FieldOf(object, name).is_array() ? FieldOf(object, name).get_array() : empty;
}

// Both create the field if it is missing, and replace values that have another type.
inline boost::json::value& EditField(boost::json::value& object, const char* name) {
  return (object.is_object() ? object.get_object() : object.emplace_object())[name];
}

inline boost::json::array& EditList(boost::json::value& object, const char* name) {
  boost::json::value& field = EditField(object, name);
  return field.is_array() ? field.get_array() : field.emplace_array();
}

// RabbitMQ writes an empty table as a list.
inline boost::json::value ArgumentsOfRow(const boost::json::value& row) {
  return FieldOf(row, "arguments").is_object() ? FieldOf(row, "arguments")
                                               : boost::json::value(boost::json::object());
}

template <typename Keeps>
void FilterList(boost::json::value& definitions, const char* section, Keeps keeps) {
  boost::json::array kept;
  for (boost::json::value& each : EditList(definitions, section)) {
    if (keeps(each)) kept.push_back(std::move(each));
  }
  EditList(definitions, section) = std::move(kept);
}

// Returns false if `object` has no such field.
inline bool EraseKey(boost::json::value& object, const std::string& key) {
  return object.is_object() && object.get_object().erase(key) > 0;
}

inline bool IsNegative(const boost::json::value& value) {
  return value.is_int64() && value.get_int64() < 0;
}

inline boost::json::string ToJsonString(const std::string& text) {
  return boost::json::string(text.data(), text.size());
}

}  // namespace warren::cli
