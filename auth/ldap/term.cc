#include "auth/ldap/term.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"

#include "base/status_macros.h"
#include "base/text/text.h"

namespace warren::auth::ldap {
namespace {

class TermParser {
 public:
  explicit TermParser(std::string_view text) : rest_(text) {}

  absl::StatusOr<Term> ParseAll() {
    WARREN_ASSIGN_OR_RETURN(Term term, Parse(1));
    Take(".");
    if (!SkipSpace().empty()) return SyntaxError("the end of the query", rest_);
    return term;
  }

 private:
  std::string_view SkipSpace() {
    bool is_comment = false;
    for (; !rest_.empty(); rest_.remove_prefix(1)) {
      const char c = rest_.front();
      is_comment = c == '%' || (is_comment && c != '\n');
      if (!is_comment && !absl::ascii_isspace(static_cast<unsigned char>(c))) break;
    }
    return rest_;
  }

  bool Take(std::string_view token) {
    if (!SkipSpace().starts_with(token)) return false;
    rest_.remove_prefix(token.size());
    return true;
  }

  absl::StatusOr<Term> Parse(int depth) {
    Term term{.source = SkipSpace()};
    if (depth > kTermDepthMax) {
      return SyntaxError(absl::StrCat("at most ", kTermDepthMax, " levels of brackets"), rest_);
    }
    if (Take("{") || Take("[")) {
      term.kind = term.source.front() == '{' ? Term::Kind::kTuple : Term::Kind::kList;
      WARREN_RETURN_IF_ERROR(ParseItems(depth, &term));
    } else if (Take("<<")) {
      term.kind = Term::Kind::kBinary;
      WARREN_RETURN_IF_ERROR(ParseStrings(&term.text));
      Take("/utf8");
      if (!Take(">>")) return SyntaxError("a string and >>", rest_);
    } else if (rest_.starts_with('"')) {
      term.kind = Term::Kind::kString;
      WARREN_RETURN_IF_ERROR(ParseStrings(&term.text));
    } else if (Take("'")) {
      WARREN_RETURN_IF_ERROR(ParseQuoted('\'', &term.text));
    } else {
      for (; !rest_.empty() && IsOfAtom(rest_.front()); rest_.remove_prefix(1)) {
        term.text.push_back(rest_.front());
      }
      if (term.text.empty()) return SyntaxError("a word, a string, { or [", rest_);
    }
    return term;
  }

  static bool IsOfAtom(char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '_' || c == '@';
  }

  absl::Status ParseItems(int depth, Term* term) {
    const char* const end = term->kind == Term::Kind::kTuple ? "}" : "]";
    while (!Take(end)) {
      if (!term->items.empty() && !Take(",")) {
        return SyntaxError(absl::StrCat("a comma or ", end), rest_);
      }
      WARREN_ASSIGN_OR_RETURN(term->items.emplace_back(), Parse(depth + 1));
    }
    return absl::OkStatus();
  }

  // Adjacent strings are one string.
  absl::Status ParseStrings(std::string* text) {
    while (Take("\"")) WARREN_RETURN_IF_ERROR(ParseQuoted('"', text));
    return absl::OkStatus();
  }

  absl::Status ParseQuoted(char quote, std::string* text) {
    const std::string_view start = rest_;
    while (!rest_.empty()) {
      char c = rest_.front();
      rest_.remove_prefix(1);
      if (c == quote) return absl::OkStatus();
      if (c == '\\' && !rest_.empty()) {
        WARREN_ASSIGN_OR_RETURN(c, ParseEscape());
      }
      text->push_back(c);
    }
    return SyntaxError("a closing quotation mark for the text", start);
  }

  // As in Erlang, "\." is a dot, and "\d" is not a digit of a regular expression.
  absl::StatusOr<char> ParseEscape() {
    const char c = rest_.front();
    if (c != 'x' && c != '^' && (c < '0' || c > '7')) {
      rest_.remove_prefix(1);
      const size_t letter = std::string_view("bdefnrstv").find(c);
      return letter == std::string_view::npos ? c : "\b\x7f\x1b\f\n\r \t\v"[letter];
    }
    const std::string_view digits = c == 'x' ? rest_.substr(1, 2) : rest_.substr(0, 3);
    uint8_t byte = 0;
    const auto [end, error] =
        std::from_chars(digits.data(), digits.data() + digits.size(), byte, c == 'x' ? 16 : 8);
    if (error != std::errc()) return SyntaxError("an escape such as \\\\, \\n or \\x2C", rest_);
    rest_.remove_prefix(static_cast<size_t>(end - rest_.data()));
    return static_cast<char>(byte);
  }

  std::string_view rest_;
};

}  // namespace

absl::StatusOr<Term> ParseTerm(std::string_view text) {
  if (text.size() <= kTermBytesMax) return TermParser(text).ParseAll();
  return SyntaxError(absl::StrCat("at most ", kTermBytesMax, " bytes"), text);
}

std::string StringTerm(std::string_view text) {
  return absl::StrCat("\"", absl::StrReplaceAll(base::Text(text), {{"\\", "\\\\"}, {"\"", "\\\""}}),
                      "\"");
}

absl::Status SyntaxError(std::string_view expected, std::string_view source) {
  const std::string shown(source.substr(0, std::min<size_t>(source.find('\n'), 60)));
  return absl::InvalidArgumentError(absl::StrCat("expected ", base::Text(expected),
                                                 source.empty() ? " at the end" : " at: ", shown));
}

}  // namespace warren::auth::ldap
