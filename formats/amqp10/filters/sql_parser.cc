#include "formats/amqp10/filters/sql_parser.h"

#include <algorithm>
#include <array>
#include <span>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"

#include "base/text/hex.h"
#include "base/text/text.h"
#include "base/text/utf8.h"

namespace warren::amqp10 {
namespace {

using Kind = SqlNode::Kind;
using Operator = std::pair<std::string_view, Kind>;

constexpr size_t kSqlBytesMax = 4096;
constexpr size_t kTokensMax = 200;

constexpr auto kComparisons = std::to_array<Operator>({{"=", Kind::kEqual},
                                                       {"<>", Kind::kUnequal},
                                                       {"!=", Kind::kUnequal},
                                                       {"<", Kind::kLess},
                                                       {"<=", Kind::kLessOrEqual},
                                                       {">", Kind::kGreater},
                                                       {">=", Kind::kGreaterOrEqual}});
constexpr auto kSums = std::to_array<Operator>({{"+", Kind::kAdd}, {"-", Kind::kSubtract}});
constexpr auto kProducts = std::to_array<Operator>(
    {{"*", Kind::kMultiply}, {"/", Kind::kDivide}, {"%", Kind::kRemainder}});
constexpr auto kReserved = std::to_array<std::string_view>(
    {"AND", "OR", "NOT", "LIKE", "ESCAPE", "IN", "IS", "NULL", "BETWEEN", "EXISTS"});

bool IsDigit(char c) { return absl::ascii_isdigit(static_cast<unsigned char>(c)); }
bool IsInName(char c) {
  return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '_' || (c & 0x80) != 0;
}

// Returns the size of the quoted text at the beginning of `sql`, in which `close` is doubled. 0 if
// it has no end.
size_t SizeOfQuoted(std::string_view sql, char close) {
  for (size_t at = 1; at < sql.size(); ++at) {
    if (sql[at] != close) continue;
    if (++at == sql.size() || sql[at] != close) return at;
  }
  return 0;
}

std::string Unquoted(std::string_view token) {
  std::string text;
  for (size_t at = 1; at + 1 < token.size(); ++at) {
    text += token[at];
    const bool is_quote = token[at] == token.back() || token[at] == token.front();
    if (is_quote && at + 2 < token.size() && token[at + 1] == token[at]) ++at;
  }
  return text;
}

// Returns 0 if `sql` does not begin with a token.
size_t SizeOfToken(std::string_view sql) {
  if (sql[0] == '\'' || sql[0] == '"') return SizeOfQuoted(sql, sql[0]);
  if (sql[0] == '[') return SizeOfQuoted(sql, ']');
  for (const std::string_view pair : {"<>", "!=", "<=", ">="}) {
    if (sql.starts_with(pair)) return pair.size();
  }
  const bool is_decimal = IsDigit(sql[0]) && !sql.starts_with("0x");
  size_t size = 0;
  for (; size < sql.size(); ++size) {
    const bool is_exponent =
        is_decimal && size > 0 && (sql[size - 1] == 'E' || sql[size - 1] == 'e');
    const bool is_sign = is_exponent && (sql[size] == '-' || sql[size] == '+');
    if (!IsInName(sql[size]) && sql[size] != '.' && !is_sign) break;
  }
  return std::max<size_t>(size, 1);
}

template <typename... Operands>
SqlNode NodeOf(Kind kind, Operands... operands) {
  SqlNode node{.kind = kind};
  (node.operands.push_back(std::move(operands)), ...);
  return node;
}

// After the first fault, no tokens are left, so all functions return soon.
class SqlParser {
 public:
  absl::StatusOr<SqlNode> Parse(std::string_view sql) {
    Split(sql);
    SqlNode root = Or();
    if (next_ < tokens_.size()) FailAtNext();
    if (!fault_.empty()) return absl::InvalidArgumentError(fault_);
    return root;
  }

 private:
  void Split(std::string_view sql) {
    if (sql.size() > kSqlBytesMax || !base::IsUtf8(sql))
      return Fail(absl::StrCat("it must be UTF-8 text of at most ", kSqlBytesMax, " bytes"));
    while (!sql.empty()) {
      const bool is_space = absl::ascii_isspace(static_cast<unsigned char>(sql[0]));
      const size_t size = is_space ? 1 : SizeOfToken(sql);
      if (size == 0) return Fail("a quotation has no end");
      if (!is_space) tokens_.push_back(sql.substr(0, size));
      sql.remove_prefix(size);
    }
    if (tokens_.size() > kTokensMax) Fail(absl::StrCat("it has more than ", kTokensMax, " tokens"));
  }

  void Fail(const std::string& why) {
    if (fault_.empty()) fault_ = why;
    tokens_.clear();
  }
  void FailAtNext() {
    Fail(Peek().empty() ? "it ends too early"
                        : absl::StrCat("unexpected '", base::Text(Peek()), "'"));
  }
  std::string_view Peek() const { return next_ < tokens_.size() ? tokens_[next_] : ""; }
  bool Take(std::string_view token) {
    if (Peek() != token) return false;
    ++next_;
    return true;
  }
  void Expect(std::string_view token) {
    if (!Take(token)) FailAtNext();
  }
  std::optional<Kind> TakeOneOf(std::span<const Operator> operators) {
    for (const auto& [token, kind] : operators) {
      if (Take(token)) return kind;
    }
    return std::nullopt;
  }

