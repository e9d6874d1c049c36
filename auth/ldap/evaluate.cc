#include "auth/ldap/evaluate.h"

#include <set>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

#include "base/status_macros.h"
#include "cluster/access/pattern_cache.h"

namespace warren::auth::ldap {
namespace {

constexpr size_t kTraceBytesMax = 1000;
constexpr size_t kGroupsPerSearch = 50;
constexpr size_t kPatternsPerThread = 256;
// Without a directory, the caller may be a shard.
constexpr uint64_t kShardStepsMax = 100'000;
constexpr uint64_t kWorkerStepsMax = 10'000'000;

class Evaluator {
 public:
  explicit Evaluator(const Evaluation& evaluation)
      : in_(evaluation), budget_(in_.directory == nullptr ? kShardStepsMax : kWorkerStepsMax) {}

  absl::StatusOr<bool> Run(const Query& query) {
    switch (query.kind) {
      case Query::Kind::kTrue:
      case Query::Kind::kFalse:
        return Traced("constant", {}, query.kind == Query::Kind::kTrue);
      case Query::Kind::kExists:
        return Traced("exists", {&query.left}, Exists(query));
      case Query::Kind::kInGroup:
        return Traced("in_group", {&query.left}, InGroup(query));
      case Query::Kind::kInGroupNested:
        return Traced("in_group_nested", {&query.left}, InGroupNested(query));
      case Query::Kind::kEquals:
        return Traced("equals", {&query.left, &query.right}, Compare(query));
      case Query::Kind::kMatch:
        return Traced("match", {&query.left, &query.right}, Compare(query));
      case Query::Kind::kFor:
        return Select(query);
      case Query::Kind::kNot: {
        WARREN_ASSIGN_OR_RETURN(const bool result, Run(query.parts[0]));
        return Traced("not", {}, !result);
      }
      case Query::Kind::kAnd:
      case Query::Kind::kOr:
        break;
    }
    return Combine(query);
  }

 private:
  using Texts = std::vector<std::string>;

  absl::StatusOr<bool> Traced(const char* step, std::initializer_list<const Operand*> operands,
                              absl::StatusOr<bool> result) const {
    if (in_.trace == nullptr || in_.trace->size() > kTraceBytesMax) return result;
    absl::StrAppend(in_.trace, in_.trace->empty() ? "" : "; ", step);
    for (const Operand* const operand : operands) {
      const bool is_entry = !operand->attribute.empty();
      if (is_entry && operands.size() > 1)
        absl::StrAppend(in_.trace, " ", operand->attribute, " of");
      const Escaping escaping = is_entry ? Escaping::kDn : Escaping::kNone;
      absl::StrAppend(in_.trace, " \"", Fill(operand->pattern, in_.variables, escaping), "\"");
    }
    absl::StrAppend(in_.trace, ": ",
                    !result.ok() ? result.status().message() : (*result ? "true" : "false"));
    return result;
  }

  static absl::Status DependsOnKey() { return absl::NotFoundError("depends on the routing key"); }

  absl::StatusOr<std::string> Filled(const Operand& operand, Escaping escaping) const {
    if (in_.variables.is_for_every_key && absl::StrContains(operand.pattern, "${routing_key}")) {
      return DependsOnKey();
    }
    return Fill(operand.pattern, in_.variables, escaping);
  }

  // Runs `search` on the entry that the operand names.
  absl::StatusOr<std::vector<Entry>> FindAt(const Operand& operand, Search search) const {
    WARREN_ASSIGN_OR_RETURN(search.base, Filled(operand, Escaping::kDn));
    if (in_.directory == nullptr) return absl::FailedPreconditionError("needs the server");
    return in_.directory->Find(search);
  }

  absl::StatusOr<Entry> Read(const Operand& operand, const std::string& wanted) const {
    WARREN_ASSIGN_OR_RETURN(std::vector<Entry> found, FindAt(operand, {.wanted = wanted}));
    if (found.empty()) return absl::NotFoundError("the entry cannot be read");
    return std::move(found.front());
  }

  absl::StatusOr<bool> Exists(const Query& query) const {
    WARREN_RETURN_IF_ERROR(Read(query.left, "").status());
    return true;
  }

  std::string UserDn() const { return std::string(in_.variables.user_dn.value_or("")); }

  absl::StatusOr<bool> InGroup(const Query& query) const {
    const auto found = FindAt(query.left, {.compared = query.left.attribute, .values = {UserDn()}});
    if (!found.ok()) return found.status();
    return !found->empty();
  }

