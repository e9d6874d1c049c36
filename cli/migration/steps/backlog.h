// Backlog: sums up the messages that a step of a migration waits for.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"

namespace warren::cli {

class Backlog {
 public:
  // `messages` is nullopt if the count is unknown.
  void Add(const std::string& queue, std::optional<uint64_t> messages) {
    if (!messages) unknown_ = queue;
    if (messages > 0) example_ = queue;
    messages_ += messages.value_or(0);
  }

  // Returns an empty text only if all counts are known and 0.
  std::string ToText() const {
    if (messages_ > 0) return absl::StrCat(messages_, " messages to move, such as from ", example_);
    return unknown_.empty() ? "" : absl::StrCat(unknown_, " to report its length");
  }

 private:
  uint64_t messages_ = 0;
  std::string example_;  // A queue with messages.
  std::string unknown_;  // A queue without a count.
};

}  // namespace warren::cli
