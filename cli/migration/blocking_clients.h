// Requests to another broker that wait for their answers. Each has a timeout.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

#include "amqp/uri.h"

namespace warren::cli {

// The name of a migration's state, upstreams and connections, and the prefix of its shovels.
inline constexpr char kMigrationName[] = "warren-migration";

// Returns the body of the answer to GET `path`, below the path of `base`. Any status other than 2xx
// is an error; 401 is UNAUTHENTICATED.
absl::StatusOr<std::string> HttpGet(const amqp::HttpUri& base, const std::string& path);

// The same for any method. `body` is JSON, or empty. An error contains the reason that the server
// gives.
absl::StatusOr<std::string> HttpSend(const amqp::HttpUri& base, const std::string& method,
                                     const std::string& path, std::string body);

struct QueueProbe {
  std::string name;
  // Confirm a count of 0 with basic.get, because RabbitMQ also reports 0 if a quorum queue does not
  // answer. A message that is found this way returns to the queue, which counts as a delivery.
  bool confirms_zero = false;
};

struct ProbedCounts {  // Nullopt if the queue cannot be read.
  std::optional<uint64_t> ready{};
  std::optional<uint64_t> consumers{};
};

// Returns the current counts of each queue in the virtual host of `uri`.
absl::StatusOr<std::vector<ProbedCounts>> CountReadyMessages(const amqp::Uri& uri,
                                                             const std::vector<QueueProbe>& queues);

}  // namespace warren::cli
