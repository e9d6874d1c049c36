// The durations of x-max-age, of the policy key max-age, and of x-stream-offset.
#pragma once

#include <chrono>
#include <optional>
#include <string_view>

namespace warren::stream {

// Longer durations are reduced to this one, so that calculations with times cannot overflow.
inline constexpr std::chrono::milliseconds kAgeMax = std::chrono::hours(24 * 365 * 1'000'000LL);

// Parses a decimal number above 0 and one unit: Y (365 days), M (30 days), D, h, m or s. Returns
// nullopt for any other text.
std::optional<std::chrono::milliseconds> ParseMaxAge(std::string_view text);

}  // namespace warren::stream
