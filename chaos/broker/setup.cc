#include "chaos/broker/setup.h"

#include <algorithm>

#include "base/rng.h"
#include "chaos/seed_runs/draw.h"
#include "fmt/format.h"
#include "replication/log/disk/file_system.h"

namespace warren::broker_sim {
namespace {

using node_sim::FaultKind;
using seed_runs::DrawBetween;

constexpr uint64_t kStream = 0x42'524F'4B45'5200;  // Differs from all streams within a run.
constexpr size_t kKilobyte = 1024;

// Small, so that segments retire and snapshots are taken.
void DrawLog(base::Rng& rng, BrokerSetup& setup) {
  log::LogConfig& log = setup.log;
  log.directory = "data";
  log.segment_bytes = 512 * uint32_t{kKilobyte};
  log.segments_kept = 2;
  log.segments_max = 6;
  log.round_bytes_max = log.segment_bytes / 8 / log::kBlockBytes * log::kBlockBytes;
  log.queued_bytes_max = log.round_bytes_max * 10;
  log.memory_bytes = 1024 * kKilobyte;
  log.store_cache_bytes = 64 * kKilobyte;
  log.reserve_bytes = 64 * kKilobyte;
  log.disk_free_min = 128 * kKilobyte;
  replication::GroupConfig& group = setup.host.group;
  group.snapshot_entries = rng.OneIn(2) ? rng.Between(20, 100) : 2000;
  group.snapshot_bytes = 200 * kKilobyte;
  group.write_bytes_max = log.segment_bytes / 8;
  group.core.entry_bytes_max = log.segment_bytes / 4 - 8 * kKilobyte;
  group.state_bytes_max = log.segment_bytes / 16 * 3;
}

void DrawNetwork(base::Rng& rng, BrokerSetup& setup) {
  setup.network.delay_max =
      rng.OneIn(4) ? Milliseconds(30) : DrawBetween(rng, Milliseconds(1), Milliseconds(5));
  setup.network.slow_max = DrawBetween(rng, Milliseconds(50), Milliseconds(1500));
  setup.network.broken_after_max = DrawBetween(rng, Milliseconds(500), Seconds(4));
  setup.disk.round_max = DrawBetween(rng, Milliseconds(1), Milliseconds(6));
  setup.pass_delay_max = rng.OneIn(3) ? Milliseconds(3) : Duration(100);
  setup.client_delay_max = rng.OneIn(3) ? Milliseconds(20) : Milliseconds(1);
}

void DrawBroker(base::Rng& rng, BrokerSetup& setup) {
  broker::BrokerConfig& broker = setup.broker;
  broker.clients.message_bytes_max = 32 * kKilobyte;
  broker.clients.frame_bytes_max = 8192;
  broker.handles.session.message_bytes_max = 64 * kKilobyte;
  broker.handles.idle_max = rng.OneIn(2) ? absl::Seconds(1) : absl::Seconds(10);
  // Messages of disconnected clients return to their queues before the end of a run.
  broker.settings.consumer_disconnected_timeout = 2 * queue::kSecond;
  broker.first_users = {{.name = "guest", .password = base::Secret("guest")}};
  broker.loopback_users = {};
  broker.cluster.balances_homes = rng.OneIn(2);
}

// In each run, about half of the faults are disabled. With all faults at once, the cluster would
// only recover.
void DrawFaults(base::Rng& rng, BrokerSetup& setup) {
  const auto set = [&](FaultKind kind, uint64_t one_in, Duration low, Duration high) {
    const Duration every = DrawBetween(rng, low, high);
    if (rng.OneIn(one_in)) setup.every[static_cast<size_t>(kind)] = every;
  };
  set(FaultKind::kCrash, 2, Seconds(2), Seconds(6));
  set(FaultKind::kPowerLoss, 3, Seconds(2), Seconds(8));
  set(FaultKind::kBlackout, 6, Seconds(5), Seconds(10));
  set(FaultKind::kPause, 4, Seconds(2), Seconds(6));
  set(FaultKind::kPartition, 3, Seconds(3), Seconds(8));
  set(FaultKind::kOneWay, 5, Seconds(2), Seconds(6));
  set(FaultKind::kBreak, 3, Milliseconds(500), Seconds(3));
  set(FaultKind::kSlowLink, 4, Seconds(1), Seconds(4));
  set(FaultKind::kPartial, 6, Seconds(2), Seconds(6));
  set(FaultKind::kMute, 6, Seconds(2), Seconds(6));
  set(FaultKind::kFlap, 6, Seconds(3), Seconds(8));
  set(FaultKind::kStall, 6, Seconds(1), Seconds(4));
  set(FaultKind::kSlowDisk, 6, Seconds(2), Seconds(6));
  set(FaultKind::kFullDisk, 8, Seconds(3), Seconds(8));
  set(FaultKind::kFailedRead, 6, Seconds(1), Seconds(4));
  set(FaultKind::kFailedWrite, 8, Seconds(2), Seconds(8));
  set(FaultKind::kFailedSync, 8, Seconds(2), Seconds(8));
  set(FaultKind::kClockStep, 6, Seconds(1), Seconds(4));
  set(FaultKind::kClockFar, 8, Seconds(2), Seconds(8));
  set(FaultKind::kBitFlip, 10, Milliseconds(800), Seconds(4));
  set(FaultKind::kGarbage, 10, Seconds(1), Seconds(4));
  set(FaultKind::kStale, 10, Seconds(1), Seconds(4));
  set(FaultKind::kCutFile, 10, Seconds(2), Seconds(6));
  set(FaultKind::kLostLog, 6, Seconds(3), Seconds(8));
  setup.drift_ppm_max = rng.OneIn(2) ? 500 : 0;
  setup.move_every = rng.OneIn(2) && setup.nodes > 3 ? Seconds(2) : Duration(0);
  setup.downtime_max = DrawBetween(rng, Milliseconds(200), Seconds(4));
  setup.chaos = DrawBetween(rng, Seconds(5), Seconds(12));
}

void DrawPartitions(base::Rng& rng, BrokerSetup& setup) {
  // Definitions that a node creates alone exist only on its disk.
  if (setup.MayLose() || rng.OneIn(2)) return;
  cluster::PartitionPolicy& policy = setup.partitions;
  policy.mode = static_cast<cluster::PartitionMode>(rng.Between(1, 3));
  if (policy.mode != cluster::PartitionMode::kPauseIfAllDown) return;
  policy.listed = {fmt::format("n{}", rng.Between(1, setup.nodes))};
  policy.recovers_by_itself = rng.OneIn(2);
}

}  // namespace

bool BrokerSetup::MayLose() const {
  return std::any_of(every.begin() + static_cast<size_t>(FaultKind::kBitFlip), every.end(),
                     [](Duration each) { return each != Duration(0); });
}

BrokerSetup DrawSetup(uint64_t seed) {
  base::Rng rng(seed, kStream);
  BrokerSetup setup;
  setup.seed = seed;
  setup.nodes = rng.OneIn(5) ? 5 : 3;
  setup.shards = static_cast<ShardNo>(rng.Between(1, 2));
  DrawLog(rng, setup);
  DrawNetwork(rng, setup);
  DrawBroker(rng, setup);
  setup.publishers = static_cast<uint32_t>(rng.Between(1, 3));
  setup.act_every = DrawBetween(rng, Milliseconds(20), Milliseconds(80));
  setup.connection_life = DrawBetween(rng, Seconds(1), Seconds(10));
  DrawFaults(rng, setup);
  DrawPartitions(rng, setup);
  if (rng.OneIn(2)) setup.every[static_cast<size_t>(FaultKind::kLateRequests)] = Seconds(3);
  // Drawn last, so that it does not change the other choices of recorded seeds.
  if (rng.OneIn(4)) setup.every[static_cast<size_t>(FaultKind::kClockAll)] = Seconds(3);
  if (rng.OneIn(8)) {
    setup.every[static_cast<size_t>(FaultKind::kHungDisk)] =
        DrawBetween(rng, Seconds(2), Seconds(8));
    setup.chaos += Seconds(6);  // The nodes need five seconds to notice it.
  }
  setup.has_mirrors = rng.OneIn(2);
  setup.has_amqp10 = rng.OneIn(3);
  setup.has_mqtt = rng.OneIn(3);
  return setup;
}

std::string Describe(const BrokerSetup& setup) {
  std::string text = fmt::format(
      "  cluster   {} nodes, {} shards each, {} publishers, {}\n  faults   ", setup.nodes,
      setup.shards, setup.publishers, cluster::PartitionModeName(setup.partitions.mode));
  for (size_t i = 0; i < node_sim::kFaults; ++i) {
    if (setup.every[i] == Duration(0)) continue;
    fmt::format_to(std::back_inserter(text), " {} every {} ms,", node_sim::kFaultNames[i],
                   setup.every[i].count() / 1000);
  }
  if (setup.drift_ppm_max != 0) text += " clocks drift,";
  if (setup.move_every != Duration(0)) text += " queues move,";
  if (setup.has_amqp10) text += " clients of AMQP 1.0,";
  if (setup.has_mqtt) text += " clients of MQTT,";
  if (setup.has_mirrors) text += " mirrors and types change,";
  fmt::format_to(std::back_inserter(text), " for {} ms\n", setup.chaos.count() / 1000);
  return text;
}

}  // namespace warren::broker_sim
