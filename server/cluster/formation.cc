#include "server/cluster/formation.h"

#include <algorithm>
#include <optional>
#include <random>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/status_macros.h"
#include "replication/host/identity.h"
#include "replication/log/disk/posix_file_system.h"
#include "replication/transport/grpc/over_grpc.h"
#include "replication/transport/grpc/peer_authenticator.h"
#include "server/cluster/peers_file.h"

namespace warren::server {

using replication::NodeId;
using replication::PeerAddress;

std::string AdvertisedAddress(const Config& config) {
  const ClusterSettings& settings = config.cluster;
  if (!settings.address.empty()) return settings.address;
  const std::string& host =
      settings.listener.address.empty() ? config.node.name : settings.listener.address;
  return absl::StrCat(host, ":", settings.listener.port);
}

uint64_t Random64() {
  std::random_device device;
  return (uint64_t{device()} << 32) | device();
}

NodeId NewNodeId(const std::function<uint64_t()>& random) {
  return NodeId(std::max<uint64_t>(random() >> 1, 1));
}

join::v1::Node Introduce(const Config& config, NodeId node) {
  join::v1::Node self;
  self.set_id(node.value());
  self.set_name(config.node.name);
  self.set_address(AdvertisedAddress(config));
  self.set_zone(config.cluster.zone);
  return self;
}

Formation FoundCluster(const join::v1::Node& self, const std::function<uint64_t()>& random) {
  return {.cluster = absl::StrCat(absl::Hex(random(), absl::kZeroPad16),
                                  absl::Hex(random(), absl::kZeroPad16)),
          .node = NodeId(self.id()),
          .founds = true,
          .peers = {{.node = NodeId(self.id()), .name = self.name(), .address = self.address()}}};
}

Formation JoinedBy(const join::v1::JoinReply& reply, const join::v1::Node& self) {
  Formation formation{
      .cluster = reply.cluster(), .node = NodeId(self.id()), .founds = false, .peers = {}};
  for (const join::v1::Node& member : reply.members()) {
    formation.peers.push_back(
        {.node = NodeId(member.id()), .name = member.name(), .address = member.address()});
  }
  return formation;
}

absl::StatusOr<std::optional<Formation>> LoadFormation(const std::string& data_directory) {
  log::PosixFileSystem files;
  WARREN_ASSIGN_OR_RETURN(const auto known, replication::ReadIdentity(&files, data_directory));
  if (!known.has_value()) return std::optional<Formation>();
  std::vector<PeerAddress> peers = LoadPeers(data_directory);
  // The node may have created its cluster and been stopped before the catalog existed. A node
  // that has joined, or does not know its peers, must not create one: the cluster has a catalog.
  const bool founds = peers.size() == 1 && peers.front().node == known->node;
  return std::optional(Formation{
      .cluster = known->cluster, .node = known->node, .founds = founds, .peers = std::move(peers)});
}

replication::TransportFactory PeerTransport(
    const ClusterSettings& settings, std::shared_ptr<replication::PeerAuthenticator> authenticator,
    grpc::Service* calls, base::Logger log) {
  replication::GrpcTransportOptions options;
  options.listen_address = settings.listener.ToListenText();
  options.tls = PeerTls(settings);
  options.authenticator = std::move(authenticator);
  options.services = {calls};
  options.log = std::move(log);
  return replication::OverGrpc(std::move(options));
}

std::shared_ptr<const replication::PeerSecrets> SecretsOf(const ClusterSettings& settings) {
  if (settings.reloaded_secrets != nullptr) return settings.reloaded_secrets;
  return std::make_shared<replication::PeerSecrets>(settings.secret, settings.accepted_secret);
}

std::optional<replication::TlsFiles> PeerTls(const ClusterSettings& settings) {
  if (settings.certificate_file.empty()) return std::nullopt;
  return replication::TlsFiles{.certificate = settings.certificate_file,
                               .private_key = settings.key_file,
                               .authorities = settings.ca_file,
                               .mode = settings.tls_mode.value_or(replication::TlsMode::kRequire)};
}

}  // namespace warren::server
