// The queues and links of every run. Messages move from the vhost "/" to the vhost kFar.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "chaos/links/setup.h"
#include "cluster/catalog/command.h"

namespace warren::link_sim {

inline constexpr char kFar[] = "far";
// A shovel has the name of its queues, which exist in both vhosts.
inline constexpr std::array<const char*, 3> kShovels = {"shovel-0", "shovel-1", "shovel-2"};
inline constexpr char kFederatedQueue[] = "federated";  // In both vhosts.
inline constexpr char kFederatedExchange[] = "copies";  // In both vhosts. Fanout.
inline constexpr char kCopiedQueue[] = "copied";        // In kFar, bound to that exchange.
inline constexpr size_t kLinks = kShovels.size() + 2;

cluster::Batch FirstDefinitions(const LinkSetup& setup);
// A new prefetch count restarts the link.
cluster::PutParameter ShovelOf(const LinkSetup& setup, const char* name, uint64_t prefetch);
cluster::PutParameter UpstreamOf(uint64_t prefetch);

}  // namespace warren::link_sim
