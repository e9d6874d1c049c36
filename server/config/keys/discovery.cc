// Keys: discovery by Consul and etcd.
#include "server/config/key_builder.h"

namespace warren::server {
namespace {

constexpr char kDiscovery[] = "Discovery by Consul and etcd";
constexpr NumberRange kServerPorts{.min = 1, .max = 65'535};
constexpr DurationRange kEntryLife{
    .unit = absl::Seconds(1), .min = absl::Seconds(2), .max = absl::Hours(24)};

KeyDescription OfConsul(const std::string& name, const char* help) {
  return {"cluster_formation.consul." + name, kDiscovery, help};
}
KeyDescription OfEtcd(const std::string& name, const char* help) {
  return {"cluster_formation.etcd." + name, kDiscovery, help};
}

void AddConsulAgentKeys(Keys* keys) {
  const auto place = [](auto field) { return Place{&Config::consul, field}; };
  keys->push_back(TextKey(OfConsul("host", "Host of the Consul agent."),
                          place(&ConsulSettings::host), "a host's name"));
  keys->push_back(NumberKey(OfConsul("port", "Port of its HTTP API."), place(&ConsulSettings::port),
                            kServerPorts));
  keys->push_back(ChoiceKey(OfConsul("scheme", "https enables TLS."),
                            place(&ConsulSettings::uses_tls),
                            Choices<bool>{{"http", false}, {"https", true}}));
  keys->push_back(SecretKey(
      OfConsul("acl_token",
               "Token that may write the service and the keys below lock_prefix, and read nodes."),
      place(&ConsulSettings::token)));
  keys->push_back(
      TextKey(OfConsul("cluster_name", "Distinguishes clusters that use the same service."),
              place(&ConsulSettings::cluster_name)));
  keys->push_back(TextKey(OfConsul("lock_prefix", "Beginning of the key of the lock."),
                          place(&ConsulSettings::lock_prefix)));
  keys->push_back(FlagKey(OfConsul("include_nodes_with_warnings",
                                   "Also use nodes whose health checks have the state warning."),
                          place(&ConsulSettings::includes_warnings)));
  AddTlsClientKeys(
      keys, kDiscovery, "cluster_formation.consul.ssl_options.",
      [](const KeyNames&, Config* config) -> net::ClientTls& { return config->consul.tls; });
}

void AddConsulServiceKeys(Keys* keys) {
  const auto place = [](auto field) { return Place{&Config::consul, field}; };
  keys->push_back(
      TextKey(OfConsul("svc", "Name of the service."), place(&ConsulSettings::service)));
  keys->push_back(
      TextKey(OfConsul("svc_id", "Id of this node's instance."), place(&ConsulSettings::id)));
  keys->back().default_text = "the service's name, ':' and the node's name";
  keys->push_back(TextKey(OfConsul("svc_addr", "Address of the instance, for clients."),
                          place(&ConsulSettings::address)));
  keys->back().default_text = "the agent's address";
  keys->push_back(
      FlagKey(OfConsul("svc_addr_auto", "Use the host of warren.cluster.address as svc_addr."),
              place(&ConsulSettings::has_own_address)));
  keys->push_back(NumberKey(OfConsul("svc_port", "Port of the instance, for clients."),
                            place(&ConsulSettings::service_port), kServerPorts));
  keys->push_back(
      DurationKey(OfConsul("svc_ttl", "Time after which the check of a silent node is critical."),
                  place(&ConsulSettings::ttl), kEntryLife));
  keys->push_back(DurationKey(
      OfConsul("deregister_after", "Time after which Consul removes a critical instance."),
      place(&ConsulSettings::deregister_after),
      {.unit = absl::Seconds(1), .min = absl::Seconds(1)}));
  keys->push_back(CustomKey(OfConsul("svc_tags.$n", "Tags of the instance, one per key."), "a text",
                            [](const KeyNames&, std::string_view value, Config* config) {
                              config->consul.tags.emplace_back(value);
                              return true;
                            }));
  keys->push_back(CustomKey(OfConsul("svc_meta.$name", "Metadata of the instance."), "a text",
                            [](const KeyNames& names, std::string_view value, Config* config) {
                              config->consul.meta[names[0]] = value;
                              return true;
                            }));
}

void AddEtcdKeys(Keys* keys) {
  const auto place = [](auto field) { return Place{&Config::etcd, field}; };
  keys->push_back(CustomKey(OfEtcd("endpoints.$n", "Servers of etcd 3.4 or later, one per key."),
                            "host:port",
                            [](const KeyNames&, std::string_view value, Config* config) {
                              const std::optional<net::Endpoint> server = ParseEndpoint(value);
                              if (!server || server->address.empty()) return false;
                              config->etcd.endpoints.push_back(server->ToText());
                              return true;
                            }));
  keys->push_back(TextKey(OfEtcd("host", "The server, if there are no endpoints."),
                          place(&EtcdSettings::host), "a host's name"));
  keys->push_back(NumberKey(OfEtcd("port", "Its port."), place(&EtcdSettings::port), kServerPorts));
  keys->push_back(
      TextKey(OfEtcd("username", "User that may read and write the keys below /rabbitmq/."),
              place(&EtcdSettings::user)));
  keys->push_back(SecretKey(OfEtcd("password", "Its password."), place(&EtcdSettings::password)));
  keys->push_back(
      TextKey(OfEtcd("key_prefix", "Part of all keys."), place(&EtcdSettings::key_prefix)));
  keys->push_back(
      TextKey(OfEtcd("cluster_name", "Distinguishes clusters that use the same key_prefix."),
              place(&EtcdSettings::cluster_name)));
  keys->push_back(
      DurationKey(OfEtcd("node_ttl", "Time after which etcd removes the key of a silent node."),
                  place(&EtcdSettings::ttl), kEntryLife));
  AddTlsClientKeys(keys, kDiscovery, "cluster_formation.etcd.ssl_options.",
                   [](const KeyNames&, Config* config) -> net::ClientTls& {
                     return config->etcd.tls ? *config->etcd.tls : config->etcd.tls.emplace();
                   });
}

}  // namespace

void AddDiscoveryKeys(Keys* keys) {
  keys->push_back(FlagKey({"cluster_formation.registration.enabled", kDiscovery,
                           "false: another program registers the node, for example Nomad."},
                          Place{&Config::cluster, &ClusterSettings::registers}));
  AddConsulAgentKeys(keys);
  AddConsulServiceKeys(keys);
  AddEtcdKeys(keys);
}

}  // namespace warren::server
