// The settings of federation links, for LinkLogic and for lists of links.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "cluster/catalog/records/records.h"
#include "federation/move_ledger.h"
#include "federation/queue_demand.h"
#include "federation/upstream.h"
#include "links/link.h"

namespace warren::federation {

inline constexpr char kComponent[] = "federation";

// The settings that both kinds of links have. They are sufficient to list links.
struct FederationLink : links::LinkData {
  Kind kind = Kind::kExchange;
  std::string vhost;
  std::string object;  // The name of the exchange or queue in this cluster.
  Upstream upstream;
  std::string cluster;          // The name of this cluster, as other clusters see it.
  std::string federation_name;  // In the names of upstream queues; see federation_name.h.
  std::string cluster_id;       // The same after a rename, a failover or a restore in place.
};

// The renames of the cluster that the catalog remembers; see former_names.h.
struct Renames {
  std::vector<std::string> retired;   // A link of the cluster has retired a queue of each name.
  std::vector<std::string> retiring;  // This link may still have a queue of each name.

  bool operator==(const Renames&) const = default;
};

struct ExchangeLinkData final : FederationLink {
  Renames renames;  // A running link follows its changes.
  std::shared_ptr<const cluster::Exchange> exchange;
  // All bindings of the exchange. A running link follows their changes.
  std::vector<std::shared_ptr<const cluster::Binding>> bindings;
};

struct QueueLinkData final : FederationLink {
  std::shared_ptr<const cluster::Queue> queue;  // A running link follows changes of its members.
  std::function<std::unique_ptr<QueueDemand>(const cluster::Queue& queue)> observe_demand;
  // Only for moves.
  std::function<std::shared_ptr<MoveTally>()> open_tally;
  std::function<bool(const cluster::Queue& queue)> has_namesake;  // In the latest catalog.
  // Only if CanDeleteItself(). The exchanges are those that may end with these bindings.
  std::vector<std::shared_ptr<const cluster::Binding>> bindings;
  std::vector<std::shared_ptr<const cluster::Exchange>> auto_delete_sources;
};

// A queue that is not durable ends with its node.
inline bool CanDeleteItself(const cluster::Queue& queue) {
  return queue.auto_delete || !queue.durable || queue.config.expires.has_value();
}

}  // namespace warren::federation
