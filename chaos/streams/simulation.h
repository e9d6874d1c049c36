// One run of the stream simulator. It checks the rules of the broker simulator, and those that
// docs/simulator.md lists for streams.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "chaos/seed_runs/seed_program.h"
#include "chaos/streams/stream_book.h"

namespace warren::stream_sim {

// The mistakes that the simulator must find; the first one means none.
inline constexpr std::array kPlantedBugs = {broker::PlantedBug::kNone,
                                            broker::PlantedBug::kStreamConfirmedEarly,
                                            broker::PlantedBug::kStreamRetryStoredTwice,
                                            broker::PlantedBug::kStreamOffsetsReused,
                                            broker::PlantedBug::kStreamChunkSkipped,
                                            broker::PlantedBug::kStreamRetentionEarly};

struct RunSetup {
  broker_sim::BrokerSetup cluster;
  std::vector<StreamSetup> streams;   // Each has three members.
  size_t stream_of_group = 0;         // The stream that has a group of consumers.
  std::optional<uint32_t> partition;  // Of this group.
  // Whether a node is cut off for so long that its consumers are replaced and its requests fail.
  bool isolates = false;
};

RunSetup DrawSetup(uint64_t seed);
std::string Describe(const RunSetup& setup);
// Declares the streams in a prepared world. Returns false if that failed.
bool DeclareStreams(World& world, const std::vector<StreamSetup>& streams);
seed_runs::SeedResult Simulate(const RunSetup& setup, const seed_runs::SeedTrace& trace = nullptr);

}  // namespace warren::stream_sim
