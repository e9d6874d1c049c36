// Parses the SQL of filters.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

#include "formats/amqp10/filters/scalar.h"

namespace warren::amqp10 {

struct SqlNode {
  enum class Kind : uint8_t {
    kConstant,
    kText,
    kBinary,
    kField,
    kNow,
    kOr,
    kAnd,
    kNot,
    kIsNull,
    kIn,
    kLike,
    kEqual,
    kUnequal,
    kLess,
    kLessOrEqual,
    kGreater,
    kGreaterOrEqual,
    kAdd,
    kSubtract,
    kMultiply,
    kDivide,
    kRemainder,
  };

  Kind kind = Kind::kConstant;
  std::vector<SqlNode> operands = {};
  Scalar constant = {};  // A boolean or a number.
  std::string text =
      {};  // For kText and kBinary. For kLike the pattern, with kAnyText and kAnyCharacter.
  FieldName field = {};

  // Bytes that UTF-8 does not have.
  static constexpr char kAnyText = '\xff';
  static constexpr char kAnyCharacter = '\xfe';
};

// Returns INVALID_ARGUMENT for more than 4,096 bytes or 200 tokens, which also limits the depth.
absl::StatusOr<SqlNode> ParseSql(std::string_view sql);

}  // namespace warren::amqp10
