// Configuration of the transport.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "absl/time/time.h"

#include "replication/transport/transport.h"

namespace warren::replication {

// No limit of a handshake between nodes grows beyond this, on the calling or the accepting side.
inline constexpr absl::Duration kHandshakeTimeMax = absl::Minutes(5);

struct TransportConfig {
  // Maximum size of the messages that wait for one peer and stream class; Send() refuses further
  // ones. Higher values tolerate longer stalls of a peer, and cost that much memory per stalled
  // peer. If the limit for kControl is too low, heartbeats and votes are lost under load.
  size_t control_queued_bytes_max = 8 * 1024 * 1024;
  size_t data_queued_bytes_max = 64 * 1024 * 1024;
  size_t snapshot_queued_bytes_max = 16 * 1024 * 1024;

  // Maximum size of a frame. A larger message gets its own frame. Each frame has a fixed CPU cost,
  // so large frames are cheaper, and small ones arrive earlier.
  size_t frame_bytes_max = 256 * 1024;
  // Maximum size of a message; Send() refuses larger ones, and so does a peer. Must be equal on all
  // nodes. Otherwise streams break when a node with a lower limit refuses a message. 4 KiB to 512
  // MiB. The default holds the largest entry that a log can store.
  size_t message_bytes_max = 260 * 1024 * 1024;

  // Delay before the second attempt to open a stream. It doubles with each attempt, minus a random
  // part of up to a half. The first attempt is immediate.
  absl::Duration reconnect_delay_min = absl::Milliseconds(20);
  // Must be short: after a network failure, only a new connection works immediately. An existing
  // connection waits for its next retransmission, which may take longer than the failure has
  // lasted.
  absl::Duration reconnect_delay_max = absl::Milliseconds(250);
  // The first limit for establishing a TCP connection; a whole attempt has eight times as long.
  // Both grow if the peer is slow (connect_schedule.h), up to connect_timeout_max.
  absl::Duration connect_timeout = absl::Milliseconds(500);
  absl::Duration connect_timeout_max = kHandshakeTimeMax;
  // The peer's process is pinged when a connection has been idle for this interval. That detects a
  // failure behind a proxy.
  absl::Duration keepalive_interval = absl::Seconds(10);
  // A connection is closed if the peer's kernel acknowledges neither data nor probes within this
  // timeout, which grows if the network is slow. For hosts that vanish without closing their
  // connections; heartbeats usually detect them earlier.
  absl::Duration keepalive_timeout = absl::Seconds(1);

  size_t QueuedBytesMax(StreamClass stream) const;

  // Returns all faults of the configuration, not only the first one.
  std::vector<std::string> Faults() const;
};

}  // namespace warren::replication
