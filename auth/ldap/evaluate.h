// Evaluates a query for one request.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

#include "auth/ldap/directory.h"
#include "auth/ldap/query.h"
#include "auth/ldap/variables.h"

namespace warren::auth::ldap {

inline constexpr size_t kNestedGroupsMax = 2000;  // Of one user. More are an error.

struct Evaluation {
  Variables variables = {};
  Directory* directory = nullptr;    // May be null.
  std::string_view group_base = {};  // Where nested groups are searched.
  std::string* trace = nullptr;      // If set, the first steps and their results are appended.
};

// An error is neither true nor false: 'not' keeps it, and 'and' and 'or' keep it unless another
// part decides. So an error never grants anything that a result would have refused.
//   NOT_FOUND            An entry, an attribute or a row of `for` is missing, or a comparison is
//                        not possible. Asking again would not help.
//   FAILED_PRECONDITION  The result depends on the directory, which is null.
//   others               The directory could not answer.
absl::StatusOr<bool> Evaluate(const Query& query, const Evaluation& evaluation);

}  // namespace warren::auth::ldap
