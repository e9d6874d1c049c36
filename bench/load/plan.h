// Plan: the producers, consumers and queues of a run. Created before any connection is opened.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "bench/load/options/options.h"

namespace warren::load {

struct Plan {
  struct PlannedProducer {
    uint16_t number = 0;
    uint32_t connection = 0;  // Several producers can share one connection.
    uint32_t thread = 0;
    std::string queue;
    std::string routing_key;
    // The checkers that receive its messages. Empty unless loss_checked.
    std::vector<uint32_t> reaches;
  };
  struct PlannedConsumer {
    uint32_t number_in_checker = 0;
    uint32_t connection = 0;
    uint32_t thread = 0;
    uint32_t queue = 0;    // Index in `queues`.
    uint32_t checker = 0;  // Index in `consumers_of`.
  };

  uint8_t run = 0;  // The run's number in message stamps.
  std::vector<std::string> queues;
  // The number of consumers of each checker. The consumers of a queue share one checker. Each
  // consumer of a stream has its own, because it receives all messages.
  std::vector<uint32_t> consumers_of;
  std::vector<PlannedProducer> producers;
  std::vector<PlannedConsumer> consumers;
  // True if the queues of each message are known, so that missing messages can be reported as lost.
  bool loss_checked = false;
};

// Assigns queues to producers and consumers in turn. Consumers that share a checker are on the same
// thread. Producers are assigned to threads in reverse order,
// starting with the last.
Plan MakePlan(const Options& options);

}  // namespace warren::load
