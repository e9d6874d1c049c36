// The quotas of a vhost, and the results of asking them.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "absl/time/time.h"

#include "base/monotonic_time.h"

namespace warren::broker {

// The rates are first. The catalog enforces the other limits of a vhost.
enum class Quota : uint8_t {
  kMessageRate,
  kByteRate,
  kConnectionRate,
  kDeclarationRate,
  kStoredBytes,
  kMemoryBytes,
};
inline constexpr size_t kRateQuotas = 4;
inline constexpr auto kQuotaNames = std::to_array<std::string_view>(
    {"max-message-rate", "max-byte-rate", "max-connection-rate", "max-declaration-rate",
     "max-stored-bytes", "max-memory-bytes"});

// An amount for each rate.
using RateDemand = std::array<uint64_t, kRateQuotas>;
inline RateDemand MessageDemand(uint64_t messages, uint64_t bytes) { return {messages, bytes}; }
inline RateDemand ConnectionDemand() { return {0, 0, 1}; }
inline RateDemand DeclarationDemand(uint64_t objects) { return {0, 0, 0, objects}; }

// The room that messages need in queues.
struct StoreDemand {
  uint64_t bytes = 0;      // For max-stored-bytes.
  uint64_t in_memory = 0;  // For max-memory-bytes.

  StoreDemand& operator+=(const StoreDemand& more) {
    bytes += more.bytes;
    in_memory += more.in_memory;
    return *this;
  }
};

// The answer of a quota. False: the request may proceed.
struct QuotaWait {
  Quota cause = Quota::kStoredBytes;
  // When to ask again. Infinite if only consumers or operators can end the wait.
  absl::Duration time = absl::ZeroDuration();
  StoreDemand demand = {};  // The room that was asked for, if any.

  explicit operator bool() const { return time > absl::ZeroDuration(); }
  bool is_endless() const { return time == absl::InfiniteDuration(); }
};

// The place of one request in the line for the rates; see VhostQuota::Await().
struct RateTurn {
  uint64_t version = 0;  // Of the rates. 0: the request has not asked yet.
  base::MonotonicTime at = {};
  Quota cause = Quota::kMessageRate;
};

// How far a request may exceed the room for messages, in per cent.
enum class Overdraft : uint8_t {
  kNone = 0,
  // A worker publishes its result before it acknowledges its input. Without a reserve it could
  // never empty a full vhost.
  kConsumer = 10,
  kDeadLetters = 15,
};

// The use of a limit in the whole cluster.
struct QuotaUse {
  std::string_view name = {};          // "max-stored-bytes"
  std::optional<uint64_t> used = {};   // nullopt: unknown. For a rate: in the last five seconds.
  std::optional<uint64_t> limit = {};  // nullopt: none.
  bool is_default = false;             // No operator has set the limit.
  // The part of the limit that is known to be used, also if `used` is unknown. From 1 on, the limit
  // is reached. For a limit of each node, that of the fullest node. 0 without a limit.
  double fill = 0;

  // Returns nullopt without a limit, and if nothing is known about its use.
  std::optional<double> KnownFill() const {
    return limit && (used || fill > 0) ? std::optional(fill) : std::nullopt;
  }
};

// Returns QuotaUse::fill.
inline double FillOf(uint64_t used, std::optional<uint64_t> limit) {
  if (!limit) return 0;
  return *limit == 0 ? 1 : static_cast<double>(used) / static_cast<double>(*limit);
}

}  // namespace warren::broker
