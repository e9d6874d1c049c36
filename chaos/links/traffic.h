// Users that publish at the sources of links and consume at their destinations.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "chaos/broker/consumer.h"
#include "chaos/broker/publisher.h"

namespace warren::link_sim {

class Sender final : public broker_sim::Publisher {
 public:
  using Publisher::Publisher;

 private:
  void PublishAny() override;
};

// Consumes from a queue of the destination. A queue delivers each of its messages only once without
// the flag "redelivered", so a second such delivery shows that a link has stored the message twice.
class Receiver final : public broker_sim::Consumer {
 public:
  using Consumer::Consumer;
  void OnMessage(const broker_sim::ReceivedMessage& message) override;

 private:
  std::set<std::string> received_;  // The bodies of first deliveries.
};

}  // namespace warren::link_sim
