// The queues and links of every run, and the changes that an operator makes.
#pragma once

#include <array>
#include <cstddef>
#include <string>
#include <vector>

#include "base/rng.h"
#include "broker/topology/topology.h"
#include "chaos/links/setup.h"
#include "cluster/catalog/records/command.h"

namespace warren::link_sim {

// A shovel has the name of its queues, which exist in both clusters. The first one runs in the
// source cluster; all other links run in the destination cluster.
inline constexpr std::array<const char*, 3> kShovels = {"shovel-0", "shovel-1", "shovel-2"};
inline constexpr char kFederatedQueue[] = "federated";
// A fanout exchange in both clusters. It is federated, and is the source of a shovel.
inline constexpr char kExchange[] = "copies";
inline constexpr char kCopiedQueue[] = "copied";  // Bound to it at the destination.
inline constexpr char kExchangeShovel[] = "from-exchange";
// As kExchange, but without messages. The exchange at the source and the queue of this name at the
// destination are deleted from time to time.
inline constexpr char kUnstable[] = "unstable";
inline constexpr size_t kLinks = kShovels.size() + 5;
inline constexpr char kUnrelatedShovel[] = "a-passing-shovel";  // Not part of kLinks.
inline constexpr size_t kDestinationBytesMax = 1000;  // The destination refuses larger messages.

std::vector<std::string> ConsumedQueues();  // At the destination.
cluster::Batch SourceDefinitions(const LinkSetup& setup);
cluster::Batch DestinationDefinitions(const LinkSetup& setup);

struct Change {
  cluster::Command command;
  bool is_at_source = false;
};
Change DrawChange(const LinkSetup& setup, base::Rng& rng);
// Returns commands for the destination that undo the changes which stop links.
std::vector<cluster::Command> Repairs(const LinkSetup& setup, const broker::Topology& destination);

}  // namespace warren::link_sim
