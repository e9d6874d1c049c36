// Data about connections, channels and consumers for operators. Copies, created on request.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/time/time.h"

#include "amqp/packed_table.h"
#include "broker/ports/metrics.h"
#include "broker/ports/peer.h"

namespace warren::broker {

struct ConnectionRow {
  uint64_t id = 0;
  std::string protocol{};  // "AMQP 0-9-1", "STOMP 1.2"
  Peer peer{};
  std::string_view state{};  // "running", "blocked", ...
  std::string user{};
  std::string vhost{};
  std::string client{};  // The name in its client properties.
  std::string mechanism{};
  amqp::PackedTable client_properties{};
  uint32_t channels = 0;
  uint32_t channels_max = 0;
  uint32_t frame_bytes_max = 0;
  absl::Duration heartbeat{};
  uint64_t received_bytes = 0;
  uint64_t sent_bytes = 0;
  uint64_t unsent_bytes = 0;  // Waiting until the client reads them.
  absl::Time since{};
};

struct ChannelRow {
  uint64_t connection = 0;
  uint16_t number = 0;
  Peer peer{};
  std::string user{};
  std::string vhost{};
  bool confirms = false;
  bool transactional = false;
  uint64_t consumers = 0;
  uint64_t unacknowledged = 0;
  uint64_t unconfirmed = 0;
  uint64_t uncommitted = 0;       // Messages of an open transaction.
  uint64_t acks_uncommitted = 0;  // Acknowledgements of an open transaction.
  uint32_t prefetch = 0;          // For new consumers.
  uint32_t channel_prefetch = 0;  // For all consumers of the channel together; 0: no limit.
};

// The counters of a channel since it was opened.
struct ChannelCountersRow {
  uint64_t connection = 0;
  uint16_t channel = 0;
  Counters counters{};
};

struct ConsumerRow {
  uint64_t connection = 0;
  uint16_t channel = 0;
  std::string vhost{};
  std::string queue{};
  std::string tag{};
  bool acknowledges = false;
  bool exclusive = false;
  bool active = false;     // May receive messages.
  bool is_single = false;  // Its queue has a single active consumer.
  uint32_t prefetch = 0;
  amqp::PackedTable arguments{};
};

}  // namespace warren::broker
