#include "base/text/spelling.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace warren::base {

size_t EditDistance(std::string_view a, std::string_view b) {
  std::vector<size_t> row(b.size() + 1);
  for (size_t j = 0; j <= b.size(); ++j) row[j] = j;
  for (size_t i = 1; i <= a.size(); ++i) {
    size_t diagonal = std::exchange(row[0], i);
    for (size_t j = 1; j <= b.size(); ++j) {
      const size_t replaced = diagonal + (a[i - 1] == b[j - 1] ? 0 : 1);
      diagonal = row[j];
      row[j] = std::min({replaced, row[j] + 1, row[j - 1] + 1});
    }
  }
  return row[b.size()];
}

std::string_view NearestWord(std::string_view word, std::span<const std::string_view> words) {
  // Longer than any known word, so not similar to any.
  constexpr size_t kLookedAtMax = 100;
  if (word.size() > kLookedAtMax) return {};
  std::string_view nearest;
  size_t nearest_distance = std::max<size_t>(word.size() / 3, 1) + 1;
  for (const std::string_view each : words) {
    const size_t distance = EditDistance(word, each);
    if (distance >= nearest_distance) continue;
    nearest_distance = distance;
    nearest = each;
  }
  return nearest;
}

}  // namespace warren::base
