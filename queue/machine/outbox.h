// Outbox: collects the deliveries of one Apply().
#pragma once

#include <cstdint>
#include <vector>

#include "queue/effect.h"
#include "queue/types.h"

namespace warren::queue {

// Consumers are served in turn, but each gets one delivery with as few ranges as possible.
// Deliveries are in the order of the calls of Open().
class Outbox {
 public:
  // Starts a delivery and returns its number for Add().
  uint32_t Open(ConsumerId consumer, bool again);
  // Appends a range. Extends the last range if keys and positions continue it and the counts are
  // equal.
  void Add(uint32_t delivery, const DeliveredRange& range);

  // Moves all deliveries to `effects` and clears the outbox.
  void MoveTo(Effects& effects);

 private:
  struct Box {
    ConsumerId consumer;
    bool again = false;
    std::vector<DeliveredRange> ranges;
  };
  std::vector<Box> boxes_;  // Elements from `used_` on are kept to reuse their memory.
  uint32_t used_ = 0;
};

}  // namespace warren::queue
