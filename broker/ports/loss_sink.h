// LossSink: receives the messages that no consumer will get.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/time/time.h"

#include "broker/ports/client.h"
#include "queue/balance.h"

namespace warren::broker {

enum class LossReason : uint8_t {
  // The balances of queues have these too. The deaths are in the order of queue::DeathReason.
  kRejected,
  kExpired,
  kMaxLength,
  kDeliveryLimit,
  kPurged,
  kRefusedByQueue,
  // No queue can count these.
  kUnroutable,
  kReturned,  // Unroutable, and returned to the publisher.
  kRefused,   // For an error, a quota or an unavailable queue.
  kQueueDeleted,
  kQueueExpired,
  kMissed,  // A stream no longer had them when a consumer wanted them.
  kLost,    // With a node, a majority or a site.
};
// For operators, and for the stored counts.
inline constexpr auto kLossReasonNames = std::to_array<std::string_view>(
    {"rejected", "expired", "maxlen", "delivery_limit", "purged", "refused_by_queue", "unroutable",
     "returned", "refused", "queue_deleted", "queue_expired", "missed_by_consumer", "lost"});
using LossCounts = queue::Tally<LossReason, kLossReasonNames.size()>;

constexpr LossReason LossReasonOf(queue::DeathReason why) { return static_cast<LossReason>(why); }
constexpr std::string_view NameOf(LossReason reason) {
  return kLossReasonNames[static_cast<size_t>(reason)];
}

// Where and why messages are lost. Borrowed during a call.
struct LossSite {
  std::string_view vhost;
  LossReason reason = LossReason::kRefused;
  std::optional<std::string_view> queue = std::nullopt;  // Unset if they have reached none.
  std::string_view exchange = {};                        // Only without a queue.
  std::string_view detail = {};  // For a death, the name of its queue::Fate.
};

// The description of one lost message, or of several. Borrowed during a call.
struct LossName {
  std::optional<std::string_view> exchange = std::nullopt;  // Set for a single message.
  std::string_view routing_key = {};
  std::string_view properties = {};  // In the encoding of AMQP 0-9-1.
  const Client* client = nullptr;    // The publisher, the consumer or the operator.
  std::string_view user = {};        // If there is no client.
  uint64_t messages = 1;
};

// Thread safety: any thread.
class LossSink {
 public:
  virtual ~LossSink() = default;
  // Counts the messages. Returns how often Name() may be called for them; at most `messages`.
  virtual uint64_t Count(const LossSite& site, uint64_t messages) = 0;
  virtual void Name(const LossSite& site, const LossName& name) = 0;

  void Record(const LossSite& site, const LossName& name) {
    if (name.messages > 0 && Count(site, name.messages) > 0) Name(site, name);
  }
};

}  // namespace warren::broker
