// The setup of a run with two sites.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "chaos/broker/procedures.h"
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

// A queue or stream with a backlog; see DepositBook.
inline constexpr std::string_view kDepotPrefix = "depot-";
struct Depot {
  std::string type{};  // The value of x-queue-type.
  bool confirms_in_both = false;
  std::string name() const { return std::string(kDepotPrefix) + type; }
};

struct WanSetup {
  Duration delay = Milliseconds(25);
  uint64_t bytes_per_second = 1'000'000;  // Of each direction of a connection.
  Duration fault_every{0};                // Mean time between stalls and breaks; 0: never.
  uint64_t refused_one_in = 0;            // Of new connections; 0: none.
};

struct Promotion {
  Duration after;  // Since the faults have begun, or the previous promotion has ended.
  bool is_forced = false;
  bool is_false_alarm = false;  // After the failover, the operator goes back to the old site.
};

struct Loss {
  enum class Link : uint8_t {
    kWorks,
    kSevered,   // From just before the loss until after the procedure.
    kFailover,  // The standby is also promoted: then, or after a procedure that it runs itself.
  };
  Duration after{0};
  broker_sim::Procedure procedure = broker_sim::Procedure::kEmptyDisk;
  bool is_at_standby = false;
  Link link = Link::kWorks;
  // Follows at the same site, before the standby has caught up. Requires: no failover.
  std::optional<broker_sim::Procedure> next{};
  int switchovers = 1;         // For kRestoreOldRole: since the directories were saved.
  bool deletes_depot = false;  // After the procedure, before the link is back.
  bool is_early = false;       // The link is severed during the first copy.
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
  // Publishers declare further ones like the first.
  std::vector<Depot> depots = {{"classic"}, {"quorum"}, {"stream"}};

  Duration backlog{0};  // For this time, the first site works before the sites are paired.
  Duration chaos = Seconds(10);
  std::vector<Promotion> promotions;  // During the faults, as far as their time suffices.
  std::vector<Loss> losses;  // Each precedes the promotion at its position. Requires: !MayLose().
  bool discards = false;     // The operator discards the copies that were set aside.
  std::optional<Side> backup_of;      // `backup --follow` runs at this site, whatever its role.
  bool ends_with_switchover = false;  // After the faults.
  bool watches_cuts = true;           // False: only clients notice that messages are lost.

  bool has_mqtt = false;  // See mqtt_sim::Devices.

  void Plant(standby::PlantedBug bug);
  // Whether a node may lose synced data. No queue may be classic then.
  bool MayLose() const { return sites[0].MayLose() || sites[1].MayLose(); }
};

// kPlain: single procedures that need no preparation, and no backup.
enum class Losses : bool { kPlain, kComplicated };
StandbySetup DrawSetup(uint64_t seed, Losses losses = Losses::kComplicated);
std::string Describe(const StandbySetup& setup);

}  // namespace warren::standby_sim
