// Upstreams and upstream sets: the runtime parameters of federation.
#pragma once

#include <boost/json/value.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

#include "base/secret_list.h"
#include "cluster/catalog/records/records.h"
#include "cluster/parameters/link_control.h"
#include "cluster/parameters/parameter_reader.h"

namespace warren::cluster {

inline constexpr char kUpstreamComponent[] = "federation-upstream";
inline constexpr char kUpstreamSetComponent[] = "federation-upstream-set";

// The key all-queues: whether an upstream links all queues of its vhost, without a policy.
enum class AllQueues : uint8_t {
  kNo,
  kOnDemand,  // Like other queue links.
  kDrain,     // The links move all messages, also to queues without consumers.
};

// The values of all-queues that begin with "move-": the links of a migration, which leave messages
// as they are.
enum class Move : uint8_t {
  kNo,
  kIn,   // To this cluster.
  kOut,  // From this cluster.
};

// The keys of an upstream, or of an element of an upstream set, which overrides those of the
// upstream. Unset keys have defaults; federation/upstream.h has them.
struct UpstreamKeys {
  // Not in sets.
  base::SecretList uris;    // Servers of one cluster.
  bool is_paused = false;   // By an operator, until it is resumed.
  uint32_t rate_limit = 0;  // In messages per second, for each link; 0: no limit.
  AllQueues all_queues = AllQueues::kNo;
  Move move = Move::kNo;
  uint32_t delivery_limit = kAssumedDeliveryLimit;
  std::string refused_queue;

  std::optional<std::string> exchange;
  std::optional<std::string> queue;
  std::optional<std::string> consumer_tag;
  std::optional<uint16_t> prefetch;
  std::optional<uint32_t> reconnect_delay_seconds;
  std::optional<uint16_t> max_hops;
  std::optional<int64_t> expires_ms;
  std::optional<int64_t> message_ttl_ms;
  std::optional<bool> trust_user_id;
  std::optional<LinkAckMode> ack_mode;
  std::optional<QueueType> queue_type;
  std::optional<bool> keeps_resources;  // resource-cleanup-mode is "never".
  std::optional<bool> bind_nowait;
  std::optional<bool> uses_one_channel;  // channel-use-mode is "single".
};

struct UpstreamSetElement {
  std::string upstream;
  UpstreamKeys overrides;
};

// Errors are added to `reader`.
UpstreamKeys ReadUpstream(ParameterReader* reader);
// Adds the errors of all elements to `errors`.
std::vector<UpstreamSetElement> ReadUpstreamSet(std::string_view name,
                                                const boost::json::value& value,
                                                UnknownKeys unknown,
                                                std::vector<std::string>* errors);

// Parse stored parameters, and ignore unknown keys. Return INVALID_ARGUMENT with all errors, for
// example if a later version has written a value that is new.
absl::StatusOr<UpstreamKeys> ParseUpstream(const Parameter& parameter);
absl::StatusOr<std::vector<UpstreamSetElement>> ParseUpstreamSet(const Parameter& parameter);

}  // namespace warren::cluster
