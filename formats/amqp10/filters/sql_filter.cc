// Evaluates the SQL of a filter.
#include <memory>
#include <span>
#include <utility>

#include "base/status_macros.h"
#include "formats/amqp10/filters/filter.h"
#include "formats/amqp10/filters/sql_parser.h"

namespace warren::amqp10 {
namespace {

using Kind = SqlNode::Kind;

size_t AfterCharacter(std::string_view text, size_t at) {
  do {
    ++at;
  } while (at < text.size() && (text[at] & 0xc0) == 0x80);
  return at;
}

// After a mismatch, only the last kAnyText takes a further character. So the time is at most the
// product of the two sizes.
bool MatchesPattern(std::string_view text, std::string_view pattern, Filter::Work* work) {
  size_t at = 0;
  size_t in_pattern = 0;
  std::optional<std::pair<size_t, size_t>> retry;  // Both positions, after the last kAnyText.
  for (; at < text.size() && !work->IsExhausted(); ++work->steps) {
    const bool has_more = in_pattern < pattern.size();
    if (has_more && pattern[in_pattern] == SqlNode::kAnyText) {
      retry = {at, ++in_pattern};
    } else if (has_more &&
               (pattern[in_pattern] == SqlNode::kAnyCharacter || pattern[in_pattern] == text[at])) {
      at = pattern[in_pattern++] == SqlNode::kAnyCharacter ? AfterCharacter(text, at) : at + 1;
    } else if (retry) {
      at = retry->first = AfterCharacter(text, retry->first);
      in_pattern = retry->second;
    } else {
      return false;
    }
  }
  return pattern.find_first_not_of(SqlNode::kAnyText, in_pattern) == std::string_view::npos;
}

Scalar Calculate(Kind kind, const Scalar& a, const Scalar& b) {
  const auto* const i = std::get_if<int64_t>(&a);
  const auto* const j = std::get_if<int64_t>(&b);
  if (i != nullptr && j != nullptr) {
    int64_t result = 0;
    if (kind == Kind::kAdd && !__builtin_add_overflow(*i, *j, &result)) return result;
    if (kind == Kind::kSubtract && !__builtin_sub_overflow(*i, *j, &result)) return result;
    if (kind == Kind::kMultiply && !__builtin_mul_overflow(*i, *j, &result)) return result;
    if (kind == Kind::kRemainder && *j != 0) return *j == -1 ? int64_t{0} : *i % *j;
  }
  const std::optional<double> x = NumberOf(a);
  const std::optional<double> y = NumberOf(b);
  if (!x || !y || kind == Kind::kRemainder) return {};
  if (kind == Kind::kDivide) return *y == 0 ? Scalar() : Scalar(*x / *y);
  return kind == Kind::kAdd ? *x + *y : kind == Kind::kSubtract ? *x - *y : *x * *y;
}

Scalar Relate(Kind kind, const Scalar& a, const Scalar& b) {
  const std::optional<std::partial_ordering> order = Compare(a, b);
  if (!order) return {};
  if (kind == Kind::kEqual || kind == Kind::kUnequal)
    return std::is_eq(*order) == (kind == Kind::kEqual);
  if (std::holds_alternative<bool>(a) || std::holds_alternative<Opaque>(a)) return {};
  if (kind == Kind::kLess) return std::is_lt(*order);
  if (kind == Kind::kGreater) return std::is_gt(*order);
  return kind == Kind::kLessOrEqual ? std::is_lteq(*order) : std::is_gteq(*order);
}

struct Evaluation {
  Scalar Of(const SqlNode& node) const {
    constexpr uint64_t kStepsPerNode = 5;
    work->steps += kStepsPerNode;
    switch (node.kind) {
      case Kind::kConstant:
        return node.constant;
      case Kind::kText:
        return std::string_view(node.text);
      case Kind::kBinary:
        return Opaque{Type::kBinary, node.text};
      case Kind::kField:
        return node.field.Read(message, work);
      case Kind::kNow:
        return work->now_ms;
      case Kind::kOr:
      case Kind::kAnd:
        return Connect(node, /*decisive=*/node.kind == Kind::kOr);
      default:
        return OfOperation(node, Of(node.operands[0]));
    }
  }

  Scalar Connect(const SqlNode& node, bool decisive) const {
    bool is_known = true;
    for (const SqlNode& operand : node.operands) {
      const Scalar value = Of(operand);
      if (value == Scalar(decisive)) return decisive;
      is_known = is_known && std::holds_alternative<bool>(value);
    }
    return is_known ? Scalar(!decisive) : Scalar();
  }

  Scalar OfOperation(const SqlNode& node, const Scalar& first) const {
    const bool is_null = std::holds_alternative<std::monostate>(first);
    if (node.kind == Kind::kIsNull) return is_null;
    if (is_null) return {};
    if (node.kind == Kind::kNot)
      return std::holds_alternative<bool>(first) ? Scalar(!std::get<bool>(first)) : Scalar();
    if (node.kind == Kind::kLike) {
      const auto* const text = std::get_if<std::string_view>(&first);
      return text == nullptr ? Scalar() : Scalar(MatchesPattern(*text, node.text, work));
    }
    if (node.kind == Kind::kIn) {
      Scalar result;  // Unknown if no value has a comparable type.
      for (const SqlNode& each : std::span(node.operands).subspan(1)) {
        const std::optional<std::partial_ordering> order = Compare(first, Of(each));
        if (order == std::partial_ordering::equivalent) return true;
        if (order) result = false;
      }
      return result;
    }
    const Scalar second = Of(node.operands[1]);
    return node.kind >= Kind::kAdd ? Calculate(node.kind, first, second)
                                   : Relate(node.kind, first, second);
  }

  const Sections& message;
  Filter::Work* work;
};

class SqlFilter final : public Filter {
 public:
  explicit SqlFilter(SqlNode root) : root_(std::move(root)) {}

 private:
  bool Matches(const Sections& message, Work* work) const override {
    return Evaluation{message, work}.Of(root_) == Scalar(true);
  }

  const SqlNode root_;
};

}  // namespace

absl::StatusOr<FilterPointer> MakeSqlFilter(std::string_view sql) {
  WARREN_ASSIGN_OR_RETURN(SqlNode root, ParseSql(sql));
  return std::make_shared<SqlFilter>(std::move(root));
}

}  // namespace warren::amqp10
