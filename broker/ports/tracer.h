// Tracer: copies of published and delivered messages for operators.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "base/bytes.h"
#include "base/bytes_chain.h"
#include "broker/ports/client.h"
#include "broker/topology/route_buffer.h"

namespace warren::broker {

// All members are borrowed and valid during the call only.
struct TracedMessage {
  const Client* client = nullptr;
  uint16_t channel = 0;
  std::string_view exchange = {};
  std::span<const std::string_view> routing_keys = {};  // Including those in CC and BCC.
  std::string_view properties = {};                     // Flags and property list.
  bool has_deaths = false;                              // See MessageHead.
  std::string_view envelope = {};                       // See MessageHead.
};

// Receives every message that is published or delivered in a traced vhost.
class Tracer {
 public:
  virtual ~Tracer() = default;
  virtual void OnPublished(const TracedMessage& message, const base::BytesChain& body,
                           std::span<const QueuePointer* const> routed) = 0;
  virtual void OnDelivered(const TracedMessage& message, const base::Bytes& body,
                           std::string_view queue, bool redelivered) = 0;
};

}  // namespace warren::broker
