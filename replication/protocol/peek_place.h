// The places of PeekMessage that name unacknowledged messages.
#pragma once

#include <cstdint>
#include <optional>

#include "queue/types.h"

namespace warren::replication {

// Only ready messages have a place in the order of delivery. A place with this bit names a leased
// message by its key. A leader of an earlier version finds no message there.
inline constexpr uint64_t kLeasedPlaceBit = uint64_t{1} << 63;

constexpr uint64_t PlaceOfLeased(queue::OrderKey key) { return kLeasedPlaceBit | key.value(); }

constexpr std::optional<queue::OrderKey> LeasedKeyAt(uint64_t place) {
  if (place < kLeasedPlaceBit) return std::nullopt;
  return queue::OrderKey(place - kLeasedPlaceBit);
}

}  // namespace warren::replication
