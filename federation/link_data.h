// The settings of federation links, for LinkLogic and for lists of links.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "cluster/catalog/records.h"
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
  std::string cluster;  // The name of this cluster, as other clusters see it.
};

struct ExchangeLinkData final : FederationLink {
  std::shared_ptr<const cluster::Exchange> exchange;
  // All bindings of the exchange. A running link follows their changes.
  std::vector<std::shared_ptr<const cluster::Binding>> bindings;
};

struct QueueLinkData final : FederationLink {
  std::shared_ptr<const cluster::Queue> queue;  // A running link follows changes of its members.
  std::function<std::unique_ptr<QueueDemand>(const cluster::Queue& queue)> observe_demand;
  // Only for moves.
  std::function<std::shared_ptr<MoveTally>()> open_tally;
  std::vector<std::shared_ptr<const cluster::Binding>> bindings;  // Of an auto-delete queue.
};

}  // namespace warren::federation
