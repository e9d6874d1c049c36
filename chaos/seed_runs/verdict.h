// Verdict: collects the violations that oracles report.
#pragma once

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>
#include <utility>

namespace warren::seed_runs {

struct Violation {
  std::string rule;
  std::string details;
};

// The first line of `text` is the rule; the other lines are the details.
inline Violation ViolationOf(const std::string& text) {
  const size_t end = text.find('\n');
  const size_t rest = std::min(text.find_first_not_of(" \n", end), text.size());
  return {.rule = text.substr(0, end), .details = text.substr(rest)};
}

// Keeps only the first violation of a run, because later ones are usually its consequences.
class Verdict {
 public:
  void Violated(std::string rule, std::string details) {
    if (!first_.has_value()) first_ = {.rule = std::move(rule), .details = std::move(details)};
  }
  bool IsClean() const { return !first_.has_value(); }
  const std::optional<Violation>& first() const { return first_; }

 private:
  std::optional<Violation> first_;
};

}  // namespace warren::seed_runs
