// Data about connections, channels and consumers for operators. Copies, created on request.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/time/time.h"

#include "amqp/packed_table.h"
#include "broker/ports/metrics.h"
#include "broker/ports/peer.h"
#include "broker/ports/stream_status.h"

namespace warren::broker {

// A publisher of the stream protocol.
struct StreamPublisherRow {
  uint8_t id = 0;
  std::string stream{};
  std::string reference{};
  uint64_t published = 0;
  uint64_t confirmed = 0;
  uint64_t errored = 0;
};

// A subscription of the stream protocol.
struct StreamSubscriptionRow {
  uint8_t id = 0;
  std::string stream{};
  uint64_t consumed = 0;  // Messages.
  uint64_t credit = 0;    // Chunks.
  // The offset of the next message that it will get. Not set while it has not started.
  std::optional<uint64_t> next_offset{};
  bool active = false;
  std::optional<ConsumerGroupName> group{};  // Set for a single active consumer.
  amqp::PackedTable properties{};
};

struct ConnectionRow {
  uint64_t id = 0;
  std::string protocol{};  // "AMQP 0-9-1", "STOMP 1.2"
  Peer peer{};
  std::string_view state{};  // "running", "blocked", ...
  std::string user{};
  std::string identity{};  // See UserIdentity::ToText().
  std::string vhost{};
  std::string client{};  // The name in its client properties.
  std::string mechanism{};
  std::string container_id{};  // Only for AMQP 1.0.
  amqp::PackedTable client_properties{};
  uint32_t channels = 0;
  uint32_t channels_max = 0;
  uint32_t frame_bytes_max = 0;
  absl::Duration heartbeat{};
  uint64_t received_bytes = 0;
  uint64_t sent_bytes = 0;
  uint64_t unsent_bytes = 0;  // Waiting until the client reads them.
  absl::Time since{};
  std::vector<StreamPublisherRow> stream_publishers{};
  std::vector<StreamSubscriptionRow> stream_subscriptions{};
};

struct ChannelRow {
  uint64_t connection = 0;
  uint16_t number = 0;
  Peer peer{};
  std::string user{};
  std::string identity{};  // See UserIdentity::ToText().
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
  amqp::PackedTable session{};    // For AMQP 1.0: the windows and the links, with RabbitMQ's names.
};

// The counters of a channel since it was opened.
struct ChannelCountersRow {
  uint64_t connection = 0;
  uint16_t channel = 0;
  Counters counters{};
};

// The counts and times of the deliveries and acknowledgements of one consumer.
struct ConsumerProgress {
  uint64_t delivered = 0;
  uint64_t acknowledged = 0;
  uint64_t unacknowledged = 0;
  // Since the delivery of the oldest unacknowledged message; up to a second more.
  std::optional<absl::Duration> oldest_age{};
  std::optional<absl::Duration> since_acknowledgement{};
  // For how long it has held messages without settling one: at present, and at most before.
  absl::Duration silence{};
  absl::Duration longest_silence{};
  // For a client that gives credit: for how long it has had neither credit nor messages.
  absl::Duration without_credit{};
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
  // For a stream: the offset after the last delivered message, if there was one.
  std::optional<uint64_t> next_offset{};
  std::optional<ConsumerProgress> progress{};  // Not for the stream protocol.
};

}  // namespace warren::broker
