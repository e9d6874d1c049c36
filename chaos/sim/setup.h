// RunSetup: the parameters of a run.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "chaos/sim/types.h"
#include "raft/config.h"

namespace warren::sim {

inline constexpr size_t kNodesMax = 7;

// A probability in units of 1/10,000: 0 is never, 10,000 is always.
using Chance = uint32_t;
inline constexpr Chance kAlways = 10'000;

struct NetworkSetup {
  Duration delay_min = Microseconds(200);
  Duration delay_max = Milliseconds(2);
  Chance lost = 0;
  Chance duplicated = 0;
  Chance straggling = 0;  // Delayed separately, so that later messages overtake it.
  Duration straggle_max = Milliseconds(500);
};

struct DiskSetup {
  Duration sync_min = Microseconds(100);
  Duration sync_max = Milliseconds(1);
  Duration read_max = Milliseconds(5);
  Chance sync_failed = 0;  // Probability per sync round.
};

struct HostSetup {
  Duration tick = Milliseconds(100);
  // Encodes and decodes all messages and stored data: chaos/sim/through_codec.h.
  bool encodes = false;
  bool tick_when_idle = false;  // Also ticks cores for which WantsTick() is false.
  Duration poll_delay_max{0};   // Maximum delay before outputs are taken; 0: immediately.
  // Maximum delay before committed entries are applied; 0: immediately.
  Duration apply_delay_max{0};
  uint64_t snapshot_every = 1000;  // Number of applied entries between snapshots.
  // Maximum number of entries that a compaction keeps below the snapshot.
  uint64_t retained_max = 100;
  Chance evict = 0;  // Probability of evicting entries from memory after entries were applied.
  // Liveness::kNode: a node is suspected after this time without a beat.
  Duration suspect_after = Seconds(1);
  // A node loses its lease after this time without acknowledgements.
  Duration lease = Milliseconds(800);
};

struct WorkloadSetup {
  Duration propose_every = Milliseconds(10);
  uint64_t batch_max = 1;  // Maximum number of payloads in one proposal.
  uint64_t payload_bytes_max = 64;
  // Probability that a proposal is sent to a random node instead of the leader.
  Chance misdirected = 0;
  Duration read_every{0};  // 0: never.
};

// The faults that the nemesis injects. Each one is defined in a file in chaos/sim/faults/.
enum class StrikeKind : uint8_t {
  kPartition,
  kSlowLink,
  kCrash,
  kPowerLoss,
  kBitRot,
  kSlowDisk,
  kPause,
  kTickDrift,
  kClockJump,
  kMembership,
  kTransfer,
  kUnrest,
};
inline constexpr std::array<std::string_view, 12> kStrikeNames = {
    "partition", "slow-link",  "crash",      "power-loss", "bit-rot",  "slow-disk",
    "pause",     "tick-drift", "clock-jump", "membership", "transfer", "unrest",
};

struct NemesisSetup {
  std::array<Duration, kStrikeNames.size()> every{};  // Mean interval between strikes; 0: never.
  Duration downtime_max = Seconds(3);
};

struct RunSetup {
  uint64_t seed = 0;
  size_t nodes = 3;
  size_t first_voters = 3;  // Nodes 1 to this number are the initial voters; the others are spares.
  bool boots_from_snapshot = false;  // The group starts with a snapshot instead of an empty log.
  raft::Config core;                 // For each member; id and seed are set individually.
  NetworkSetup network;
  DiskSetup disk;
  HostSetup host;
  WorkloadSetup workload;
  NemesisSetup nemesis;
  // After this time, all faults end and the cluster must recover.
  Duration faulty_for = Seconds(30);
  Duration audit_every = Seconds(5);

  Duration& Every(StrikeKind kind) { return nemesis.every[static_cast<size_t>(kind)]; }
  Duration Every(StrikeKind kind) const { return nemesis.every[static_cast<size_t>(kind)]; }
};

// Returns the relevant settings in a few lines, for failure reports.
std::string Describe(const RunSetup& setup);

}  // namespace warren::sim
