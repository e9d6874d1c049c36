// The setup of a run with links.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>

#include "chaos/broker/setup.h"
#include "links/link.h"

namespace warren::link_sim {

using broker_sim::Duration;
using broker_sim::Milliseconds;
using broker_sim::Node;
using broker_sim::NodeId;
using broker_sim::Seconds;
using broker_sim::Time;

// Mistakes that the simulator must find.
enum class PlantedBug : uint8_t {
  kNone,
  kNoHandover,         // A node starts a link without waiting for its former owner.
  kOwnViewOfNodes,     // A node places links on the nodes that it trusts itself.
  kAckBeforeConfirm,   // A shovel acknowledges a message as soon as it has sent it.
  kNoPositions,        // Links do not pass the positions of messages to the destination.
  kReturnsAreCounted,  // This one and the following: see links::LinkBug.
  kRetryToAllQueues,
  kTemporaryQueue,
};
inline constexpr std::array<std::string_view, 8> kPlantedBugNames = {
    "none",         "no-handover",         "own-view-of-nodes",   "ack-before-confirm",
    "no-positions", "returns-are-counted", "retry-to-all-queues", "temporary-queue"};

struct LinkSetup {
  broker_sim::BrokerSetup source;
  broker_sim::BrokerSetup destination;
  Duration chaos = Seconds(10);  // Duration of the phase with faults.
  // Of the source queues. Mostly the default; a low one shows sooner that a return was counted.
  std::optional<int64_t> delivery_limit;
  links::MemoryLimits memory;
  Duration connection_life = Seconds(3);  // Mean time until a connection of a link breaks.
  Duration change_every = Seconds(2);     // Mean time between two changes of the definitions.
  PlantedBug planted_bug = PlantedBug::kNone;
};

}  // namespace warren::link_sim
