#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "absl/container/flat_hash_map.h"

#include "cluster/catalog/pattern.h"

namespace warren::cluster {

// Caches the most recently used compiled patterns. Invalid patterns are cached, too, so that they
// are not compiled repeatedly. Thread safety: use it on one thread.
class PatternCache {
 public:
  explicit PatternCache(size_t size_max) : size_max_(size_max) {}

  // Returns null if the pattern is invalid.
  std::shared_ptr<const Pattern> Get(std::string_view text);

  size_t size() const { return entries_.size(); }

 private:
  struct Entry {
    std::string text;
    std::shared_ptr<const Pattern> pattern;
  };

  size_t size_max_;
  std::list<Entry> entries_;  // The most recently used one first.
  // Refers to `entries_`.
  absl::flat_hash_map<std::string_view, std::list<Entry>::iterator> by_text_;
};

}  // namespace warren::cluster
