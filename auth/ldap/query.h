// Query: a rule in the query language of RabbitMQ's LDAP plugin. See docs/authentication.md.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"

namespace warren::auth::ldap {

// The string `pattern`, or if `attribute` is set, this attribute of the entry `pattern`.
struct Operand {
  std::string pattern = {};
  std::string attribute = {};
};

struct Query {
  enum class Kind : uint8_t {
    kTrue,
    kFalse,
    kExists,         // `left` is the entry.
    kInGroup,        // `left` is the attribute that lists the group's members.
    kInGroupNested,  // Likewise.
    kEquals,
    kMatch,  // `right` is the regular expression.
    kFor,    // The first row whose variable has its value selects the part with the same index.
    kNot,
    kAnd,
    kOr,
  };
  struct Row {
    std::string variable;
    std::string value;
  };

  Kind kind = Kind::kTrue;
  Operand left = {};
  Operand right = {};
  bool is_single_level = false;  // Nested groups are only searched directly below their base.
  std::vector<Row> rows = {};
  std::vector<Query> parts = {};

  bool Uses(Kind other) const;
};
using TagQueries = std::vector<std::pair<std::string, Query>>;

// Both return INVALID_ARGUMENT with the expected form and the place of the error.
absl::StatusOr<Query> ParseQuery(std::string_view text);
absl::StatusOr<TagQueries> ParseTagQueries(std::string_view text);

// Returns whether `text` is the name or OID of an attribute, and so cannot change a filter.
bool IsAttributeName(std::string_view text);

}  // namespace warren::auth::ldap
