// ServiceState: the service that a node may offer to its clients.
#pragma once

#include <cstdint>
#include <string_view>

namespace warren::cluster {

enum class ServiceState : uint8_t {
  kServing,  // All operations.
  // Only operations that need no majority and define nothing, because another part of the cluster
  // may have a majority.
  kReduced,
  kProvisional,  // The same, plus provisional definitions in an overlay of this node.

  // Fenced: no listeners, clients or links, and readiness checks fail. Raft continues. Reasons:
  kStarting,      // The node recovers its queues, or has had no majority yet.
  kMinority,      // It has no majority.
  kNoListedNode,  // It reaches none of the nodes listed in the policy.
  kHealing,       // It was on a losing side and waits until its definitions are merged.
};

constexpr bool IsFenced(ServiceState service_state) {
  return service_state >= ServiceState::kStarting;
}

std::string_view ServiceStateName(
    ServiceState service_state);  // For example "serving" or "fenced: healing".

}  // namespace warren::cluster
