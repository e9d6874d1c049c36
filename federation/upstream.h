// The upstreams of exchanges and queues.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"

#include "amqp/table.h"
#include "base/secret_list.h"
#include "broker/topology/vhost_view.h"
#include "cluster/catalog/pattern.h"
#include "cluster/catalog/records/records.h"
#include "cluster/parameters/upstream.h"

namespace warren::federation {

enum class Kind : uint8_t { kExchange, kQueue };

// The settings of one link: the keys of the upstream, overridden by those of its upstream set.
struct Upstream {
  std::string name;
  // The user who set the upstream. A URI without a host (this cluster) uses its permissions.
  std::string user;
  // The user whose permissions apply in this cluster. Empty for an administrator: all permissions.
  std::string publisher;
  std::string set_user;  // See SelectedUpstream.
  base::SecretList uris;
  std::string object;            // The name of the upstream exchange or queue.
  bool is_other_object = false;  // `user` has named an exchange or a queue, but not this one.
  bool is_named = false;         // `user` has named this one.
  std::string consumer_tag;
  uint16_t prefetch = 1000;
  absl::Duration reconnect_delay = absl::Seconds(5);
  cluster::LinkAckMode ack_mode = cluster::LinkAckMode::kOnConfirm;
  bool trusts_user_id = false;
  bool is_paused = false;
  uint32_t rate_limit = 0;  // In messages per second; 0: no limit.
  bool drains = false;      // A queue link also moves messages that no consumer waits for.
  cluster::Move move = cluster::Move::kNo;
  uint32_t delivery_limit = cluster::kAssumedDeliveryLimit;
  std::string refused_queue;

  // Only for exchanges.
  uint16_t hops_max = 1;
  // Settings of the upstream queue, in which messages wait for the link.
  std::optional<int64_t> expires_ms;  // Deleted after this time without a connection.
  std::optional<int64_t> message_ttl_ms;
  // The upstream's own values of these two, if the upstream set belongs to another user.
  std::optional<int64_t> expires_ms_max;
  std::optional<int64_t> message_ttl_ms_max;
  // RabbitMQ's default is a classic queue, which is lost with its node.
  cluster::QueueType queue_type = cluster::QueueType::kQuorum;
  bool keeps_resources = false;   // Do not delete upstream objects with the link.
  bool uses_one_channel = false;  // For messages and for declarations.
};

// True if the policy definition names upstreams.
bool NamesUpstreams(const amqp::Table& policy);

// An upstream that a policy selects, before its settings are applied to an exchange or queue.
struct SelectedUpstream {
  cluster::UpstreamSetElement element;
  std::string user;  // The user who set the upstream.
  cluster::UpstreamKeys keys;
  std::string set_user{};  // The user who set the upstream set. Empty without a set.
};
struct Selection {
  std::vector<SelectedUpstream> upstreams;
  // False: upstreams are missing, because this version cannot read the definition of an upstream, a
  // set or a pattern.
  bool is_complete = true;
};
// State that all policies of a vhost share while they select their upstreams.
struct VhostSelection {
  std::map<std::string, absl::StatusOr<cluster::UpstreamKeys>> parsed;  // By name.
  // The links of all vhosts wait for the patterns, after each change of the definitions.
  cluster::PatternBudget budget = cluster::PatternBudget::ForNames(0);
};
// Returns the upstreams that a policy selects. Leaves out upstreams that do not exist. An upstream
// set can contain the same upstream several times, with different exchanges or queues. Parses JSON:
// call it once per policy, not for each queue.
Selection SelectUpstreams(const broker::VhostView& vhost, const amqp::Table& policy,
                          VhostSelection* shared);

// Returns the upstreams with the key all-queues. Policies never select these.
std::vector<SelectedUpstream> UpstreamsOfAllQueues(const broker::VhostView& vhost);

// Returns the settings of the links of an exchange or queue with this name.
std::vector<Upstream> UpstreamsOf(const std::vector<SelectedUpstream>& selected, Kind kind,
                                  std::string_view name);

}  // namespace warren::federation
