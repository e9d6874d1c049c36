// Balance: how many messages have entered a queue, and how they have left it.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <numeric>
#include <string_view>

#include "queue/types.h"

namespace warren::queue {

// The order of the values in these three enums is part of the stored formats.
enum class Arrival : uint8_t {
  kInitial,  // The message was in the queue when counting began.
  kPublished,
  kDeadLetter,
};
enum class Departure : uint8_t {
  // The deaths, in the order of DeathReason. A kept dead letter leaves when it is confirmed.
  kRejected,
  kExpired,
  kMaxLength,
  kDeliveryLimit,
  kAcknowledged,
  kSentWithoutAck,
  kPurged,  // Also a delayed message that was cancelled.
  kDuplicate,
  kRefused,  // At its arrival, for a length limit or for its producer's sequence.
  kDamaged,  // No replica has its content any more. From Machine::kDamageVersion on.
};
// Whether a dead message was dead-lettered (the first value), or why it was discarded (all others).
enum class Fate : uint8_t {
  kDeadLettered,
  kNoExchange,       // The queue has no dead-letter exchange.
  kMissingExchange,  // The exchange that it names does not exist.
  kUnroutable,
  kCycle,
  kTargetRefused,  // A target queue was full or unavailable.
};

// For operators.
inline constexpr auto kArrivalNames =
    std::to_array<std::string_view>({"initial", "published", "dead_letter"});
inline constexpr auto kDepartureNames = std::to_array<std::string_view>(
    {"rejected", "expired", "maxlen", "delivery_limit", "acknowledged", "sent_without_ack",
     "purged", "duplicate", "refused", "damaged"});
inline constexpr auto kFateNames =
    std::to_array<std::string_view>({"dead_lettered", "no_dead_letter_exchange", "missing_exchange",
                                     "no_binding", "cycle", "target_refused"});

constexpr Departure DepartureOf(DeathReason reason) { return static_cast<Departure>(reason); }
constexpr bool IsDeath(Departure departure) { return departure <= Departure::kDeliveryLimit; }
constexpr std::string_view NameOf(Fate fate) { return kFateNames[static_cast<size_t>(fate)]; }

// A number of messages for each value of an enum.
template <typename Kind, size_t kSize>
struct Tally {
  std::array<uint64_t, kSize> values = {};

  uint64_t& operator[](Kind kind) { return values[static_cast<size_t>(kind)]; }
  uint64_t operator[](Kind kind) const { return values[static_cast<size_t>(kind)]; }
  uint64_t Sum() const { return std::accumulate(values.begin(), values.end(), uint64_t{0}); }
  friend bool operator==(const Tally&, const Tally&) = default;
};
using Fates = Tally<Fate, kFateNames.size()>;

// Invariants: in.Sum() == out.Sum() + the messages in the queue; fates.Sum() <= Deaths().
struct Balance {
  Time since;
  Tally<Arrival, kArrivalNames.size()> in;
  Tally<Departure, kDepartureNames.size()> out;
  Fates fates;
  // From Machine::kDamageVersion on: entries of the log that no replica has any more.
  uint64_t lost_entries = 0;
  Time damaged_at;  // When the latest one was counted.

  uint64_t Deaths() const {
    return out[Departure::kRejected] + out[Departure::kExpired] + out[Departure::kMaxLength] +
           out[Departure::kDeliveryLimit];
  }
  uint64_t Discarded() const { return fates.Sum() - fates[Fate::kDeadLettered]; }
  // Returns the at-most-once dead letters without a report: they are on their way, or their leader
  // has ended.
  uint64_t UnknownFates() const { return Deaths() - fates.Sum(); }

  bool HasDamage() const { return lost_entries > 0 || out[Departure::kDamaged] > 0; }

  // Calls visit(number) for the numbers that all stored formats have, in their order.
  template <typename Self, typename Visit>
  static void ForEachNumber(Self& balance, Visit visit) {
    for (auto& number : balance.in.values) visit(number);
    for (size_t i = 0; i < static_cast<size_t>(Departure::kDamaged); ++i)
      visit(balance.out.values[i]);
    for (auto& number : balance.fates.values) visit(number);
  }
  friend bool operator==(const Balance&, const Balance&) = default;
};

}  // namespace warren::queue