  SqlNode Chain(std::span<const Operator> operators, SqlNode (SqlParser::*operand)()) {
    SqlNode left = (this->*operand)();
    while (const std::optional<Kind> kind = TakeOneOf(operators)) {
      SqlNode right = (this->*operand)();
      left = NodeOf(*kind, std::move(left), std::move(right));
    }
    return left;
  }
  SqlNode Or() { return Chain(std::array{Operator("OR", Kind::kOr)}, &SqlParser::And); }
  SqlNode And() { return Chain(std::array{Operator("AND", Kind::kAnd)}, &SqlParser::Not); }
  SqlNode Not() { return Take("NOT") ? NodeOf(Kind::kNot, Not()) : Test(); }
  SqlNode Sum() { return Chain(kSums, &SqlParser::Product); }
  SqlNode Product() { return Chain(kProducts, &SqlParser::Signed); }
  SqlNode Signed() {
    const std::optional<Kind> sign = TakeOneOf(kSums);
    return sign ? NodeOf(*sign, SqlNode{.constant = int64_t{0}}, Signed()) : Primary();
  }

  SqlNode Test() {
    SqlNode node = Sum();
    if (const std::optional<Kind> kind = TakeOneOf(kComparisons))
      return NodeOf(*kind, std::move(node), Sum());
    const bool has_is = Take("IS");
    const bool is_negated = Take("NOT");
    if (has_is) {
      Expect("NULL");
      node = NodeOf(Kind::kIsNull, std::move(node));
    } else if (Take("LIKE")) {
      node = NodeOf(Kind::kLike, std::move(node));
      node.text = Pattern();
    } else if (Take("IN")) {
      node = NodeOf(Kind::kIn, std::move(node));
      Expect("(");
      do {
        node.operands.push_back(Sum());
      } while (Take(","));
      Expect(")");
    } else if (is_negated) {
      FailAtNext();
    }
    return is_negated ? NodeOf(Kind::kNot, std::move(node)) : std::move(node);
  }

  std::string Text() {
    SqlNode literal = Primary();
    if (literal.kind != Kind::kText) Fail("LIKE and ESCAPE need a quoted text");
    return std::move(literal.text);
  }

  std::string Pattern() {
    const std::string given = Text();
    const std::string escape = Take("ESCAPE") ? Text() : "";
    const auto begins_character = [](char c) { return (c & 0xc0) != 0x80; };
    if (std::ranges::count_if(escape, begins_character) > 1) Fail("ESCAPE needs one character");
    std::string pattern;
    for (size_t at = 0; at < given.size(); ++at) {
      if (!escape.empty() && given.compare(at, escape.size(), escape) == 0 &&
          at + escape.size() < given.size()) {
        at += escape.size();
        pattern += given[at];
      } else {
        pattern += given[at] == '%'   ? SqlNode::kAnyText
                   : given[at] == '_' ? SqlNode::kAnyCharacter
                                      : given[at];
      }
    }
    return pattern;
  }

  SqlNode Primary() {
    if (Take("(")) {
      SqlNode inner = Or();
      Expect(")");
      return inner;
    }
    const std::string_view token = Peek();
    const bool is_quoted = !token.empty() && std::string_view("'\"[").contains(token[0]);
    if (!is_quoted &&
        (token.empty() || !IsInName(token[0]) || std::ranges::count(kReserved, token) > 0)) {
      FailAtNext();
      return {};
    }
    ++next_;
    if (token[0] == '[') return {.kind = Kind::kField, .field = {.key = Unquoted(token)}};
    if (is_quoted) return {.kind = Kind::kText, .text = Unquoted(token)};
    if (IsDigit(token[0])) return Number(token);
    if (token == "TRUE" || token == "FALSE") return {.constant = token == "TRUE"};
    if (token != "UTC" || !Take("(")) return {.kind = Kind::kField, .field = Field(token)};
    Expect(")");
    return {.kind = Kind::kNow};
  }

  SqlNode Number(std::string_view token) {
    int64_t integer = 0;
    double number = 0;
    if (token.starts_with("0x")) {
      if (const auto bytes = base::DecodeHex(token.substr(2)); bytes && !bytes->empty())
        return {.kind = Kind::kBinary, .text = *bytes};
    } else if (absl::SimpleAtoi(base::Text(token), &integer)) {
      return {.constant = integer};
    } else if (absl::SimpleAtod(base::Text(token), &number)) {
      return {.constant = number};
    }
    Fail(absl::StrCat("'", base::Text(token), "' is not a number"));
    return {};
  }

  FieldName Field(std::string_view token) {
    const size_t dot = token.find('.');
    if (dot == std::string_view::npos) return {.key = std::string(token)};
    const std::string_view section = token.substr(0, dot);
    std::string name(token.substr(dot + 1));
    if (name.empty() && Peek().starts_with('[')) name = Unquoted(tokens_[next_++]);
    if (section == "a" || section == "application_properties") return {.key = name};
    if ((section == "h" || section == "header") && name == "priority")
      return FieldName::OfPriority();
    const std::optional<FieldName> property = FieldName::OfProperty(name);
    if (property && (section == "p" || section == "properties")) return *property;
    Fail(absl::StrCat("a filter cannot read '", base::Text(token), "'"));
    return {};
  }

  std::vector<std::string_view> tokens_;
  size_t next_ = 0;
  std::string fault_;
};

}  // namespace

absl::StatusOr<SqlNode> ParseSql(std::string_view sql) { return SqlParser().Parse(sql); }

}  // namespace warren::amqp10
