// Deliveries: the messages that one Apply() of the model sends to each consumer.
#pragma once

#include <vector>

#include "chaos/queue_model/messages.h"
#include "chaos/queue_model/types.h"

namespace warren::queue_model {

class Deliveries {
 public:
  void Add(ConsumerId consumer, OrderKey key, const Message& message);
  void AddAgain(ConsumerId consumer, OrderKey key, const Message& message);
  void MoveTo(Effects& effects);

 private:
  struct Delivery {
    ConsumerId consumer;
    bool again = false;
    std::vector<queue::DeliveredRange> ranges;
  };
  Delivery& For(ConsumerId consumer, bool again);

  std::vector<Delivery> in_transit_;  // In the order of their first messages.
};

}  // namespace warren::queue_model
