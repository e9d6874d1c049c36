// Regular expressions of permissions and policies, with RabbitMQ's PCRE syntax.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace warren::cluster {

inline constexpr size_t kPatternBytesMax = 1024;

// The work that comparisons with patterns may still do. It counts steps instead of time, so that
// all replicas get the same result. A step takes at most about 100 ns.
class PatternBudget {
 public:
  // For a command or request that compares this number of names.
  static PatternBudget ForNames(size_t names) { return PatternBudget(2'000'000 + 2500 * names); }
  explicit PatternBudget(uint64_t steps) : left_(steps) {}

  // Returns false, and leaves nothing, if fewer steps are left.
  bool Spend(uint64_t steps) {
    const bool is_enough = steps <= left_;
    left_ = is_enough ? left_ - steps : 0;
    return is_enough;
  }
  uint64_t left() const { return left_; }

 private:
  uint64_t left_;
};

// A compiled regular expression. It matches anywhere in the text unless it contains ^ or $, and it
// matches bytes, not characters.
//
// Users control both the pattern and the text, so the work of a comparison is bounded:
// each step counts towards a budget. If RE2 can express the pattern, the steps grow only linearly
// with the text. Patterns with look-around or back references, and those that RE2 would answer
// wrongly, run in PCRE2 alone.
//
// Thread safety: immutable; may be used on several threads at the same time.
class Pattern {
 public:
  // Returns INVALID_ARGUMENT, with the position of the error, if the pattern is invalid or too
  // long.
  static absl::StatusOr<std::shared_ptr<const Pattern>> Compile(std::string_view pattern);

  ~Pattern();
  Pattern(const Pattern&) = delete;
  Pattern& operator=(const Pattern&) = delete;

  enum class Result : uint8_t { kNoMatch, kMatch, kAborted };
  // Returns kAborted if the budget is not sufficient.
  Result Compare(std::string_view text, PatternBudget* budget) const;
  // Has a budget for one comparison. An aborted comparison counts as no match.
  bool Matches(std::string_view text) const;
  const std::string& text() const { return text_; }
  // The pattern uses syntax that only PCRE 1 accepts. Nodes before protocol version 9 refuse it.
  bool has_old_syntax() const;

 private:
  struct Code;
  Pattern(std::string text, std::unique_ptr<Code> code);

  std::string text_;
  std::unique_ptr<Code> code_;
};

}  // namespace warren::cluster
