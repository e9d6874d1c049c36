// Settings of simulated nodes, of their disks and of the connections between them.
#pragma once

#include <cstddef>
#include <cstdint>

#include "chaos/seed_runs/time.h"
#include "replication/host/config.h"
#include "replication/host/planted_bug.h"
#include "replication/liveness/config.h"
#include "replication/log/config.h"
#include "replication/protocol/types.h"
#include "replication/transport/connect_schedule.h"

namespace warren::node_sim {

using replication::GroupId;
using replication::NodeId;
using seed_runs::Duration;
using seed_runs::Milliseconds;
using seed_runs::Seconds;
using seed_runs::Time;

struct NetworkSetup {
  Duration delay_min{100};  // Microseconds, the unit of Duration.
  Duration delay_max{2000};
  Duration slow_max = Milliseconds(800);  // The additional delay of a slow link.
  // A stream over a cut link breaks after a time between these two.
  Duration broken_after_min = Milliseconds(300);
  Duration broken_after_max = Seconds(4);
  size_t queued_bytes_max = size_t{1} << 20;
  // If a stream breaks, one in this number of pending frames still arrives after a delay.
  // transport.h guarantees that this does not happen, but real connections can behave like this
  // when they are reopened. 0: none.
  uint64_t stragglers_one_in = 0;
  // Opening a stream takes between half of this and this. 0: no time.
  Duration connect_max{0};
  replication::ConnectBug connect_bug = replication::ConnectBug::kNone;
};

struct DiskSetup {
  Duration round_min{80};
  Duration round_max{2000};
  Duration read_min{30};
  Duration read_max{3000};
  // If not 0, reads wait for each other, and each entry takes this additional time.
  Duration read_per_entry{0};
  Duration maintain_max = Milliseconds(5);
};

struct NodeSetup {
  replication::ShardNo shards = 1;
  replication::HostConfig host;
  replication::LivenessConfig liveness;
  log::LogConfig log;
  replication::HostBug host_bug = replication::HostBug::kNone;

  size_t message_bytes_max = SIZE_MAX;  // Of the transport.
  NetworkSetup network;
  DiskSetup disk;
  Duration pass_delay_max{200};
  uint32_t drift_ppm_max = 0;
  Duration downtime_max = Seconds(2);  // The time until a process that has ended is restarted.
};

}  // namespace warren::node_sim
