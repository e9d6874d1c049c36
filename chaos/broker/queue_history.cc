#include "chaos/broker/queue_history.h"

#include <string_view>

#include "fmt/format.h"

namespace warren::broker_sim {

std::string FindContradiction(const QueueHistory& history, const queue::Balance& balance,
                              uint64_t present) {
  using queue::Departure;
  const uint64_t published = balance.in[queue::Arrival::kPublished];
  const uint64_t acknowledged = balance.out[Departure::kAcknowledged];
  const uint64_t purged = balance.out[Departure::kPurged];
  // Clients cannot see how often a delivery has failed.
  const uint64_t dead = balance.out[Departure::kDeliveryLimit];
  const uint64_t stored = acknowledged + purged + dead + present;
  const uint64_t explained = stored + balance.out[Departure::kRefused];
  const struct {
    std::string_view name;
    uint64_t counted, min, max;
  } figures[] = {
      {"published", published, history.stored, history.sent},
      {"arrived", balance.in.Sum(), published, published},
      {"stored", stored, history.stored, history.sent},
      {"stored or refused", explained, published, published},
      {"left or present", balance.out.Sum() + present, published, published},
      {"acknowledged", acknowledged, 0, history.delivered},
      {"acknowledged or dead", acknowledged + dead, history.delivered, history.sent},
      {"purged", purged, history.purged, history.purged_max},
      {"discarded", balance.fates[queue::Fate::kNoExchange], dead, dead},
  };
  for (const auto& [name, counted, min, max] : figures) {
    if (counted < min || counted > max)
      return fmt::format("{} messages count as {}, instead of {} to {}", counted, name, min, max);
  }
  return "";
}

}  // namespace warren::broker_sim
