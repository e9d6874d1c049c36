// Converts and validates the values of the command line.
#include <algorithm>
#include <string>
#include <string_view>
#include <variant>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"

#include "base/status_macros.h"
#include "bench/load/options/raw_options.h"

namespace warren::load {
namespace {

constexpr uint32_t kStreamPrefetch = 200;   // Streams refuse consumers without a prefetch.
constexpr uint32_t kStreamWindow = 10'000;  // The stream protocol confirms every message.
constexpr uint32_t kStreamIdsMax = 256;     // Publishers or subscriptions of a connection.

absl::Status SetDuration(const std::string& text, std::string_view name, absl::Duration* into,
                         absl::Duration unit = absl::Seconds(1)) {
  if (text.empty()) return absl::OkStatus();
  WARREN_ASSIGN_OR_RETURN(*into, ParseDuration(text, unit), name);
  return absl::OkStatus();
}

absl::Status SetBool(const std::string& text, std::string_view name, bool* into) {
  if (text != "true" && text != "false") {
    return absl::InvalidArgumentError(
        absl::StrCat(std::string(name), " must be true or false, not '", text, "'"));
  }
  *into = text == "true";
  return absl::OkStatus();
}

absl::Status SetDurations(const RawOptions& raw, Options* options) {
  WARREN_RETURN_IF_ERROR(SetDuration(raw.time, "--time", &options->time));
  WARREN_RETURN_IF_ERROR(SetDuration(raw.drain, "--drain", &options->drain_max));
  WARREN_RETURN_IF_ERROR(SetDuration(raw.idle_after, "--idle-after", &options->idle_after));
  WARREN_RETURN_IF_ERROR(SetDuration(raw.interval, "--interval", &options->interval));
  WARREN_RETURN_IF_ERROR(
      SetDuration(raw.confirm_timeout, "--confirm-timeout", &options->confirm_timeout));
  WARREN_RETURN_IF_ERROR(SetDuration(raw.consumer_latency, "--consumer-latency",
                                     &options->consumer_latency, absl::Microseconds(1)));
  if (options->interval < absl::Milliseconds(100)) {
    return absl::InvalidArgumentError("--interval must be at least 100ms");
  }
  return absl::OkStatus();
}

absl::Status SetFlags(const RawOptions& raw, Options* options) {
  for (const std::string& flag : raw.flags) {
    if (flag == "persistent") {
      options->persistent = true;
    } else if (flag == "mandatory") {
      options->mandatory = true;
    } else {
      return absl::InvalidArgumentError(
          absl::StrCat("--flag must be persistent or mandatory, not '", flag, "'"));
    }
  }
  if (raw.exit_when == "empty") {
    options->exit_when = ExitWhen::kEmpty;
  } else if (raw.exit_when == "idle") {
    options->exit_when = ExitWhen::kIdle;
  } else if (!raw.exit_when.empty()) {
    return absl::InvalidArgumentError(
        absl::StrCat("--exit-when must be empty or idle, not '", raw.exit_when, "'"));
  }
  return absl::OkStatus();
}

// True if queues with these arguments may drop messages without informing the publisher.
bool MayDrop(const Options& options) {
  bool limited = false;
  bool expires = false;
  bool refuses = false;
  for (const auto& [name, value] : options.queue_arguments) {
    limited = limited || name == "x-max-length" || name == "x-max-length-bytes";
    expires = expires || name == "x-message-ttl" || name == "x-expires" || name == "x-max-age";
    const auto* text = std::get_if<std::string>(&value);
    refuses = refuses || (name == "x-overflow" && text != nullptr && *text != "drop-head");
  }
  return expires || (limited && !(refuses && options.confirm > 0));
}

absl::Status SetMqtt(const RawOptions& raw, Options* options) {
  constexpr uint32_t kMqttWindow = 10;
  if (options->sink || options->auto_ack || options->mandatory || options->quorum ||
      options->stream_queue || options->multi_ack_every > 1 || options->header_values > 0 ||
      std::max(options->producer_channels, options->consumer_channels) > 1 ||
      options->exit_when == ExitWhen::kEmpty || raw.has_routing_key ||
      !absl::StrCat(options->exchange, raw.type, raw.queue_args, raw.consumer_args, raw.protocol,
                    raw.consumer_protocol, raw.stream_offset, raw.durable)
           .empty()) {
    return absl::InvalidArgumentError(
        "the options for channels, exchanges, types of queues, arguments and acknowledgements do "
        "not apply to MQTT");
  }
  if (options->mqtt_qos == 0 && options->confirm > 0)
    return absl::InvalidArgumentError("--confirm needs --mqtt-qos 1 or 2");
  options->protocol = Protocol::kMqtt;
  if (options->mqtt_qos > 0 && options->confirm == 0) options->confirm = kMqttWindow;
  return absl::OkStatus();
}

absl::Status SetProtocol(const RawOptions& raw, Options* options) {
  const auto has_mqtt_scheme = [](const std::string& uri) { return uri.starts_with("mqtt"); };
  if (std::ranges::all_of(options->uris, has_mqtt_scheme)) return SetMqtt(raw, options);
  if (options->mqtt_qos > 0 || std::ranges::any_of(options->uris, has_mqtt_scheme))
    return absl::InvalidArgumentError("for MQTT, all URIs must begin with mqtt[s]://");
  const auto has_stream_scheme = [](const std::string& uri) { return AsAmqpUri(uri).has_value(); };
  options->has_amqp10_producers = raw.protocol == "amqp10";
  options->has_amqp10_consumers =
      (raw.consumer_protocol.empty() ? raw.protocol : raw.consumer_protocol) == "amqp10";
  const bool has_amqp10 = options->has_amqp10_producers || options->has_amqp10_consumers;
  if (has_amqp10 && (options->sink || options->mandatory))
    return absl::InvalidArgumentError("--sink and --flag mandatory do not apply to amqp10");
  if (std::ranges::none_of(options->uris, has_stream_scheme)) return absl::OkStatus();
  if (has_amqp10 || options->header_values > 0)
    return absl::InvalidArgumentError("--protocol and --header-values need a URI with amqp[s]://");
  if (!std::ranges::all_of(options->uris, has_stream_scheme)) {
    return absl::InvalidArgumentError("all URIs must have the same protocol");
  }
  if (options->sink || options->auto_ack || options->prefetch > 0 || options->multi_ack_every > 1 ||
      !options->exchange.empty() || !raw.type.empty() || !raw.consumer_args.empty()) {
    return absl::InvalidArgumentError(
        "--sink, --autoack, --qos, --multi-ack-every, --exchange, --type and --consumer-args do "
        "not "
        "apply to the stream protocol");
  }
  if (std::max(options->producer_channels, options->consumer_channels) > kStreamIdsMax) {
    return absl::InvalidArgumentError(
        "the stream protocol allows 256 publishers or subscriptions per connection");
  }
  options->protocol = Protocol::kStream;
  if (options->confirm == 0) options->confirm = kStreamWindow;
  return absl::OkStatus();
}

absl::Status SetStreams(const RawOptions& raw, Options* options) {
  if (!raw.stream_offset.empty()) {
    WARREN_ASSIGN_OR_RETURN(options->stream_offset, ParseOffset(raw.stream_offset),
                            "--stream-consumer-offset");
  }
  const Arguments::value_type type("x-queue-type", std::string("stream"));
  const bool has_type = std::ranges::count(options->queue_arguments, type) > 0;
  options->stream_queue = options->stream_queue || has_type || options->stream_offset.has_value() ||
                          options->protocol == Protocol::kStream;
  if (!options->stream_queue) return absl::OkStatus();
  if (options->quorum) return absl::InvalidArgumentError("a stream cannot be a --quorum-queue");
  if (options->exit_when == ExitWhen::kEmpty) {
    return absl::InvalidArgumentError("reading does not empty a stream; use --exit-when idle");
  }
  if (options->protocol == Protocol::kStream) return absl::OkStatus();
  if (!has_type) options->queue_arguments.push_back(type);
  if (options->prefetch == 0) options->prefetch = kStreamPrefetch;
  return absl::OkStatus();
}

absl::Status SetTopology(const RawOptions& raw, Options* options) {
  WARREN_ASSIGN_OR_RETURN(options->queue_arguments, ParseArguments(raw.queue_args), "--queue-args");
  WARREN_ASSIGN_OR_RETURN(options->consumer_arguments, ParseArguments(raw.consumer_args),
                          "--consumer-args");
  WARREN_RETURN_IF_ERROR(SetStreams(raw, options));
  options->allow_loss = options->allow_loss || MayDrop(*options);
  if (!raw.auto_delete.empty()) {
    WARREN_RETURN_IF_ERROR(SetBool(raw.auto_delete, "--auto-delete", &options->auto_delete));
  } else if (options->quorum || options->stream_queue) {
    options->auto_delete = false;
  }
  if (!raw.durable.empty()) {
    bool durable = false;
    WARREN_RETURN_IF_ERROR(SetBool(raw.durable, "--durable", &durable));
    options->durable = durable;
  }
  if (options->protocol == Protocol::kMqtt) options->stream_queue = true;
  if (options->quorum) options->queue_arguments.emplace_back("x-queue-type", std::string("quorum"));
  if (!raw.type.empty()) {
    options->exchange_type = raw.type;
    if (options->exchange.empty()) options->exchange = raw.type;
  }
  if (raw.has_routing_key) options->routing_key = raw.routing_key;
  if (!options->queue_pattern.empty()) {
    const size_t at = options->queue_pattern.find("%d");
    if (at == std::string::npos || options->queue_pattern.find('%', at + 1) != std::string::npos) {
      return absl::InvalidArgumentError("--queue-pattern must contain %d once, and no other %");
    }
    if (options->queue_from > options->queue_to) {
      return absl::InvalidArgumentError(
          "--queue-pattern-from must not be higher than --queue-pattern-to");
    }
  }
  return absl::OkStatus();
}

absl::Status CheckNumbers(const Options& options) {
  if (options.producers == 0 && options.consumers == 0 && options.idle_connections == 0) {
    return absl::InvalidArgumentError(
        "nothing to do: there are no producers, consumers or idle connections");
  }
  if (uint64_t{options.producers} * options.producer_channels > UINT16_MAX) {
    return absl::InvalidArgumentError("too many channels of producers; the maximum is 65,535");
  }
  if (options.threads == 0 || options.threads > 256) {
    return absl::InvalidArgumentError("--threads must be from 1 to 256");
  }
  if (options.producer_channels == 0 || options.consumer_channels == 0 ||
      options.multi_ack_every == 0 || options.connecting_max == 0 || options.batch_size == 0 ||
      options.initial_credits == 0) {
    return absl::InvalidArgumentError(
        "--producer-channel-count, --consumer-channel-count, --multi-ack-every, "
        "--connecting-max, --batch-size and --initial-credits must be at least 1");
  }
  if (options.size > (128u << 20))
    return absl::InvalidArgumentError("--size must be at most 128 MiB");
  if (options.prefetch > UINT16_MAX)
    return absl::InvalidArgumentError("--qos must be at most 65,535");
  if (options.frame_max < 8192)
    return absl::InvalidArgumentError("--frame-max must be at least 8192");
  if (options.rate < 0 || options.consumer_rate < 0) {
    return absl::InvalidArgumentError("rates must not be negative");
  }
  if (options.prefetch > 0 && options.prefetch < options.multi_ack_every) {
    return absl::InvalidArgumentError(
        "--multi-ack-every must not be higher than --qos, because the consumer would wait forever");
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status Interpret(const RawOptions& raw, Options* options) {
  WARREN_RETURN_IF_ERROR(SetDurations(raw, options));
  WARREN_RETURN_IF_ERROR(SetFlags(raw, options));
  WARREN_RETURN_IF_ERROR(SetProtocol(raw, options));
  WARREN_RETURN_IF_ERROR(SetTopology(raw, options));
  return CheckNumbers(*options);
}

}  // namespace warren::load
