// PartitionSetup: everything that the seed of a run determines: nodes, policy and faults.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "chaos/seed_runs/time.h"
#include "cluster/partitions/planted_bug.h"
#include "cluster/partitions/policy.h"
#include "replication/liveness/config.h"

namespace warren::partition_sim {

using cluster::PartitionPlantedBug;
using seed_runs::Duration;
using seed_runs::Milliseconds;
using seed_runs::Seconds;
using seed_runs::Time;

enum class FaultKind : uint8_t {
  kIsolate,  // One node reaches no other.
  kSplit,    // Two sides.
  kShatter,  // No node reaches any other.
  kPartial,  // Two nodes cannot reach each other, but the others reach both.
  kOneWay,   // Messages of one node to some others are lost.
  kFlap,     // The links of a node repeatedly fail and recover.
  kPause,    // A process is suspended: SIGSTOP, SIGCONT.
  kKill,     // A process is killed and restarted.
  kLeader,   // The leader of the catalog's group is killed or suspended.
};
inline constexpr std::array<std::string_view, 9> kFaultNames = {
    "isolate", "split", "shatter", "partial", "one_way", "flap", "pause", "kill", "leader"};
inline constexpr size_t kFaults = kFaultNames.size();

struct PartitionSetup {
  uint64_t seed = 0;
  size_t nodes = 3;
  cluster::PartitionPolicy policy;
  replication::LivenessConfig liveness;
  PartitionPlantedBug bug = PartitionPlantedBug::kNone;

  uint64_t episodes = 3;          // Periods with faults; the recovery after each one is checked.
  Duration trouble = Seconds(6);  // The duration of each.
  Duration fault_every = Seconds(1);
  uint64_t strikes_max = 2;  // Faults during the healing, per episode.
  Duration delay_max = Milliseconds(15);
  Duration late_max = Milliseconds(30);  // Occasional additional delay of a node.
};

// The guarantees with default settings, which all runs use.
inline constexpr Duration kFencedWithin = Seconds(1);
inline constexpr Duration kUnfencedWithin = Seconds(2);
inline constexpr Duration kHealedWithin = Seconds(5);

PartitionSetup DrawSetup(uint64_t seed);
std::string Describe(const PartitionSetup& setup);  // Readable description.

std::string NameOf(size_t node);  // "a", "b", ...

}  // namespace warren::partition_sim
