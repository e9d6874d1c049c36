// RouteBuffer: the result of routing a message.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "broker/routing/route_scratch.h"
#include "cluster/catalog/records/records.h"

namespace warren::broker {

class ExchangeView;

using QueuePointer = std::shared_ptr<const cluster::Queue>;

// The result of Topology::Route() and the memory for finding it. Reuse the object to avoid
// allocations. A plain value, for one thread at a time.
class RouteBuffer {
 public:
  // The queues, without duplicates. Empty if IsExhausted(). The pointers are valid while the
  // topology that was used exists; to keep a queue for longer, copy its QueuePointer.
  std::span<const QueuePointer* const> queues() const { return queues_; }

  // The exchanges that delay the message (see RouteInput::stops_at_delays), in any order.
  std::span<const ExchangeView* const> delaying() const { return delaying_; }
  // The x-recent-history exchanges that the message has reached.
  std::span<const ExchangeView* const> with_history() const { return with_history_; }

  // Routing was aborted because it exceeded RouteInput::steps_max.
  bool IsExhausted() const { return scratch_.IsExhausted(); }
  uint64_t steps() const { return scratch_.steps(); }

 private:
  friend class VhostView;

  RouteScratch scratch_;
  uint64_t steps_per_exchange_ = 0;
  std::vector<const QueuePointer*> queues_;
  std::vector<const ExchangeView*> delaying_;
  std::vector<const ExchangeView*> with_history_;
};

}  // namespace warren::broker
