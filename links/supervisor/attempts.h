#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "absl/time/time.h"

#include "links/link.h"

namespace warren::links {

// Decides when a link connects again, and which of the equivalent URIs of each end it uses.
//
// Delays double from kDelayMin up to the link's reconnect delay. So a link continues soon after a
// lost connection, and causes little load while a broker is down.
//
// A plain value.
class Attempts {
 public:
  static constexpr absl::Duration kDelayMin = absl::Milliseconds(200);
  // A frozen broker delays the attempt with the next URI for this long.
  static constexpr absl::Duration kOpenTimeoutMax = absl::Minutes(5);

  // `sources`, `destinations`: how many URIs each end has, at least 1. `seed` selects the URIs of
  // the first attempt.
  Attempts(size_t sources, size_t destinations, absl::Duration reconnect_delay, uint64_t seed);

  size_t uri(End end) const { return uris_[static_cast<size_t>(end)].now; }
  // Returns the time limit for connecting to the end. `first` is that of the first attempt. It
  // doubles with each OnTimeout(), up to kOpenTimeoutMax.
  absl::Duration OpenTimeout(End end, absl::Duration first) const;
  void OnTimeout(End end) { ++uris_[static_cast<size_t>(end)].timeouts; }
  // Makes the next delay and time limit the shortest ones. Call when the link runs well or an
  // operator restarts it.
  void Reset();
  // Selects the next URI of the end that has failed; of both ends if `end` is unknown. Returns the
  // delay before the next attempt, or nullopt if the link must not retry.
  std::optional<absl::Duration> OnFailed(std::optional<End> end);

 private:
  struct Uris {
    size_t count = 1;
    size_t now = 0;
    uint32_t timeouts = 0;  // Since Reset().
  };

  std::array<Uris, 2> uris_;
  const absl::Duration delay_max_;
  uint32_t failures_ = 0;  // Since Reset().
};

}  // namespace warren::links
