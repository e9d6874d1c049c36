#include "links/supervisor/attempts.h"

#include <algorithm>

#include "base/rng.h"

namespace warren::links {
namespace {

absl::Duration Doubled(absl::Duration first, uint32_t times) {
  constexpr uint32_t kDoublingsMax = 20;
  return first * (int64_t{1} << std::min(times, kDoublingsMax));
}

}  // namespace

Attempts::Attempts(size_t sources, size_t destinations, absl::Duration reconnect_delay,
                   uint64_t seed)
    : delay_max_(reconnect_delay) {
  base::Rng random(seed);
  uris_[static_cast<size_t>(End::kSource)] = {.count = sources, .now = random.Below(sources)};
  uris_[static_cast<size_t>(End::kDestination)] = {.count = destinations,
                                                   .now = random.Below(destinations)};
}

absl::Duration Attempts::OpenTimeout(End end, absl::Duration first) const {
  const absl::Duration grown = Doubled(first, uris_[static_cast<size_t>(end)].timeouts);
  return std::max(first, std::min(kOpenTimeoutMax, grown));
}

void Attempts::Reset() {
  failures_ = 0;
  for (Uris& uris : uris_) uris.timeouts = 0;
}

std::optional<absl::Duration> Attempts::OnFailed(std::optional<End> end) {
  for (const End each : {End::kSource, End::kDestination}) {
    Uris& uris = uris_[static_cast<size_t>(each)];
    if (!end || *end == each) uris.now = (uris.now + 1) % uris.count;
  }
  if (delay_max_ <= absl::ZeroDuration()) return std::nullopt;
  return std::min(delay_max_, Doubled(kDelayMin, failures_++));
}

}  // namespace warren::links
