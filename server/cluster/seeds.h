// Seeds: the nodes that a new node asks for admission to the cluster.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"

#include "cluster/formation/node_report.h"
#include "server/config/config.h"

namespace warren::server {

// Returns the addresses of a host, in the same order on all nodes; empty if the host is unknown.
using ResolveFn = std::function<std::vector<std::string>(const std::string& host)>;
std::vector<std::string> Resolve(const std::string& host);

// Returns the full name of a host, "rabbit-0.nodes.default.svc.cluster.local" for "rabbit-0", from
// /etc/hosts or the DNS. Returns the same name if neither knows it.
std::string FullHostName(const std::string& host);

// Returns the current seeds; names may resolve to other hosts later. `self` is this node's
// host:port for other nodes.
//
//   listed     the configured seeds. All of them are expected.
//   ordinals   the first pods of a Kubernetes stateful set, such as "rabbit-0.nodes.ns.svc"
//   DNS        all addresses of the name
//   registry   none; they come from a Registration
//
// With ordinals and DNS, the size hint is the number of expected nodes. Its default, 1, means that
// the number is unknown.
cluster::Seeds LookUpSeeds(const ClusterSettings& settings, const std::string& self,
                           const ResolveFn& resolve = Resolve);

// Checks the host of an address (host:port). Returns NOT_FOUND if it has no address, and UNKNOWN if
// the DNS server does not answer.
absl::Status CheckHost(const std::string& address);

}  // namespace warren::server
