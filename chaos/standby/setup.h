// The setup of a run with two sites.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "chaos/broker/setup.h"

namespace warren::standby_sim {

using broker_sim::Duration;
using broker_sim::Milliseconds;
using broker_sim::Node;
using broker_sim::NodeId;
using broker_sim::Seconds;
using broker_sim::Time;

// 0 is site A, which is active first, and 1 is site B.
using Side = size_t;
inline constexpr std::array<Side, 2> kSides = {0, 1};
inline constexpr std::array<const char*, 2> kSideNames = {"A", "B"};
constexpr Side OtherSide(Side side) { return 1 - side; }

// A job is published to three queues in turn, and then to a stream.
inline constexpr size_t kStages = 4;
using Chain = std::array<std::string, kStages>;

struct WanSetup {
  Duration delay = Milliseconds(25);
  uint64_t bytes_per_second = 1'000'000;  // Of each direction of a connection.
  Duration fault_every{0};                // Mean time between stalls and breaks; 0: never.
  uint64_t refused_one_in = 0;            // Of new connections; 0: none.
};

struct Promotion {
  Duration after;  // Since the faults have begun, or the previous promotion has ended.
  bool is_forced = false;
};

struct StandbySetup {
  std::array<broker_sim::BrokerSetup, 2> sites;
  WanSetup wan;

  Chain chain;
  bool confirms_in_both = false;
  bool has_delays = false;             // In the second queue.
  std::optional<int64_t> max_length;   // Of the first and third queue, which refuse messages.
  Duration work_time{0};               // The mean time that a worker needs for a job.
  Duration change_every = Seconds(1);  // Mean time between two changes of definitions.

  Duration backlog{0};  // For this time, the first site works before the sites are paired.
  Duration chaos = Seconds(10);
  std::vector<Promotion> promotions;  // During the faults, as far as their time suffices.
  bool ends_with_switchover = false;  // After the faults.
  bool watches_cuts = true;           // False: only clients notice that work is lost.

  void Plant(standby::PlantedBug bug);
  // Whether a node may lose synced data. No queue may be classic then.
  bool MayLose() const { return sites[0].MayLose() || sites[1].MayLose(); }
};

StandbySetup DrawSetup(uint64_t seed);
std::string Describe(const StandbySetup& setup);

}  // namespace warren::standby_sim
