// Metrics of each queue, exchange, channel and connection.
#pragma once

#include <re2/re2.h>

#include <memory>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/statusor.h"

#include "broker/broker.h"
#include "net/http/query.h"
#include "operations/context/context.h"
#include "operations/statistics/samples.h"
#include "operations/statistics/stream_lag.h"
#include "server/monitoring/node_metrics.h"

namespace warren::server {

// ObjectSelection: the parameters of a page such as
// /metrics/detailed?family=queue_metrics&vhost=orders&queue=^in. `family` and `vhost` may be
// repeated. `queue` is a regular expression.
class ObjectSelection {
 public:
  // Selects everything, for /metrics/per-object.
  static ObjectSelection All() { return ObjectSelection(/*has_all_families=*/true); }
  // Returns INVALID_ARGUMENT if `queue` is not a regular expression.
  static absl::StatusOr<ObjectSelection> Parse(const net::Query& query);

  bool HasFamily(std::string_view name) const;
  bool HasVhost(std::string_view name) const;
  bool HasQueue(const cluster::Queue& queue) const;
  bool has_all_families() const { return has_all_families_; }
  const std::vector<std::string>& families() const { return families_; }

 private:
  explicit ObjectSelection(bool has_all_families) : has_all_families_(has_all_families) {}

  bool has_all_families_;
  std::vector<std::string> families_;  // RabbitMQ's names.
  std::vector<std::string> vhosts_;    // Empty: all.
  std::shared_ptr<const RE2> queues_;  // Null: all.
};

// The selected objects of a node.
struct ObjectSnapshot {
  std::vector<broker::QueueRow> queues;  // With a member on this node.
  std::vector<broker::QueueTrafficRow> traffic;
  std::vector<broker::ExchangeTrafficRow> exchanges;
  std::vector<broker::ConnectionRow> connections;
  std::vector<broker::ChannelRow> channels;
  std::vector<broker::ChannelCountersRow> channel_counters;
  std::shared_ptr<const broker::Topology> topology;
  std::vector<operations::StreamLag> stream_lags{};
  std::vector<broker::ConsumerRow> consumers{};
  std::shared_ptr<const operations::Samples> samples =
      std::make_shared<const operations::Samples>();
  absl::flat_hash_map<cluster::GroupId, uint64_t> head_timestamps{};
  bool serves_vhosts = true;  // The result of the health check `virtual-hosts`.
};
// Asks the broker only for the lists that the selection needs. Waits for the shards.
ObjectSnapshot CollectObjects(const ObjectSelection& selection, const operations::Context& context);

// The page /metrics/per-object.
std::string PerObjectMetrics(const NodeSnapshot& node, const ObjectSnapshot& objects);
// The page /metrics/detailed.
std::string DetailedMetrics(const NodeSnapshot& node, const ObjectSelection& selection,
                            const ObjectSnapshot& objects);

}  // namespace warren::server
