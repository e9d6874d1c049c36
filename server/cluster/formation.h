// Formation: how a node creates or joins its cluster.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"

#include "base/clock.h"
#include "base/logging/logger.h"
#include "proto/join.pb.h"
#include "replication/transport/factory.h"
#include "replication/transport/grpc/options.h"
#include "server/config/config.h"

namespace warren::server {

class Registration;

struct Formation {
  std::string cluster;                          // The cluster's id.
  replication::NodeId node;                     // This node.
  bool founds = false;                          // This node creates the cluster.
  std::vector<replication::PeerAddress> peers;  // The known members, including this node.
};

struct FormationPlatform {
  const base::Clock* clock = nullptr;
  base::Logger log;
  std::function<uint64_t()> random;
  // Timeout for leaving a cluster. The other nodes must agree, and may have to elect a leader
  // first.
  absl::Duration leave_timeout = absl::Seconds(5);
  Registration* registration = nullptr;  // Borrowed. Null without Consul or etcd.
};

// Returns the address for other nodes: the configured one, or the node's name with its port.
std::string AdvertisedAddress(const Config& config);
std::optional<replication::TlsFiles> PeerTls(const ClusterSettings& settings);
std::shared_ptr<const replication::PeerSecrets> SecretsOf(const ClusterSettings& settings);
// Returns the transport between nodes. It also serves `calls`, which it borrows.
replication::TransportFactory PeerTransport(
    const ClusterSettings& settings, std::shared_ptr<replication::PeerAuthenticator> authenticator,
    grpc::Service* calls, base::Logger log);

uint64_t Random64();  // From the operating system.
// Returns an id that no other node has.
replication::NodeId NewNodeId(const std::function<uint64_t()>& random);
// Returns the node's data for join requests.
join::v1::Node Introduce(const Config& config, replication::NodeId node);
// Returns a new cluster that contains only this node.
Formation FoundCluster(const join::v1::Node& self, const std::function<uint64_t()>& random);
// Returns the cluster that has admitted this node.
Formation JoinedBy(const join::v1::JoinReply& reply, const join::v1::Node& self);

// Returns the cluster of the data in this directory; nullopt if there is no data (see new_node.h).
absl::StatusOr<std::optional<Formation>> LoadFormation(const std::string& data_directory);

}  // namespace warren::server