  // Walks from the user to its groups, and from those to their groups. The wanted group is read
  // first, so that only DNs in the server's spelling are compared.
  absl::StatusOr<bool> InGroupNested(const Query& query) const {
    WARREN_ASSIGN_OR_RETURN(const Entry wanted, Read(query.left, ""));
    Search search{
        .base = std::string(in_.group_base),
        .scope = query.is_single_level ? Search::Scope::kSingleLevel : Search::Scope::kSubtree,
        .compared = query.left.attribute};
    std::set<std::string> seen;
    Texts waiting = {UserDn()};
    while (!waiting.empty()) {
      for (search.values.clear(); !waiting.empty() && search.values.size() < kGroupsPerSearch;) {
        search.values.push_back(std::move(waiting.back()));
        waiting.pop_back();
      }
      WARREN_ASSIGN_OR_RETURN(const std::vector<Entry> groups, in_.directory->Find(search));
      for (const Entry& group : groups) {
        if (absl::EqualsIgnoreCase(group.dn, wanted.dn)) return true;
        if (seen.insert(group.dn).second) waiting.push_back(group.dn);
      }
      if (seen.size() > kNestedGroupsMax) {
        return absl::ResourceExhaustedError(
            absl::StrCat("the user is in more than ", kNestedGroupsMax,
                         " groups; set a narrower auth_ldap.group_lookup_base"));
      }
    }
    return false;
  }

  absl::StatusOr<Texts> ValuesOf(const Operand& operand, Escaping escaping) const {
    if (operand.attribute.empty()) {
      WARREN_ASSIGN_OR_RETURN(std::string text, Filled(operand, escaping));
      return Texts{std::move(text)};
    }
    WARREN_ASSIGN_OR_RETURN(Entry entry, Read(operand, operand.attribute));
    if (entry.values.empty()) return absl::NotFoundError("the entry has no such attribute");
    return std::move(entry.values);
  }

  absl::StatusOr<bool> Matches(const std::string& text, const std::string& regex) {
    thread_local cluster::PatternCache patterns(kPatternsPerThread);
    const auto pattern = patterns.Get(regex);
    if (pattern == nullptr) return absl::NotFoundError("the regular expression is invalid");
    const cluster::Pattern::Result result = pattern->Compare(text, &budget_);
    if (result == cluster::Pattern::Result::kAborted) {
      return absl::NotFoundError("the regular expression takes too many steps");
    }
    return result == cluster::Pattern::Result::kMatch;
  }

  absl::StatusOr<bool> Compare(const Query& query) {
    const bool is_match = query.kind == Query::Kind::kMatch;
    const bool has_strings = query.left.attribute.empty() && query.right.attribute.empty();
    // These hold for every routing key.
    if (is_match && has_strings && (query.right.pattern == ".*" || query.right.pattern == "^.*")) {
      return true;
    }
    WARREN_ASSIGN_OR_RETURN(const Texts lefts, ValuesOf(query.left, Escaping::kNone));
    WARREN_ASSIGN_OR_RETURN(const Texts rights,
                            ValuesOf(query.right, is_match ? Escaping::kRegex : Escaping::kNone));
    if (!is_match && lefts == rights) return true;
    if (lefts.size() > 1 && rights.size() > 1) {
      return absl::NotFoundError("both sides have several values");
    }
    absl::StatusOr<bool> result = false;
    for (const std::string& left : lefts) {
      for (const std::string& right : rights) {
        const absl::StatusOr<bool> one = is_match ? Matches(left, right) : left == right;
        if (one.value_or(false)) return true;
        if (!one.ok()) result = one;
      }
    }
    return result;
  }

  absl::StatusOr<bool> Select(const Query& query) {
    for (size_t i = 0; i < query.rows.size(); ++i) {
      const auto& [variable, wanted] = query.rows[i];
      if (variable == "routing_key" && in_.variables.is_for_every_key) {
        return Traced("for", {}, DependsOnKey());
      }
      const Variables::Value value = in_.variables.Find(variable);
      if (!value.has_value()) {
        return Traced("for", {}, absl::NotFoundError("the request has no " + variable));
      }
      if (*value == wanted) return Run(query.parts[i]);
    }
    return Traced("for", {}, absl::NotFoundError("no row applies"));
  }

  absl::StatusOr<bool> Combine(const Query& query) {
    const bool decisive = query.kind == Query::Kind::kOr;
    absl::StatusOr<bool> result = !decisive;
    for (const Query& part : query.parts) {
      absl::StatusOr<bool> one = Run(part);
      if (one.ok() ? *one == decisive : absl::IsUnavailable(one.status())) return one;
      // NOT_FOUND is final, so it must not hide a part that is still open.
      if (!one.ok() && (result.ok() || absl::IsNotFound(result.status()))) result = std::move(one);
    }
    return result;
  }

  const Evaluation& in_;
  cluster::PatternBudget budget_;
};

}  // namespace

absl::StatusOr<bool> Evaluate(const Query& query, const Evaluation& evaluation) {
  return Evaluator(evaluation).Run(query);
}

}  // namespace warren::auth::ldap
