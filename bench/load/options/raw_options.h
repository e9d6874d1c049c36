#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"

#include "bench/load/options/options.h"

namespace warren::load {

// Option values that need further conversion after CLI11 has parsed them.
struct RawOptions {
  std::string uri, uris, time, drain, idle_after, interval, confirm_timeout, consumer_latency;
  std::string queue_args, consumer_args, exit_when, type, auto_delete, durable, routing_key;
  std::string stream_offset, protocol, consumer_protocol;
  std::vector<std::string> flags;
  bool has_routing_key = false;  // Needed because an empty key is valid.
};

// Converts the values, stores them in `options` and validates all options together.
absl::Status Interpret(const RawOptions& raw, Options* options);

}  // namespace warren::load
