#include "chaos/cluster/setup.h"

#include <algorithm>

#include "base/rng.h"
#include "chaos/seed_runs/draw.h"
#include "fmt/format.h"
#include "replication/log/disk/file_system.h"

namespace warren::cluster_sim {
namespace {

// Separate from the random numbers during the run.
constexpr uint64_t kStream = 0x434C'5553'5445'5200;
constexpr size_t kKilobyte = 1024;

absl::Duration DrawAbsl(base::Rng& rng, absl::Duration low, absl::Duration high) {
  return low + absl::Microseconds(static_cast<int64_t>(
                   rng.Below(static_cast<uint64_t>(absl::ToInt64Microseconds(high - low)) + 1)));
}

// Small values, so that segments are reused and the store is used.
void DrawLog(base::Rng& rng, log::LogConfig& log) {
  static constexpr std::array<uint32_t, 4> kSegment = {128, 256, 256, 512};
  log.directory = "data";
  log.segment_bytes = kSegment[rng.Below(kSegment.size())] * uint32_t{kKilobyte};
  log.segments_kept = static_cast<uint32_t>(rng.Between(1, 2));
  log.segments_max = log.segments_kept + 3 + static_cast<uint32_t>(rng.Below(4));
  log.round_bytes_max = log.segment_bytes / 8 / log::kBlockBytes * log::kBlockBytes;
  log.queued_bytes_max = log.round_bytes_max * rng.Between(2, 20);
  static constexpr std::array<size_t, 3> kMemory = {2, 64, 8 * 1024};
  log.memory_bytes = kMemory[rng.Below(kMemory.size())] * kKilobyte;
  log.store_cache_bytes = 64 * kKilobyte;
  log.watermark_interval = absl::Milliseconds(static_cast<int64_t>(rng.Between(0, 200)));
  log.reserve_bytes = 64 * kKilobyte;
  log.disk_free_min = 128 * kKilobyte;
}

void DrawHost(base::Rng& rng, const log::LogConfig& log, replication::HostConfig& host) {
  replication::GroupConfig& group = host.group;
  group.snapshot_entries = rng.OneIn(2) ? rng.Between(10, 60) : rng.Between(60, 600);
  group.snapshot_bytes = rng.Between(8, 200) * kKilobyte;
  group.write_bytes_max = log.segment_bytes / 8;
  group.catch_up_bytes = rng.OneIn(2) ? rng.Between(1, 8) * kKilobyte : 64 * kKilobyte;
  group.fetch_bytes = rng.OneIn(2) ? rng.Between(256, 2000) : 16 * kKilobyte;
  group.fetches_max = static_cast<uint32_t>(rng.Between(1, 4));
  group.fetch_timeout = DrawAbsl(rng, absl::Milliseconds(300), absl::Seconds(2));
  group.core.entry_bytes_max = log.segment_bytes / 4 - 8 * kKilobyte;
  group.core.message_bytes_max = rng.OneIn(2) ? 4 * kKilobyte : 256 * kKilobyte;
  if (rng.OneIn(2)) group.core.inflight_messages_max = rng.Between(1, 8);
  if (rng.OneIn(4)) group.core.uncommitted_bytes_max = 64 * kKilobyte;
  if (rng.OneIn(4)) group.core.apply_bytes_max = 4 * kKilobyte;
  if (rng.OneIn(4)) host.unwritten_bytes_max = 64 * kKilobyte;
  host.elections_burst = rng.OneIn(3) ? 1 : 200;
  host.elections_per_second = rng.OneIn(3) ? 20 : 5000;
  if (rng.OneIn(3)) host.fetch_bytes_per_second = rng.Between(20, 500) * kKilobyte;
}

void DrawSessions(base::Rng& rng, ClusterSetup& setup) {
  replication::SessionConfig& session = setup.session;
  session.batch_messages_max = static_cast<uint32_t>(rng.Between(1, 24));
  session.batch_bytes_max = rng.Between(1, 6) * kKilobyte;
  session.unresolved_messages_max = static_cast<uint32_t>(rng.Between(8, 400));
  session.settlements_max = static_cast<uint32_t>(rng.Between(1, 200));
  if (rng.OneIn(2)) {
    session.settle_delay = DrawAbsl(rng, absl::Milliseconds(1), absl::Milliseconds(50));
  }
  session.answer_timeout = DrawAbsl(rng, absl::Milliseconds(300), absl::Seconds(2));
  session.retry_max = absl::Milliseconds(500);
  replication::QueueReplicaConfig& queues = setup.queues;
  queues.read_cache_bytes_max = rng.OneIn(2) ? 1 * kKilobyte : 256 * kKilobyte;
  queues.read_ahead_entries_max = rng.Between(1, 16);
  queues.outcome_bytes_max = rng.OneIn(2) ? 1 * kKilobyte : 64 * kKilobyte;
  queues.unclaimed_timeout = DrawAbsl(rng, absl::Seconds(1), absl::Seconds(4));
}

GroupPlan DrawGroup(base::Rng& rng, size_t nodes, bool small) {
  GroupPlan plan;
  size_t members = nodes == 5 && rng.OneIn(2) ? 5 : 3;
  if (small && rng.OneIn(2)) members = rng.Between(1, 2);
  members = std::min(members, nodes);
  while (plan.members.size() < members) plan.members.Insert(NodeId(rng.Between(1, nodes)));
  queue::QueueConfig& queue = plan.queue;
  queue.delivery_limit.reset();
  queue.consumer_disconnected_timeout = rng.Between(200, 3000) * queue::kMillisecond;
  if (rng.OneIn(3)) queue.max_priority = static_cast<queue::Priority>(rng.Between(1, 9));
  queue.single_active_consumer = rng.OneIn(5);
  if (!rng.OneIn(4)) return plan;
  plan.is_strict = false;
  switch (rng.Below(4)) {
    case 0:
      queue.message_ttl = rng.Between(50, 2000) * queue::kMillisecond;
      break;
    case 1:
      queue.max_length = rng.Between(5, 100);
      queue.overflow = rng.OneIn(2) ? queue::Overflow::kDropHead : queue::Overflow::kRejectPublish;
      break;
    case 2:
      queue.delivery_limit = static_cast<uint32_t>(rng.Between(1, 4));
      break;
    default:  // Purges, and automatic acknowledgement.
      break;
  }
  return plan;
}

void DrawNetwork(base::Rng& rng, ClusterSetup& setup) {
  node_sim::NetworkSetup& network = setup.network;
  network.delay_max = rng.OneIn(4) ? Milliseconds(30)
                                   : seed_runs::DrawBetween(rng, Milliseconds(1), Milliseconds(5));
  network.slow_max = seed_runs::DrawBetween(rng, Milliseconds(50), Milliseconds(2500));
  network.broken_after_max = seed_runs::DrawBetween(rng, Milliseconds(500), Seconds(5));
  network.queued_bytes_max = rng.OneIn(4) ? 16 * kKilobyte : 1024 * kKilobyte;
  network.stragglers_one_in = rng.OneIn(2) ? rng.Between(1, 6) : 0;
  node_sim::DiskSetup& disk = setup.disk;
  disk.round_max = rng.OneIn(4) ? Milliseconds(25)
                                : seed_runs::DrawBetween(rng, Milliseconds(1), Milliseconds(4));
  disk.read_max = rng.OneIn(4) ? Milliseconds(80) : Milliseconds(3);
  disk.maintain_max = rng.OneIn(3) ? Milliseconds(300) : Milliseconds(5);
  setup.pass_delay_max = rng.OneIn(3) ? Milliseconds(3) : Duration(100);
  setup.drift_ppm_max = rng.OneIn(2) ? 500 : 0;
}

// In one of six runs, connecting takes up to 100 times its usual maximum, also after the faults.
void DrawConnects(base::Rng& rng, node_sim::NetworkSetup& network) {
  constexpr Duration kUsualMax = Milliseconds(50);
  network.connect_max = rng.OneIn(6) ? seed_runs::DrawBetween(rng, kUsualMax, 100 * kUsualMax)
                                     : seed_runs::DrawBetween(rng, Duration(0), kUsualMax);
}

void DrawWorkload(base::Rng& rng, WorkloadSetup& workload) {
  workload.clients_per_node = static_cast<uint32_t>(rng.Between(1, 4));
  workload.act_every = seed_runs::DrawBetween(rng, Milliseconds(8), Milliseconds(60));
  workload.batch_max = static_cast<uint32_t>(rng.Between(1, 8));
  workload.content_max = static_cast<uint32_t>(rng.OneIn(3) ? 1500 : 200);
  workload.think_max = seed_runs::DrawBetween(rng, Milliseconds(1), Milliseconds(300));
  workload.session_life = seed_runs::DrawBetween(rng, Seconds(1), Seconds(12));
  workload.backlog_max = static_cast<uint32_t>(rng.Between(20, 600));
}

// Each run has only about half of the kinds of faults. With all of them, the cluster would only
// recover.
void DrawFaults(base::Rng& rng, bool may_lose, ClusterSetup& setup) {
  const auto set = [&](FaultKind kind, uint64_t one_in, Duration low, Duration high) {
    const Duration every = seed_runs::DrawBetween(rng, low, high);
    if (rng.OneIn(one_in)) setup.every[static_cast<size_t>(kind)] = every;
  };
  set(FaultKind::kCrash, 2, Milliseconds(1500), Seconds(6));
  set(FaultKind::kPowerLoss, 2, Milliseconds(1500), Seconds(8));
  set(FaultKind::kBlackout, 4, Seconds(4), Seconds(10));
  set(FaultKind::kPause, 3, Milliseconds(1500), Seconds(6));
  set(FaultKind::kPartition, 3, Seconds(2), Seconds(6));
  set(FaultKind::kOneWay, 4, Seconds(1), Seconds(4));
  set(FaultKind::kBreak, 2, Milliseconds(300), Seconds(3));
  set(FaultKind::kSlowLink, 3, Milliseconds(500), Seconds(3));
  set(FaultKind::kTransfer, 2, Milliseconds(400), Seconds(3));
  set(FaultKind::kMembers, 2, Seconds(1), Seconds(5));
  set(FaultKind::kReplace, 4, Seconds(4), Seconds(12));
  set(FaultKind::kRemoveGroup, 3, Seconds(3), Seconds(12));
  set(FaultKind::kClock, 5, Seconds(2), Seconds(8));
  if (!may_lose) return;
  set(FaultKind::kDecay, 2, Milliseconds(800), Seconds(4));
  set(FaultKind::kLostLog, 3, Seconds(3), Seconds(8));
}

// The transport has room for the largest entry in an otherwise full message, and no more.
void DrawLargeMessages(base::Rng& rng, ClusterSetup& setup) {
  const replication::GroupConfig& group = setup.host.group;
  if (!rng.OneIn(5)) return;
  setup.host.group.core.message_bytes_max = 4 * kKilobyte;
  setup.queues.outcome_bytes_max = group.fetch_bytes;
  setup.message_bytes_max = group.core.entry_bytes_max + group.fetch_bytes + 8 * kKilobyte;
  setup.workload.large_content_max =
      static_cast<uint32_t>(group.core.entry_bytes_max - setup.session.batch_bytes_max - kKilobyte);
}

// Up to a hundred times the usual times, for the whole run.
void DrawSlowness(base::Rng& rng, ClusterSetup& setup) {
  const auto slowness = static_cast<int64_t>(rng.Between(10, 100));
  const uint64_t kind = rng.Below(12);
  if (kind > 2) return;
  setup.slowness = slowness / 5;
  setup.workload.act_every *= kind == 0 ? setup.slowness : slowness;
  setup.chaos *= 3;
  if (kind != 1) setup.disk.read_per_entry = Milliseconds(3) * slowness;
  if (kind != 0) {
    setup.network.delay_min = Milliseconds(4) * slowness;
    setup.network.delay_max = Milliseconds(5) * slowness;
  }
}

}  // namespace

ClusterSetup DrawSetup(uint64_t seed) {
  base::Rng rng(seed, kStream);
  ClusterSetup setup;
  setup.seed = seed;
  static constexpr std::array<size_t, 10> kSizes = {3, 3, 3, 3, 3, 3, 3, 5, 5, 1};
  setup.nodes = kSizes[rng.Below(kSizes.size())];
  setup.shards = static_cast<replication::ShardNo>(rng.Between(1, 2));
  DrawLog(rng, setup.log);
  DrawHost(rng, setup.log, setup.host);
  DrawSessions(rng, setup);
  DrawNetwork(rng, setup);
  DrawWorkload(rng, setup.workload);
  // Data that a node may lose must exist on other members of its groups.
  const bool may_lose = rng.OneIn(3) && setup.nodes >= 3;
  const size_t groups = rng.Between(1, 4);
  for (size_t i = 0; i < groups; ++i) {
    setup.groups.push_back(DrawGroup(rng, setup.nodes, !may_lose));
  }
  DrawFaults(rng, may_lose, setup);
  setup.downtime_max = seed_runs::DrawBetween(rng, Milliseconds(100), Seconds(3));
  setup.chaos = seed_runs::DrawBetween(rng, Seconds(4), Seconds(14));
  DrawLargeMessages(rng, setup);
  DrawSlowness(rng, setup);
  DrawConnects(rng, setup.network);
  if (rng.OneIn(2)) setup.every[static_cast<size_t>(FaultKind::kLateRequests)] = Seconds(3);
  if (rng.OneIn(5)) {
    setup.every[static_cast<size_t>(FaultKind::kHungDisk)] =
        seed_runs::DrawBetween(rng, Seconds(2), Seconds(10));
    setup.chaos += Seconds(6);  // The nodes need five seconds to notice it.
  }
  return setup;
}

std::string Describe(const ClusterSetup& setup) {
  std::string text = fmt::format(
      "  cluster   {} nodes, {} shards each, segments of {} KiB, {} kept\n"
      "  groups    snapshot after {} entries or {} KiB; fetched by {} bytes, {} at a time\n",
      setup.nodes, setup.shards, setup.log.segment_bytes / kKilobyte, setup.log.segments_kept,
      setup.host.group.snapshot_entries, setup.host.group.snapshot_bytes / kKilobyte,
      setup.host.group.fetch_bytes, setup.host.group.fetches_max);
  for (const GroupPlan& group : setup.groups) {
    fmt::format_to(std::back_inserter(text), "            {} members{}{}\n", group.members.size(),
                   group.is_strict ? ", strict" : "",
                   group.queue.single_active_consumer ? ", single active consumer" : "");
  }
  fmt::format_to(std::back_inserter(text),
                 "  sizes     messages up to {} bytes; reading an entry takes {} us more\n",
                 std::max(setup.workload.content_max, setup.workload.large_content_max),
                 setup.disk.read_per_entry.count());
  fmt::format_to(
      std::back_inserter(text),
      "  network   {} to {} us, connects up to {} ms, stragglers one in {}; rounds up to {} us\n"
      "  faults   ",
      setup.network.delay_min.count(), setup.network.delay_max.count(),
      setup.network.connect_max.count() / 1000, setup.network.stragglers_one_in,
      setup.disk.round_max.count());
  for (size_t i = 0; i < kFaults; ++i) {
    if (setup.every[i] == Duration(0)) continue;
    fmt::format_to(std::back_inserter(text), " {} every {} ms,", kFaultNames[i],
                   setup.every[i].count() / 1000);
  }
  fmt::format_to(std::back_inserter(text), " for {} ms\n", setup.chaos.count() / 1000);
  return text;
}

}  // namespace warren::cluster_sim
