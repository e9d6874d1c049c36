// The values that filters compare, and where a message has them.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "formats/amqp10/filters/filter.h"

namespace warren::amqp10 {

// A value that can only be equal to another one or not, such as a binary or a uuid.
struct Opaque {
  Type type = Type::kBinary;
  std::string_view bytes;
  friend bool operator==(const Opaque&, const Opaque&) = default;
};

// The first alternative is null, and the unknown result of SQL. A timestamp is an integer.
using Scalar = std::variant<std::monostate, bool, int64_t, double, std::string_view, Opaque>;

Scalar ScalarOf(const Value& value);
std::optional<double> NumberOf(const Scalar& scalar);
// Returns nullopt if the types cannot be compared. Booleans and opaque values have no order.
std::optional<std::partial_ordering> Compare(const Scalar& a, const Scalar& b);

// Names a field of the header, a property or an application property.
struct FieldName {
  // Takes a name with hyphens or underscores. Returns nullopt if there is no such property.
  static std::optional<FieldName> OfProperty(std::string_view name);
  static FieldName OfPriority() { return {.section = Section::kHeader, .index = 1}; }

  Scalar Read(const Sections& message, Filter::Work* work) const;

  Section section = Section::kApplicationProperties;
  size_t index = 0;      // In the header or the properties.
  std::string key = {};  // In the application properties.
};

}  // namespace warren::amqp10
