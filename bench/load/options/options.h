// Options of warren-perf.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"

#include "formats/stream/offset_spec.h"

namespace warren::load {

enum class Protocol : uint8_t { kAmqp, kStream, kMqtt };
enum class ExitWhen : uint8_t { kNever, kEmpty, kIdle };

// An argument of a queue or consumer. The text determines its type: 5 is a number, true a boolean.
using ArgumentValue = std::variant<bool, int64_t, std::string>;
using Arguments = std::vector<std::pair<std::string, ArgumentValue>>;

struct Options {
  // The servers. Connections use them in turn.
  std::vector<std::string> uris = {"amqp://guest:guest@127.0.0.1:5672/"};
  Protocol protocol = Protocol::kAmqp;  // Follows from the scheme of the URIs.
  // With Protocol::kAmqp: who uses AMQP 1.0. Idle connections do what producers do.
  bool has_amqp10_producers = false;
  bool has_amqp10_consumers = false;
  std::string id;  // The id of the run. Used for the names of connections and the default queue.

  uint32_t producers = 1;
  uint32_t consumers = 1;
  uint32_t producer_channels = 1;  // Each channel is a separate producer.
  uint32_t consumer_channels = 1;
  uint32_t idle_connections = 0;  // Connections without traffic.
  uint32_t threads = 1;

  std::string queue;          // Empty: "perf.ID"
  std::string queue_pattern;  // Contains one %d. Empty: only one queue.
  uint32_t queue_from = 1;
  uint32_t queue_to = 1;
  bool quorum = false;
  bool stream_queue = false;  // Each consumer receives all messages. Also set for MQTT.
  std::optional<stream::OffsetSpec> stream_offset;  // Where consumers start. Default: next.
  bool predeclared = false;                         // Do not declare, bind or delete anything.
  bool auto_delete = true;
  std::optional<bool> durable;  // Default: the same as `persistent`.
  Arguments queue_arguments;
  Arguments consumer_arguments;
  std::string exchange;
  std::string exchange_type = "direct";
  std::optional<std::string> routing_key;

  uint32_t size = 16;        // Size of a message in bytes.
  double rate = 0;           // Messages per second and producer; 0: no limit.
  double consumer_rate = 0;  // Messages per second and consumer; 0: no limit.
  uint32_t confirm = 0;      // Maximum number of unconfirmed messages; 0: no confirms.
  absl::Duration confirm_timeout = absl::Seconds(30);
  bool persistent = false;
  uint32_t header_values = 0;  // If not 0, the header "n" is the message's number modulo this.
  bool mandatory = false;
  bool auto_ack = false;
  uint32_t prefetch = 0;  // 0: no limit. With manual acks, use about 1,000 to limit the memory.
  uint32_t multi_ack_every = 1;
  absl::Duration consumer_latency;  // Simulated processing time of a message.
  uint16_t batch_size = 100;        // Stream protocol: maximum number of messages in a frame.
  uint16_t mqtt_qos = 0;            // Of messages and subscriptions.
  uint16_t initial_credits = 10;    // Stream protocol: unprocessed chunks of a consumer.

  absl::Duration time;             // Duration of publishing; 0: until stopped.
  uint64_t producer_messages = 0;  // Per producer; 0: no limit.
  uint64_t consumer_messages = 0;  // Per consumer; 0: no limit.
  ExitWhen exit_when = ExitWhen::kNever;
  absl::Duration interval = absl::Seconds(1);    // Time between two lines of output.
  absl::Duration drain_max = absl::Seconds(30);  // Maximum time to receive the remaining messages.
  // After this time without a message, no more are expected.
  absl::Duration idle_after = absl::Seconds(3);

  uint16_t heartbeat_seconds = 60;
  uint32_t frame_max = 131072;
  // Maximum number of connections that each thread opens at the same time.
  uint32_t connecting_max = 64;
  std::string tls_ca_file;  // Empty: the certificates of servers are not verified.

  // Queues may drop messages, for example because of a length limit or TTL.
  bool allow_loss = false;
  bool sink = false;               // Uses a server in this process that discards all messages.
  std::string json_output;         // File name; "-" for standard output; empty for no JSON.
  std::string html;                // File name; empty for no page.
  std::string metrics_prometheus;  // [ADDRESS:]PORT
  bool quiet = false;              // Print only the summary.

  std::vector<std::string> Queues() const;
  std::string IdleQueue() const { return "perf." + id + ".idle"; }  // For links without traffic.
  std::string RoutingKeyOf(const std::string& queue_name) const;
  bool IsDurable() const { return durable.value_or(persistent || quorum || stream_queue); }
};

// Parses the command line. If help was requested or there is an error, returns CANCELLED or
// INVALID_ARGUMENT with the text to print.
absl::StatusOr<Options> ParseOptions(int argc, const char* const* argv);

// Parses the value of --queue-args, for example "x-max-length=10,x-queue-type=quorum".
absl::StatusOr<Arguments> ParseArguments(std::string_view text);

// Parses first, last, next, an offset, or a time such as 2026-06-03T08:45:54Z.
absl::StatusOr<stream::OffsetSpec> ParseOffset(const std::string& text);

// Converts rabbitmq-stream[+tls]:// or mqtt[s]:// to amqp[s]:// with the same
// parts. Returns nullopt for other URIs.
std::optional<std::string> AsAmqpUri(const std::string& uri);

// Parses a duration like "30", "2.5", "500ms" or "2m". A number without a unit uses `unit`.
absl::StatusOr<absl::Duration> ParseDuration(std::string_view text,
                                             absl::Duration unit = absl::Seconds(1));

}  // namespace warren::load
