// ExchangeKind: the routing algorithm of an exchange.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "cluster/catalog/records/records.h"

namespace warren::broker {

enum class ExchangeKind : uint8_t {
  kDefault,  // The exchange named "": routes to the queue with that name.
  kDirect,
  kFanout,
  kTopic,
  kHeaders,
  kConsistentHash,
  kModulusHash,
  kRandom,
  kLocalRandom,
  kRecentHistory,  // Like kFanout; see also recent_history.h.
  kNone,           // An unknown type from the catalog of a later version. Routes nothing.
};

// For x-delayed-message, returns the kind of its x-delayed-type.
ExchangeKind KindOf(const cluster::Exchange& exchange);

// Returns whether the exchange has the type x-delayed-message, which delays messages by their
// x-delay header. The queue implements the delay (queue::NewMessage::delay).
bool Delays(const cluster::Exchange& exchange);

// Maximum of RecentHistoryLength(). Larger values in exchange arguments are reduced to it.
inline constexpr uint32_t kRecentHistoryLengthMax = 10'000;
// Returns how many messages a newly bound queue receives; nullopt if the exchange has no history.
std::optional<uint32_t> RecentHistoryLength(const cluster::Exchange& exchange);

}  // namespace warren::broker
