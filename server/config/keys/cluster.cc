// Keys: the cluster and partition handling.
#include "absl/strings/match.h"

#include "cluster/partitions/policy.h"
#include "replication/liveness/config.h"
#include "server/config/key_builder.h"

namespace warren::server {
namespace {

constexpr char kCluster[] = "Cluster";
void AddFormationKeys(Keys* keys) {
  const auto place = [](auto field) { return Place{&Config::cluster, field}; };
  Key seeds =
      CustomKey({"cluster_formation.classic_config.nodes.$n", kCluster,
                 "Seed nodes, one per key. List all nodes, in the same order on each. The "
                 "first one creates the cluster when all have answered that they are empty."},
                "a host, host:port or name@host",
                [](const KeyNames&, std::string_view value, Config* config) {
                  const std::optional<std::string> seed = ParseNodeAddress(value);
                  if (seed) config->cluster.seeds.push_back(*seed);
                  return seed.has_value();
                });
  seeds.begin = [](Config* config) { config->cluster.seeds.clear(); };
  seeds.default_text = "none: the node creates a cluster";
  keys->push_back(std::move(seeds));
  const auto backend = place(&ClusterSettings::discovery);
  keys->push_back(ChoiceKey<decltype(backend), Discovery>(
      {"cluster_formation.peer_discovery_backend", kCluster,
       "How a node finds the others. classic_config: the list of seed nodes. k8s: the pod names of "
       "a Kubernetes stateful set, whose first pod creates the cluster. dns: a DNS name that "
       "resolves to all nodes. consul, etcd: each node registers there."},
      backend,
      {{"classic_config", Discovery::kListed},
       {"k8s", Discovery::kOrdinals},
       {"dns", Discovery::kDns},
       {"consul", Discovery::kConsul},
       {"etcd", Discovery::kEtcd},
       {"kubernetes", Discovery::kOrdinals},
       {"rabbit_peer_discovery_classic_config", Discovery::kListed},
       {"rabbit_peer_discovery_k8s", Discovery::kOrdinals},
       {"rabbit_peer_discovery_dns", Discovery::kDns},
       {"rabbit_peer_discovery_consul", Discovery::kConsul},
       {"rabbit_peer_discovery_etcd", Discovery::kEtcd}}));
  keys->push_back(NumberKey(
      {"cluster_formation.k8s.ordinal_start", kCluster, "Ordinal of the stateful set's first pod."},
      place(&ClusterSettings::first_ordinal)));
  keys->push_back(TextKey({"cluster_formation.dns.hostname", kCluster,
                           "DNS name that resolves to all nodes, for the backend dns."},
                          place(&ClusterSettings::dns_name), "a host's name"));
  keys->push_back(
      NumberKey({"cluster_formation.target_cluster_size_hint", kCluster,
                 "The number of nodes. Without a list of seed nodes, a cluster is created only "
                 "when this many nodes have answered that they are empty; 1 means that the number "
                 "is unknown. The health check reached-target-cluster-size fails while fewer "
                 "nodes are running."},
                place(&ClusterSettings::target_nodes), {.min = 1}));
  keys->push_back(SecretKey({"warren.cluster.secret", kCluster,
                             "Shared secret of the cluster's nodes, like RabbitMQ's Erlang cookie. "
                             "A node without it cannot join."},
                            place(&ClusterSettings::secret)));
  keys->push_back(SecretKey({"warren.cluster.accepted_secret", kCluster,
                             "A second secret that other nodes may use, while the secret is "
                             "changed. A reload applies both keys."},
                            place(&ClusterSettings::accepted_secret)));
  keys->push_back(TextKey({"warren.cluster.zone", kCluster,
                           "Failure domain of the node, such as an availability zone or a rack. "
                           "The replicas of a queue are spread over zones."},
                          place(&ClusterSettings::zone)));
}

void AddPeerTlsKeys(Keys* keys) {
  const auto place = [](auto field) { return Place{&Config::cluster, field}; };
  keys->push_back(TextKey({"warren.cluster.cacertfile", kCluster,
                           "CA certificate to verify other nodes with (PEM). Together with "
                           "certfile and keyfile it enables mutual TLS between nodes."},
                          place(&ClusterSettings::ca_file), "a file"));
  keys->push_back(TextKey(
      {"warren.cluster.certfile", kCluster,
       "This node's certificate (PEM). Its subject alternative names must contain node_name."},
      place(&ClusterSettings::certificate_file), "a file"));
  keys->push_back(
      TextKey({"warren.cluster.keyfile", kCluster, "Private key of the certificate (PEM)."},
              place(&ClusterSettings::key_file), "a file"));
  using replication::TlsMode;
  Key mode = ChoiceKey(
      {"warren.cluster.tls_mode", kCluster,
       "For turning TLS between nodes on or off with rolling restarts. accept: accept TLS and "
       "plaintext, connect with plaintext. connect: accept both, connect with TLS. require: use "
       "only TLS. Needs certfile."},
      place(&ClusterSettings::tls_mode),
      Choices<TlsMode>{{"accept", TlsMode::kAccept},
                       {"connect", TlsMode::kConnect},
                       {"require", TlsMode::kRequire}});
  mode.default_text = "require, if certfile is set";
  keys->push_back(std::move(mode));
}

void AddUpgradeKeys(Keys* keys) {
  keys->push_back(NumberKey(
      {"warren.cluster.protocol_max", kCluster,
       "Latest version of the protocol between nodes that this node offers. While one node offers "
       "only an earlier one, the cluster uses that, and all nodes can return to the program that "
       "they had before an upgrade."},
      Place{&Config::cluster, &ClusterSettings::protocol_max},
      {.min = replication::kProtocolMin, .max = replication::kProtocolMax}));
}

void AddPlacementKeys(Keys* keys) {
  keys->push_back(
      ChoiceKey<decltype(Place{&Config::cluster, &ClusterSettings::balances_homes}), bool>(
          {"queue_leader_locator", kCluster,
           "Leader of a new queue, unless its declaration selects one. client-local: the node that "
           "the client is connected to. balanced: the node that leads the fewest queues. "
           "The other values mean balanced."},
          Place{&Config::cluster, &ClusterSettings::balances_homes},
          {{"client-local", false},
           {"balanced", true},
           {"least-leaders", true},
           {"min-masters", true},
           {"random", true}}));
  keys->push_back(AliasKey("queue_master_locator", "queue_leader_locator"));
  keys->push_back(DurationKey({"warren.cluster.replace_after", kCluster,
                               "Time after which a quorum queue replaces the replica of an "
                               "unreachable node, if another node is available. On a standby, the "
                               "copies of that node's classic queues then begin again."},
                              Place{&Config::cluster, &ClusterSettings::replace_after},
                              {.unit = absl::Seconds(1), .min = absl::Seconds(1)}));
}

void AddPartitionKeys(Keys* keys) {
  keys->push_back(CustomKey(
      {"cluster_partition_handling", kCluster,
       "What a node does while it cannot reach a majority. pause_minority: disconnect all clients. "
       "pause_if_all_down: disconnect them while it reaches none of the nodes listed below, even "
       "with a majority. autoheal: "
       "keep serving the queues that it has; new definitions are merged automatically after the "
       "partition. ignore: like autoheal, but an operator starts the merge."},
      "pause_minority, pause_if_all_down, autoheal or ignore",
      [](const KeyNames&, std::string_view value, Config* config) {
        const auto mode = cluster::FindPartitionMode(value);
        if (!mode.has_value()) return false;
        config->cluster.partition_handling = std::string(value);
        return true;
      },
      [](const Config& config) { return config.cluster.partition_handling; }));
  Key preferred =
      CustomKey({"cluster_partition_handling.pause_if_all_down.nodes.$n", kCluster,
                 "Node names for pause_if_all_down, one per key."},
                "a node's name", [](const KeyNames&, std::string_view value, Config* config) {
                  if (const size_t at = value.find('@'); at != std::string_view::npos) {
                    value = value.substr(at + 1);
                  }
                  config->cluster.preferred_nodes.emplace_back(value);
                  return !value.empty();
                });
  preferred.begin = [](Config* config) { config->cluster.preferred_nodes.clear(); };
  preferred.default_text = "none";
  keys->push_back(std::move(preferred));
  keys->push_back(
      ChoiceKey<decltype(Place{&Config::cluster, &ClusterSettings::recovers_by_autoheal}), bool>(
          {"cluster_partition_handling.pause_if_all_down.recover", kCluster,
           "How definitions are merged if both sides of a partition contained listed nodes."},
          Place{&Config::cluster, &ClusterSettings::recovers_by_autoheal},
          {{"ignore", false}, {"autoheal", true}}));
}

}  // namespace

void AddClusterKeys(Keys* keys) {
  Key listener = CustomKey(
      {"warren.cluster.listener", kCluster,
       "Listener for other nodes of the cluster; the usual port is 25672. A node without it is "
       "standalone and cannot join a cluster."},
      "a port, or address:port",
      [](const KeyNames&, std::string_view value, Config* config) {
        const std::optional<net::Endpoint> endpoint = ParseEndpoint(value);
        if (endpoint) config->cluster.listener = *endpoint;
        return endpoint.has_value() && endpoint->port != 0;
      },
      [](const Config& config) {
        return config.cluster.IsEnabled() ? config.cluster.listener.ToText() : std::string();
      });
  listener.default_text = "none";
  keys->push_back(std::move(listener));
  Key address =
      TextKey({"warren.cluster.address", kCluster,
               "Address (host:port) at which other nodes reach this listener, if it differs."},
              Place{&Config::cluster, &ClusterSettings::address});
  address.default_text = "the listener's address, or the node's name";
  keys->push_back(std::move(address));
  keys->push_back(NumberKey(
      {"warren.cluster.timeout_factor", kCluster,
       "Multiplies the time after which a silent node counts as failed (1 s), and the leases that "
       "depend on it. For slow networks and overloaded machines. The cluster uses the largest "
       "value "
       "of its nodes, and raises it by itself while heartbeats are answered too late."},
      Place{&Config::cluster, &ClusterSettings::timeout_factor},
      {.min = 1, .max = replication::kTimeoutFactorMax}));
  AddFormationKeys(keys);
  AddPeerTlsKeys(keys);
  AddUpgradeKeys(keys);
  AddPlacementKeys(keys);
  AddPartitionKeys(keys);
}

}  // namespace warren::server
