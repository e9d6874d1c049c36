// Which bindings an exchange link needs at its upstream exchange.
#pragma once

#include <compare>
#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "amqp/packed_table.h"
#include "cluster/catalog/records/records.h"

namespace warren::federation {

// A binding from the upstream exchange to the internal exchange of a link (exchange_link.h).
struct UpstreamBinding {
  std::string key;
  amqp::PackedTable arguments;

  friend bool operator==(const UpstreamBinding&, const UpstreamBinding&) = default;
  friend std::strong_ordering operator<=>(const UpstreamBinding& a, const UpstreamBinding& b) {
    if (const auto order = a.key <=> b.key; order != 0) return order;
    return a.arguments.bytes() <=> b.arguments.bytes();
  }
};

// The two ends of an exchange link.
struct PropagationPath {
  std::string cluster;  // The downstream cluster.
  std::string vhost;
  // The downstream exchange with the suffix of the internal exchange, as RabbitMQ writes it into
  // x-bound-from: "orders A".
  std::string exchange;
  std::string upstream_cluster;
  std::string upstream_vhost;
  uint16_t hops_max = 1;  // How many links a message may pass.
};

// Returns the bindings that the link must create upstream, so that the downstream exchange receives
// the messages for its own bindings. Bindings of several queues with the same key and arguments
// become one.
//
// In a chain of clusters, the downstream exchange also has bindings that another link has created
// for a cluster further downstream. Such a binding is passed on with fewer hops. The hops of a
// binding are the number of links that a message for it may still pass:
//
//   hops upstream = min(hops here - 1, hops_max of this link)
//
// It is not passed on when 0 hops are left, or to a virtual host that it has already passed.
std::set<UpstreamBinding> Propagate(
    const std::vector<std::shared_ptr<const cluster::Binding>>& bindings,
    const PropagationPath& path);

}  // namespace warren::federation
