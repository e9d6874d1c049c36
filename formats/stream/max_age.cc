#include "formats/stream/max_age.h"

#include <algorithm>

namespace warren::stream {
namespace {

std::optional<std::chrono::milliseconds> AgeUnit(char letter) {
  constexpr std::chrono::hours kDay(24);
  switch (letter) {
    case 'Y':
      return 365 * kDay;
    case 'M':
      return 30 * kDay;
    case 'D':
      return kDay;
    case 'h':
      return std::chrono::hours(1);
    case 'm':
      return std::chrono::minutes(1);
    case 's':
      return std::chrono::seconds(1);
    default:
      return std::nullopt;
  }
}

}  // namespace

std::optional<std::chrono::milliseconds> ParseMaxAge(std::string_view text) {
  if (text.empty()) return std::nullopt;
  const std::optional<std::chrono::milliseconds> unit = AgeUnit(text.back());
  if (!unit) return std::nullopt;
  text.remove_suffix(1);
  std::chrono::milliseconds age(0);
  for (const char digit : text) {
    if (digit < '0' || digit > '9') return std::nullopt;
    age = std::min(10 * age + (digit - '0') * *unit, kAgeMax);
  }
  if (age.count() == 0) return std::nullopt;
  return age;
}

}  // namespace warren::stream
