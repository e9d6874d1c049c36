// The settings of the stream protocol. server/config/keys/stream.cc describes them.
#pragma once

#include <cstdint>
#include <string>

#include "absl/time/time.h"

namespace warren::broker::stream_protocol {

struct Config {
  std::string advertised_host;  // Empty or 0: derived from the listener and the node's name.
  uint16_t advertised_port = 0;
  std::string advertised_tls_host;
  uint16_t advertised_tls_port = 0;
  uint32_t frame_bytes_max = 1 << 20;            // Offered to clients; 0: no limit of its own.
  uint32_t first_frame_bytes_max = 8192;         // Before Open.
  absl::Duration heartbeat = absl::Seconds(60);  // Offered to clients; zero: none.
  // A connection with this many unconfirmed entries is not read, until it has room for
  // `unconfirmed_room_min` more.
  uint32_t unconfirmed_max = 50'000;
  uint32_t unconfirmed_room_min = 12'500;
  uint32_t partitions_max = 1000;   // Of a new super stream.
  bool refuses_unreadable = false;  // See UserIdCheck.
  // A client that does not answer ConsumerUpdate within this time is disconnected.
  absl::Duration answer_timeout = absl::Seconds(60);
};

}  // namespace warren::broker::stream_protocol
