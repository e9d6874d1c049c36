// ScopePattern: one part of a scope, such as "orders-*" in "read:shop/orders-*".
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "auth/oauth/token.h"
#include "cluster/catalog/pattern.h"

namespace warren::auth::oauth {

enum class Syntax : uint8_t { kWildcard, kRegex };

// Matches whole names. {vhost} stands for the vhost of the request, and {NAME} for a claim. Both
// match literally, so a user who can choose a claim cannot widen the pattern.
//
// Thread safety: any thread.
class ScopePattern {
 public:
  // Returns nullopt if the pattern is invalid, or needs a claim that has no text. Subtracts its
  // size, with the values of the claims, from `bytes_left`; it is invalid if that becomes negative.
  static std::optional<ScopePattern> Parse(std::string_view text, Syntax syntax,
                                           const json::object& claims, ptrdiff_t* bytes_left);

  // Wildcards allocate no memory. Regular expressions do not match if the budget is not sufficient.
  bool Matches(std::string_view name, std::string_view vhost, cluster::PatternBudget* budget) const;
  bool matches_all() const { return matches_all_; }

 private:
  using Run = std::vector<std::string>;  // Texts, with the vhost between each two of them.
  class Regex;

  bool MatchesWildcards(std::string_view name, std::string_view vhost) const;

  std::vector<Run> runs_;         // With a star between each two of them.
  std::shared_ptr<Regex> regex_;  // Not null: replaces `runs_`.
  bool matches_all_ = false;
};

}  // namespace warren::auth::oauth
