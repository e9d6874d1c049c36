#include "auth/ldap/query.h"

#include <algorithm>
#include <span>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"

#include "auth/ldap/term.h"
#include "auth/ldap/variables.h"
#include "base/status_macros.h"
#include "cluster/catalog/pattern.h"

namespace warren::auth::ldap {
namespace {

using Terms = std::span<const Term>;

bool IsAtom(const Term& term, std::string_view text) {
  return term.kind == Term::Kind::kAtom && term.text == text;
}

bool IsText(const Term& term) {
  return term.kind == Term::Kind::kString || term.kind == Term::Kind::kBinary;
}

// Returns whether the term is a tuple of `size` items that begins with an atom.
bool IsTagged(const Term& term, size_t size) {
  return term.kind == Term::Kind::kTuple && term.items.size() == size && size > 0 &&
         term.items[0].kind == Term::Kind::kAtom;
}

// Reads a DN and an optional attribute.
absl::StatusOr<Operand> ReadEntry(Terms terms) {
  if (!IsText(terms[0])) return SyntaxError("a DN in double quotes", terms[0].source);
  if (terms.size() == 1) return Operand{terms[0].text, "member"};
  if (IsText(terms[1]) && IsAttributeName(terms[1].text)) {
    return Operand{terms[0].text, terms[1].text};
  }
  return SyntaxError("the name of an attribute in double quotes", terms[1].source);
}

absl::StatusOr<Operand> ReadOperand(const Term& term) {
  if (IsTagged(term, 3) && term.items[0].text == "attribute") {
    return ReadEntry(Terms(term.items).subspan(1));
  }
  const Term& text = IsTagged(term, 2) && term.items[0].text == "string" ? term.items[1] : term;
  if (IsText(text)) return Operand{.pattern = text.text};
  return SyntaxError(R"("TEXT", {string, "TEXT"} or {attribute, "DN", "NAME"})", term.source);
}

absl::StatusOr<Query> ReadComparison(Query::Kind kind, Terms terms) {
  Query query{.kind = kind};
  WARREN_ASSIGN_OR_RETURN(query.left, ReadOperand(terms[0]));
  WARREN_ASSIGN_OR_RETURN(query.right, ReadOperand(terms[1]));
  if (kind == Query::Kind::kEquals || !query.right.attribute.empty()) return query;
  const Variables sample = {"d\\u", "x", "x", "x", "x", "x", "x"};
  const auto regex = cluster::Pattern::Compile(Fill(query.right.pattern, sample, Escaping::kRegex));
  if (regex.ok()) return query;
  return SyntaxError(absl::StrCat("a regular expression (", regex.status().message(), ")"),
                     terms[1].source);
}

absl::StatusOr<Query> ReadLookup(Query::Kind kind, Terms terms) {
  Query query{.kind = kind};
  WARREN_ASSIGN_OR_RETURN(query.left, ReadEntry(terms));
  if (terms.size() < 3 || IsAtom(terms[2], "subtree")) return query;
  for (const char* const name : {"single_level", "singlelevel", "one_level", "onelevel"}) {
    query.is_single_level |= IsAtom(terms[2], name);
  }
  if (!query.is_single_level) return SyntaxError("subtree or single_level", terms[2].source);
  return query;
}

// In RabbitMQ, a value of another type never matches. Here it would match, and grant more.
absl::StatusOr<Query::Row> ReadRow(const Term& term) {
  if (!IsTagged(term, 3)) return SyntaxError("{VARIABLE, VALUE, QUERY}", term.source);
  const std::string& variable = term.items[0].text;
  const Term& value = term.items[1];
  if (variable == "permission" || variable == "resource") {
    if (value.kind != Term::Kind::kAtom) return SyntaxError("a word without quotes", value.source);
  } else if (value.kind != Term::Kind::kBinary && !(variable == "user_dn" && IsText(value))) {
    return SyntaxError(R"(<<"TEXT">>)", value.source);
  }
  return Query::Row{variable, value.text};
}

absl::StatusOr<Query> ReadQuery(const Term& term);

absl::StatusOr<Query> ReadParts(Query::Kind kind, Terms terms) {
  Query query{.kind = kind};
  for (const Term& term : terms) {
    const bool is_row = kind == Query::Kind::kFor;
    if (is_row) {
      WARREN_ASSIGN_OR_RETURN(query.rows.emplace_back(), ReadRow(term));
    }
    WARREN_ASSIGN_OR_RETURN(query.parts.emplace_back(), ReadQuery(is_row ? term.items[2] : term));
  }
  return query;
}

absl::StatusOr<Query> ReadQuery(const Term& term) {
  using Kind = Query::Kind;
  if (!IsTagged(term, term.items.size())) {
    return SyntaxError("a query such as {constant, true}", term.source);
  }
  const Terms rest = Terms(term.items).subspan(1);
  const auto is = [&](std::string_view name, size_t min, size_t max) {
    return term.items[0].text == name && rest.size() >= min && rest.size() <= max;
  };
  if (is("constant", 1, 1) && IsAtom(rest[0], "true")) return Query{.kind = Kind::kTrue};
  if (is("constant", 1, 1) && IsAtom(rest[0], "false")) return Query{.kind = Kind::kFalse};
  if (is("exists", 1, 1)) return ReadLookup(Kind::kExists, rest);
  if (is("in_group", 1, 2)) return ReadLookup(Kind::kInGroup, rest);
  if (is("in_group_nested", 1, 3)) return ReadLookup(Kind::kInGroupNested, rest);
  if (is("equals", 2, 2)) return ReadComparison(Kind::kEquals, rest);
  if (is("match", 2, 2)) return ReadComparison(Kind::kMatch, rest);
  if (is("not", 1, 1)) return ReadParts(Kind::kNot, rest);
  const bool has_list = !rest.empty() && rest[0].kind == Term::Kind::kList;
  if (is("and", 1, 1) && has_list) return ReadParts(Kind::kAnd, rest[0].items);
  if (is("or", 1, 1) && has_list) return ReadParts(Kind::kOr, rest[0].items);
  if (is("for", 1, 1) && has_list) return ReadParts(Kind::kFor, rest[0].items);
  return SyntaxError(
      "constant, exists, in_group, in_group_nested, equals, match, for, 'not', 'and' or 'or', with "
      "the arguments in docs/authentication.md,",
      term.source);
}

}  // namespace

bool Query::Uses(Kind other) const {
  return kind == other || std::any_of(parts.begin(), parts.end(),
                                      [other](const Query& part) { return part.Uses(other); });
}

absl::StatusOr<Query> ParseQuery(std::string_view text) {
  WARREN_ASSIGN_OR_RETURN(const Term term, ParseTerm(text));
  return ReadQuery(term);
}

absl::StatusOr<TagQueries> ParseTagQueries(std::string_view text) {
  WARREN_ASSIGN_OR_RETURN(const Term list, ParseTerm(text));
  if (list.kind != Term::Kind::kList) return SyntaxError("[{TAG, QUERY}, ...]", list.source);
  TagQueries queries;
  for (const Term& term : list.items) {
    if (!IsTagged(term, 2)) return SyntaxError("{TAG, QUERY}", term.source);
    WARREN_ASSIGN_OR_RETURN(Query query, ReadQuery(term.items[1]));
    queries.emplace_back(term.items[0].text, std::move(query));
  }
  return queries;
}

bool IsAttributeName(std::string_view text) {
  return !text.empty() && std::all_of(text.begin(), text.end(), [](unsigned char c) {
    return absl::ascii_isalnum(c) || c == '-' || c == '.' || c == ';';
  });
}

}  // namespace warren::auth::ldap
