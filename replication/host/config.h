// Configuration of the groups and shards of a node.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/time/time.h"

#include "raft/config.h"
#include "replication/transport/hello.h"

namespace warren::replication {

struct GroupConfig {
  GroupConfig() {
    core.election_ticks = 12;
    core.heartbeat_ticks = 4;
  }

  // Configuration of each group's Raft core. `id` and `seed` are set per group. A core's tick is
  // HostConfig::tick.
  raft::Config core;

  // A group takes a snapshot when the entries since the previous one exceed either limit. A restart
  // reads and replays all entries since the last snapshot. Lower values: faster restarts, more
  // snapshots.
  size_t snapshot_bytes = size_t{8} << 20;
  uint64_t snapshot_entries = 32'768;
  // Maximum size of a machine's state. A larger state cannot be written at once: the group keeps
  // its previous snapshot and its log grows. Node limits it to three sixteenths of a log segment.
  size_t state_bytes_max = size_t{12} << 20;
  // A group in memory also takes a snapshot when its log holds this many dead bytes, or as many
  // dead bytes as live ones if that is more. Only a snapshot frees that memory. A group on disk
  // takes one when its backlog has shrunk by a quarter and by this much, or is gone. Lower values:
  // less memory, more snapshots.
  size_t dead_bytes_max = size_t{256} << 10;
  // Larger writes are split. Requires: at most an eighth of a log segment.
  size_t write_bytes_max = size_t{1} << 20;
  // Recent entries that a leader keeps in memory for followers that are slightly behind. Followers
  // further behind are served from disk.
  size_t catch_up_bytes = size_t{1} << 20;

  // Maximum size of one request for missing entries, and maximum number of concurrent requests.
  size_t fetch_bytes = size_t{512} << 10;
  uint32_t fetches_max = 4;
  // If no answer arrives within this time, the request is sent to another member, and the time
  // doubles. A member that has read entries for a quarter of this time answers with those.
  absl::Duration fetch_timeout = absl::Seconds(2);
};

struct HostConfig {
  GroupConfig group;

  // Tick interval. Only groups that need ticks receive them.
  absl::Duration tick = absl::Milliseconds(10);
  // When a node fails, each shard starts `elections_burst` elections at once, and then
  // `elections_per_second`. All votes at once would delay each other.
  uint32_t elections_burst = 50;
  uint32_t elections_per_second = 1'000;

  // On a busy node, entries that may wait are written and sent together: at the next multiple of
  // this interval, or of three times this interval if they have replicas. Zero: nothing waits.
  absl::Duration round_interval = absl::ZeroDuration();

  // Capacity of a shard's mailbox in items. If it is full, messages from peers are dropped and
  // calls are refused.
  size_t mailbox_items_max = 65'536;
  // A shard refuses proposals while this many bytes wait to be written to the log.
  size_t unwritten_bytes_max = size_t{32} << 20;
  // How long queues refuse messages after the disk has become short of space. By default they
  // refuse them until there is space again. If the application stops its publishers itself, set the
  // time that this takes: afterwards, queues accept the messages that were already on their way.
  absl::Duration pause_when_short_of_space = absl::InfiniteDuration();
  // Rate limit for fetching missing entries from other nodes, for all shards together.
  // Higher values: faster repair, more disk and network load on the other nodes.
  uint64_t fetch_bytes_per_second = uint64_t{256} << 20;
  // Maximum size of the messages from sessions and queue leaders that wait until a peer's stream
  // accepts them, per peer and shard. Further messages are dropped, and their sessions attach
  // again.
  size_t held_back_bytes_max = size_t{8} << 20;

  // Version of the formats that groups write until Shard::UseProtocol() is called.
  uint32_t protocol = kProtocolMax;

  // Returns all faults of the configuration, not only the first one.
  std::vector<std::string> Faults() const;
};

}  // namespace warren::replication
