// Stats: counters of a run.
#pragma once

#include <array>
#include <cstdint>

#include "chaos/cluster/setup.h"

namespace warren::cluster_sim {

struct Stats {
  std::array<uint64_t, kFaults> faults{};
  uint64_t entries_applied = 0;  // By all members.
  uint64_t leaders = 0;          // Terms with a leader.
  uint64_t changes = 0;          // Membership changes.
  uint64_t sessions = 0;
  uint64_t requests = 0;  // Changes of queues that were answered as done.
  uint64_t published = 0;
  uint64_t confirmed = 0;
  uint64_t unknown = 0;  // Published messages whose outcome is unknown.
  uint64_t delivered = 0;
  uint64_t settled = 0;
  uint64_t redelivered = 0;
};

}  // namespace warren::cluster_sim
