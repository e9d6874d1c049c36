#include "auth/oauth/scope_pattern.h"

#include <algorithm>
#include <mutex>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

#include "base/text/percent_encoding.h"

namespace warren::auth::oauth {
namespace {

constexpr size_t kNowhere = std::string_view::npos;
constexpr uint64_t kStepsOfCompiling = 2000;

std::string EscapeForRegex(std::string_view text) {
  std::string escaped;
  for (const char c : text) {
    if (absl::ascii_ispunct(static_cast<unsigned char>(c))) escaped += '\\';
    escaped += c;
  }
  return escaped;
}

// Options, comments, callouts, recursion and verbs could change the meaning of the anchors.
bool HasControlGroup(std::string_view regex) {
  for (size_t at = regex.find("(?"); at != kNowhere; at = regex.find("(?", at + 1)) {
    if (regex.find_first_of(":=!<>", at + 2) != at + 2) return true;
  }
  return regex.find("(*") != kNowhere;
}

// Returns NAME if the text begins with {NAME}. Quantifiers such as {2,3} are not names.
std::string_view VariableAt(std::string_view text) {
  if (text.size() < 3 || text[0] != '{' || text[1] == ',' ||
      absl::ascii_isdigit(static_cast<unsigned char>(text[1]))) {
    return {};
  }
  const size_t end = text.find_first_of("{}", 1);
  return end != kNowhere && text[end] == '}' ? text.substr(1, end - 1) : std::string_view();
}

// Returns the end of the run if it is at this position of the name.
size_t EndOfRun(const std::vector<std::string>& run, std::string_view vhost, std::string_view name,
                size_t at) {
  for (size_t i = 0; i < 2 * run.size() - 1; ++i) {
    const std::string_view expected = i % 2 == 0 ? run[i / 2] : vhost;
    if (!name.substr(at).starts_with(expected)) return kNowhere;
    at += expected.size();
  }
  return at;
}

}  // namespace

// A connection uses one vhost, so only the expression for the last vhost is kept.
class ScopePattern::Regex {
 public:
  explicit Regex(Run run) : run_(std::move(run)), compiled_(Compile("")) {}

  bool Matches(std::string_view name, std::string_view vhost, cluster::PatternBudget* budget) {
    std::shared_ptr<const cluster::Pattern> pattern;
    {
      const std::lock_guard lock(mutex_);
      if (run_.size() > 1 && vhost != vhost_) {
        if (!budget->Spend(kStepsOfCompiling)) return false;
        compiled_ = Compile(vhost);
        vhost_ = vhost;
      }
      pattern = compiled_;
    }
    return pattern != nullptr && budget->left() > 0 &&
           pattern->Compare(name, budget) == cluster::Pattern::Result::kMatch;
  }

 private:
  std::shared_ptr<const cluster::Pattern> Compile(std::string_view vhost) const {
    const std::string text = absl::StrJoin(run_, EscapeForRegex(vhost));
    // "a)|(b" is valid only between the parentheses below, and would escape from the anchors.
    if (!cluster::Pattern::Compile(text).ok()) return nullptr;
    return cluster::Pattern::Compile(absl::StrCat("^(?:", text, ")\\z")).value_or(nullptr);
  }

  const Run run_;
  std::mutex mutex_;
  std::string vhost_;
  std::shared_ptr<const cluster::Pattern> compiled_;  // Null: invalid.
};

std::optional<ScopePattern> ScopePattern::Parse(std::string_view text, Syntax syntax,
                                                const json::object& claims, ptrdiff_t* bytes_left) {
  const bool is_regex = syntax == Syntax::kRegex;
  ScopePattern pattern;
  pattern.matches_all_ =
      is_regex ? text == ".*" : !text.empty() && text.find_first_not_of('*') == kNowhere;
  if (pattern.matches_all_) return pattern;
  if (is_regex && HasControlGroup(text)) return std::nullopt;
  std::vector<Run>& runs = pattern.runs_;
  runs.emplace_back(1);
  while (!text.empty()) {
    const std::string_view variable = VariableAt(text);
    size_t used = variable.empty() ? 1 : variable.size() + 2;
    std::string literal;
    if (variable == "vhost") {
      runs.back().emplace_back();
    } else if (!variable.empty()) {
      literal = TextIn(claims, variable);
      if (literal.empty()) return std::nullopt;  // "{team}*" must not match all names.
      if (is_regex) literal = EscapeForRegex(literal);
    } else if (is_regex) {
      literal = text.substr(0, text[0] == '\\' ? 2 : 1);
      used = literal.size();
    } else if (text[0] == '*') {
      runs.emplace_back(1);
    } else {
      used = text[0] == '%' ? 3 : 1;
      literal = text[0] == '+' ? " " : base::DecodePercent(text.substr(0, used)).value_or("");
      if (literal.empty()) return std::nullopt;
    }
    *bytes_left -= std::max<ptrdiff_t>(std::ssize(literal), 1);
    if (*bytes_left < 0) return std::nullopt;
    runs.back().back() += literal;
    text.remove_prefix(used);
  }
  if (is_regex) pattern.regex_ = std::make_shared<Regex>(std::move(runs.front()));
  return pattern;
}

bool ScopePattern::Matches(std::string_view name, std::string_view vhost,
                           cluster::PatternBudget* budget) const {
  if (matches_all_) return true;
  return regex_ != nullptr ? regex_->Matches(name, vhost, budget) : MatchesWildcards(name, vhost);
}

// As in RabbitMQ, a star ends at the first occurrence of the next run: "*foo" does not match
// "foofoo". Backtracking would grant more than RabbitMQ does.
bool ScopePattern::MatchesWildcards(std::string_view name, std::string_view vhost) const {
  size_t at = EndOfRun(runs_.front(), vhost, name, 0);
  for (size_t i = 1; i < runs_.size() && at != kNowhere; ++i) {
    const Run& run = runs_[i];
    if (i + 1 == runs_.size() && run.size() == 1 && run.front().empty()) return true;
    size_t begin = name.find(run.front(), at);
    at = kNowhere;
    while (begin != kNowhere && (at = EndOfRun(run, vhost, name, begin)) == kNowhere) {
      begin = name.find(run.front(), begin + 1);
    }
  }
  return at == name.size();
}

}  // namespace warren::auth::oauth
