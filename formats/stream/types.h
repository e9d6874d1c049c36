// The positions and times of a stream.
#pragma once

#include <compare>
#include <cstdint>

#include "base/ordinal.h"

namespace warren::stream {

// The position of a message in its stream. Unlike other ordinals, 0 is a position: the first one.
using Offset = base::Ordinal<struct OffsetTag>;

// Chosen by a publisher for each message or sub-batch. 0 is a valid id.
using PublishingId = base::Ordinal<struct PublishingIdTag>;

struct Timestamp {
  int64_t ms = 0;  // Since 1970.
  friend constexpr auto operator<=>(const Timestamp&, const Timestamp&) = default;
};

}  // namespace warren::stream
