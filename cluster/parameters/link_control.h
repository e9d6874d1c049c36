// Keys that shovels and upstreams have in common.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "cluster/parameters/parameter_reader.h"

namespace warren::cluster {

// When a link between clusters acknowledges a message at its source.
enum class LinkAckMode : uint8_t {
  kOnConfirm,  // After the destination has confirmed it: nothing is lost.
  kOnPublish,  // After it was sent to the destination.
  kNoAck,      // The source does not wait for acknowledgements.
};

// Keys that operators change while the link exists; see ChangeKey() in component.h.
inline constexpr char kPausedKey[] = "paused";
inline constexpr char kRateLimitKey[] = "rate-limit";

// The delivery limit that a link assumes for a source that counts its returns: RabbitMQ's default.
inline constexpr uint32_t kAssumedDeliveryLimit = 20;

// Returns the assumed delivery limit; 0: the source has none.
uint32_t ReadDeliveryLimit(std::string_view key, ParameterReader* reader);
// Returns the queue of the source broker for messages that the destination refuses; empty: none.
std::string ReadRefusedQueue(LinkAckMode ack_mode, ParameterReader* reader);
// Returns the limit in messages per second; 0: there is none.
uint32_t ReadRateLimit(LinkAckMode ack_mode, ParameterReader* reader);

}  // namespace warren::cluster
