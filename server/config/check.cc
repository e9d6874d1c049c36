#include "server/config/check.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <set>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"

#include "auth/backends.h"
#include "cluster/catalog/pattern.h"
#include "server/config/protocols.h"
#include "server/config/value.h"

namespace warren::server {
namespace {

using OriginOf = std::function<Origin(const std::string&)>;

constexpr size_t kSecretBytesMin = 12;

// Returns whether two sockets cannot listen on these endpoints at the same time. "0.0.0.0" includes
// all IPv4 addresses; "::" and an empty address include all addresses of both families.
bool Overlap(const net::Endpoint& a, const net::Endpoint& b) {
  if (a.port == 0 || a.port != b.port) return false;
  const auto covers = [](const std::string& address, const std::string& other) {
    if (address.empty() || address == "::") return true;
    return address == "0.0.0.0" && !other.contains(':');
  };
  return a.address == b.address || covers(a.address, b.address) || covers(b.address, a.address);
}

class Checker {
 public:
  Checker(const Config& config, const OriginOf& origin_of, Remarks* remarks)
      : config_(config), origin_of_(origin_of), remarks_(remarks) {}

  void CheckAll() {
    CheckNode();
    CheckListeners();
    CheckTls();
    if (config_.management.TlsEndpoint()) CheckHttps(config_.management_tls);
    if (config_.http.TlsEndpoint()) CheckHttps(config_.http_tls);
    CheckAdmin();
    CheckCluster();
    CheckRegistry();
    CheckUsers();
    CheckBrowserLogin();
    CheckBackends();
    CheckDefinitions();
    CheckProtocol();
    CheckStorage();
  }

 private:
  void Fault(std::string key, std::string text) {
    Origin origin = origin_of_(key);
    remarks_->faults.push_back({std::move(origin), std::move(key), std::move(text)});
  }
  void Warning(std::string key, std::string text) {
    Origin origin = origin_of_(key);
    remarks_->warnings.push_back({std::move(origin), std::move(key), std::move(text)});
  }

  void CheckEntry(const std::string& key, const auth::Entry& entry) {
    if (entry.both && (entry.authn || entry.authz)) {
      Fault(key, "cannot be combined with its keys authn and authz");
    } else if (entry.authn.has_value() != entry.authz.has_value()) {
      Warning(key, "has only one of authn and authz, so this backend is used for both");
    }
  }

  void CheckBackends() {
    const auth::Settings& backends = config_.backends;
    for (const auto& [number, entry] : backends.chain) {
      CheckEntry(absl::StrCat("auth_backends.", number), entry);
    }
    for (const auto& [number, entry] : backends.http_chain) {
      CheckEntry(absl::StrCat("http_dispatch.auth_backends.", number), entry);
    }
    CheckEntry("auth_cache.cached_backend", backends.cached);
    if (backends.cached.Has(auth::Kind::kCache)) {
      Fault("auth_cache.cached_backend", "must not be the cache itself");
    }
    const bool ldap_uses_tls = config_.ldap.uses_ldaps || config_.ldap.uses_starttls;
    if (!ldap_uses_tls && origin_of_("auth_ldap.ssl_options") != Origin()) {
      Warning("auth_ldap.ssl_options",
              "has no effect without auth_ldap.use_ssl or auth_ldap.use_starttls");
    }
    for (const auto& [prefix, kind] : {std::pair("auth_ldap", auth::Kind::kLdap),
                                       {"auth_oauth2", auth::Kind::kOauth},
                                       {"auth_http", auth::Kind::kHttp},
                                       {"auth_cache", auth::Kind::kCache}}) {
      if (origin_of_(prefix) == Origin() || backends.Uses(kind)) continue;
      Warning(prefix, absl::StrCat("these keys have no effect until auth_backends names ",
                                   std::string(auth::NameOf(kind))));
    }
  }

  void CheckBrowserLogin() {
    if (config_.backends.Uses(auth::Kind::kOauth)) return;
    if (config_.oauth.browser.is_enabled) {
      Warning("management.oauth_enabled", "has no effect, because auth_backends lacks oauth2");
    }
    if (config_.management.refuses_basic_auth) {
      Warning("management.disable_basic_auth",
              "no user can log in to the HTTP API, because auth_backends lacks oauth2");
    }
  }

  void CheckNode() {
    const std::string name = config_.node.prefix + config_.node.name;
    const bool is_name = std::all_of(name.begin(), name.end(), [](char c) {
      return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
             c == '-' || c == '_' || c == '.';
    });
    if (!is_name || config_.node.name.size() > 128 || config_.node.prefix.size() > 64) {
      Fault("node_name",
            "must consist of letters, digits, '-', '_' and '.', at most 128 characters");
    }
    if (config_.node.data_dir.empty()) Fault("data_dir", "is empty");
  }

  void CheckCluster() {
    const ClusterSettings& cluster = config_.cluster;
    if (!cluster.IsEnabled()) {
      if (!cluster.seeds.empty() || cluster.UsesRegistry()) {
        Fault("warren.cluster.listener",
              "is missing: the nodes of a cluster must be able to connect to each other");
      }
      return;
    }
    if (cluster.discovery == Discovery::kDns && cluster.dns_name.empty()) {
      Fault("cluster_formation.dns.hostname", "is missing: it must resolve to the cluster's nodes");
    }
    const bool has_tls = !cluster.certificate_file.empty();
    if (cluster.secret.empty()) {
      Fault("warren.cluster.secret",
            "is missing: without it, anyone who can reach the port could join the cluster");
    } else if (!has_tls && cluster.secret.Reveal().size() < kSecretBytesMin) {
      Warning("warren.cluster.secret",
              absl::StrCat("is shorter than ", kSecretBytesMin,
                           " characters: without warren.cluster.certfile, anyone who can read the "
                           "traffic between the nodes could guess it"));
    }
    if (has_tls != !cluster.key_file.empty() || has_tls != !cluster.ca_file.empty()) {
      Fault("warren.cluster.certfile",
            "must be set together with warren.cluster.keyfile and warren.cluster.cacertfile");
    }
    if (cluster.tls_mode.has_value() && !has_tls) {
      Fault("warren.cluster.tls_mode",
            "is set, but warren.cluster.certfile is not: set the certificate, or remove this key");
    } else if (cluster.tls_mode.has_value() && cluster.tls_mode != replication::TlsMode::kRequire) {
      Warning("warren.cluster.tls_mode",
              "lets other nodes connect without TLS; set it to require when all nodes connect "
              "with TLS");
    }
  }

  void CheckRegistry() {
    const auto is_set = [this](const std::string& key) { return origin_of_(key) != Origin(); };
    for (const auto& [name, backend] :
         {std::pair("consul", Discovery::kConsul), {"etcd", Discovery::kEtcd}}) {
      const std::string prefix = absl::StrCat("cluster_formation.", name);
      if (config_.cluster.discovery == backend || !is_set(prefix)) continue;
      Warning(prefix, absl::StrCat("has no effect here: peer_discovery_backend is not ", name));
    }
    if (!config_.consul.uses_tls && is_set("cluster_formation.consul.ssl_options")) {
      Warning("cluster_formation.consul.ssl_options",
              "has no effect unless cluster_formation.consul.scheme is https");
    }
    if (config_.etcd.user.empty() != config_.etcd.password.empty()) {
      Fault("cluster_formation.etcd.username",
            "must be set together with cluster_formation.etcd.password");
    }
  }

  void CheckListeners() {
    const ProtocolListeners& listeners = config_.listeners;
    const net::SocketSettings& sockets = config_.sockets;
    std::vector<std::pair<net::Endpoint, std::string>> taken;
    const auto take = [&](const std::string& key, const net::Endpoint& endpoint) {
      const auto other = std::find_if(taken.begin(), taken.end(), [&](const auto& each) {
        return Overlap(each.first, endpoint);
      });
      if (other != taken.end()) {
        Fault(key, absl::StrCat(endpoint.ToText(), " is already used by ", other->second));
      }
      taken.emplace_back(endpoint, key);
    };
    for (const ProtocolEntry& protocol : AllProtocols()) {
      if (!protocol.plugin.empty() && !config_.plugins.contains(std::string(protocol.plugin)))
        continue;
      for (const net::ListenerSettings& each : ListenersOf(protocol, config_))
        take(each.key, each.endpoint);
    }
    if (const auto plain = config_.http.PlainEndpoint()) take("prometheus.tcp.port", *plain);
    if (const auto tls = config_.http.TlsEndpoint()) take("prometheus.ssl.port", *tls);
    if (const auto plain = config_.management.PlainEndpoint()) take("management.tcp.port", *plain);
    if (const auto tls = config_.management.TlsEndpoint()) take("management.ssl.port", *tls);
    if (config_.cluster.IsEnabled()) take("warren.cluster.listener", config_.cluster.listener);
    if (config_.admin.remote) take("warren.admin.listener", *config_.admin.remote);
    if (listeners.tcp.empty() && listeners.tls.empty()) {
      Warning("listeners.tcp", "no AMQP listener is configured: clients cannot connect");
    }
    if (sockets.linger && sockets.linger_timeout > absl::ZeroDuration()) {
      Warning("tcp_listen_options.linger.timeout",
              "has no effect above 0: the kernel delivers written data in the background");
    }
    if (sockets.tls_handshake_timeout > sockets.handshake_timeout && !listeners.tls.empty()) {
      Warning("ssl_handshake_timeout",
              absl::StrCat("is longer than handshake_timeout, ",
                           DurationText(sockets.handshake_timeout), ", which ends it earlier"));
    }
  }

  void CheckHttps(const net::TlsSettings& tls) {
    for (const auto& [file, key] :
         {std::pair(tls.certificate_file, ".certfile"), std::pair(tls.key_file, ".keyfile")}) {
      if (!file.empty()) continue;
      Fault(tls.section + key, absl::StrCat("is not set, but ", tls.section, ".port needs it"));
    }
    CheckTlsServer(tls);
  }

  void CheckTlsServer(const net::TlsSettings& tls) {
    const std::string& section = tls.section;
    if (tls.versions.empty()) {
      Fault(section + ".versions", "enables no supported version; use tlsv1.2 or tlsv1.3");
    }
    if (tls.verify_peer && tls.ca_file.empty()) {
      Fault(section + ".verify",
            absl::StrCat("is verify_peer, but ", section, ".cacertfile is not set"));
    }
    if (tls.fail_if_no_peer_certificate && !tls.verify_peer) {
      Fault(section + ".fail_if_no_peer_cert",
            absl::StrCat("is true, but has no effect unless ", section, ".verify is verify_peer"));
    }
    CheckRevocation(tls);
  }

  void CheckRevocation(const net::TlsSettings& tls) {
    using Kind = net::RevocationSource::Kind;
    const bool checks = tls.revocation_check != net::RevocationCheck::kNone;
    if (checks && !tls.verify_peer) {
      Warning(tls.section + ".crl_check",
              absl::StrCat("has no effect unless ", tls.section, ".verify is verify_peer"));
    }
    if (!checks && !tls.revocation_sources.empty()) {
      Warning(tls.section + ".crl_sources",
              absl::StrCat("has no effect unless ", tls.section, ".crl_check is set"));
    }
    for (const auto& [name, source] : tls.revocation_sources) {
      const std::string key = absl::StrCat(tls.section, ".crl_sources.", name);
      if (source.kind == Kind::kUnset) {
        Fault(key, "is not set; use http or dir");
      } else if ((source.kind == Kind::kDirectory) == source.directory.empty()) {
        Fault(key + ".path", absl::StrCat("must be set if and only if ", key, " is dir"));
      }
    }
  }

  void CheckTls() {
    const net::TlsSettings& tls = config_.tls;
    for (const ProtocolEntry& protocol : AllProtocols()) {
      if ((config_.*protocol.listeners).tls.empty()) continue;
      const net::TlsSettings& used = config_.*protocol.tls;
      const std::string text =
          absl::StrCat("is not set, but ", std::string(protocol.key_prefix), "ssl.* need it");
      if (used.certificate_file.empty()) Fault(used.section + ".certfile", text);
      if (used.key_file.empty()) Fault(used.section + ".keyfile", text);
      if (&used != &tls) CheckTlsServer(used);
    }
    CheckTlsServer(tls);
    const auto& mechanisms = config_.access.mechanisms;
    const bool external =
        std::find(mechanisms.begin(), mechanisms.end(), "EXTERNAL") != mechanisms.end();
    if (external && (config_.listeners.tls.empty() || !tls.verify_peer)) {
      Warning("auth_mechanisms",
              "EXTERNAL requires a TLS listener and ssl_options.verify = verify_peer; without them "
              "it is not offered to clients");
    }
  }

  void CheckAdmin() {
    const AdminSettings& admin = config_.admin;
    if (!admin.remote) return;
    const auto needs = [this](const std::string& file, const std::string& key) {
      if (file.empty()) Fault(key, "is not set, but warren.admin.listener needs it");
    };
    needs(admin.ca_file, "warren.admin.cacertfile");
    needs(admin.certificate_file, "warren.admin.certfile");
    needs(admin.key_file, "warren.admin.keyfile");
  }

  void CheckUsers() {
    const AccessSettings& access = config_.access;
    if (access.mechanisms.empty()) Fault("auth_mechanisms", "no mechanism is enabled");
    if (!access.default_user.empty() && access.default_password.empty()) {
      Fault("default_pass", "is not set, but default_user is");
    }
    CheckPattern("default_permissions.configure", access.default_configure);
    CheckPattern("default_permissions.write", access.default_write);
    CheckPattern("default_permissions.read", access.default_read);
    for (const auto& [name, user] : access.users) {
      const std::string prefix = absl::StrCat("default_users.", name, ".");
      if (user.password.empty()) {
        Warning(prefix + "password", "is not set: the user can only log in with a certificate");
      }
      CheckPattern(prefix + "vhost_pattern", user.vhost_pattern);
      CheckPattern(prefix + "configure", user.configure);
      CheckPattern(prefix + "write", user.write);
      CheckPattern(prefix + "read", user.read);
    }
    if (access.default_vhost.empty() || access.default_vhost.size() > 255) {
      Fault("default_vhost", "must have 1 to 255 bytes");
    }
  }

  void CheckPattern(const std::string& key, const std::string& pattern) {
    const auto compiled = cluster::Pattern::Compile(pattern);
    if (compiled.ok()) return;
    Fault(key, absl::StrCat("'", pattern,
                            "' is not a valid regular expression: ", compiled.status().message()));
  }

  void CheckDefinitions() {
    for (const auto& [id, limits] : config_.definitions.vhost_limits) {
      CheckPattern(absl::StrCat("default_limits.vhosts.", id, ".pattern"), limits.pattern);
    }
    for (const auto& [id, policy] : config_.definitions.operator_policies) {
      const std::string prefix = absl::StrCat("default_policies.operator.", id, ".");
      CheckPattern(prefix + "vhost_pattern", policy.vhost_pattern);
      CheckPattern(prefix + "queue_pattern", policy.queue_pattern);
    }
  }

  void CheckProtocol() {
    if (config_.protocol.initial_frame_bytes_max > config_.protocol.frame_bytes_max) {
      Fault("initial_frame_max",
            absl::StrCat("is above frame_max, ", config_.protocol.frame_bytes_max));
    }
  }

  void CheckStorage() {
    const StorageSettings& storage = config_.storage;
    if (storage.segments_max < storage.segments_kept + 3) {
      Fault("warren.storage.segments_max",
            absl::StrCat("is ", storage.segments_max,
                         ", but must be at least warren.storage.segments_kept + 3 = ",
                         storage.segments_kept + 3));
    }
    if (storage.segment_bytes % 4096 != 0) {
      Fault("warren.storage.segment_size", "must be a multiple of 4 KiB");
    }
    if (storage.segment_bytes < SegmentBytesFor(config_.protocol)) {
      Fault("warren.storage.segment_size",
            absl::StrCat("is ", SizeText(storage.segment_bytes),
                         ", but a message of "
                         "max_message_size, ",
                         SizeText(config_.protocol.message_bytes_max), ", needs ",
                         SizeText(SegmentBytesFor(config_.protocol))));
    }
  }

  const Config& config_;
  const OriginOf& origin_of_;
  Remarks* const remarks_;
};

}  // namespace

uint64_t SegmentBytesFor(const ProtocolSettings& protocol) {
  constexpr uint64_t kMebi = uint64_t{1} << 20;
  // A quarter of a segment must hold the body, names and properties up to the size of a frame, and
  // the batch that contains the message.
  constexpr uint64_t kAround = kMebi * 3 / 4;
  const uint64_t wanted =
      4 * (protocol.message_bytes_max + uint64_t{2} * protocol.frame_bytes_max + kAround);
  return (wanted + kMebi - 1) / kMebi * kMebi;
}

void CheckConfig(const Config& config, const OriginOf& origin_of, Remarks* remarks) {
  Checker(config, origin_of, remarks).CheckAll();
}

std::vector<NamedFile> ServerTlsFiles(const Config& config) {
  std::vector<NamedFile> files;
  const auto add = [&files](const net::TlsSettings& tls) {
    files.push_back({tls.section + ".certfile", tls.certificate_file});
    files.push_back({tls.section + ".keyfile", tls.key_file});
    files.push_back({tls.section + ".cacertfile", tls.ca_file});
    if (tls.revocation_check == net::RevocationCheck::kNone) return;
    for (const auto& [name, source] : tls.revocation_sources) {
      const std::string key = absl::StrCat(tls.section, ".crl_sources.", name, ".path");
      files.push_back({key, source.directory});
      std::error_code error;
      for (std::filesystem::directory_iterator each(source.directory, error), end;
           !error && each != end; each.increment(error)) {
        if (std::error_code ignored; each->is_regular_file(ignored))
          files.push_back({key, each->path().string()});
      }
    }
  };
  std::set<const net::TlsSettings*> added;
  for (const ProtocolEntry& protocol : AllProtocols()) {
    const net::TlsSettings& tls = config.*protocol.tls;
    if (!(config.*protocol.listeners).tls.empty() && added.insert(&tls).second) add(tls);
  }
  if (config.management.TlsEndpoint()) add(config.management_tls);
  if (config.http.TlsEndpoint()) add(config.http_tls);
  return files;
}

void CheckFiles(const Config& config, const OriginOf& origin_of, Remarks* remarks) {
  const auto check = [&](const std::string& key, const std::string& file) {
    if (file.empty() || access(file.c_str(), R_OK) == 0) return;
    remarks->faults.push_back(
        {origin_of(key), key, absl::StrCat("'", file, "' cannot be read: ", std::strerror(errno))});
  };
  for (const NamedFile& file : ServerTlsFiles(config)) check(file.key, file.path);
  if (config.admin.remote) {
    check("warren.admin.cacertfile", config.admin.ca_file);
    check("warren.admin.certfile", config.admin.certificate_file);
    check("warren.admin.keyfile", config.admin.key_file);
  }
  if (config.cluster.IsEnabled()) {
    check("warren.cluster.cacertfile", config.cluster.ca_file);
    check("warren.cluster.certfile", config.cluster.certificate_file);
    check("warren.cluster.keyfile", config.cluster.key_file);
  }
  if (config.cluster.UsesRegistry()) {
    const bool is_consul = config.cluster.discovery == Discovery::kConsul;
    const net::ClientTls tls =
        is_consul ? config.consul.tls : config.etcd.tls.value_or(net::ClientTls());
    const std::string prefix = is_consul ? "cluster_formation.consul" : "cluster_formation.etcd";
    check(prefix + ".ssl_options.cacertfile", tls.ca_file);
    check(prefix + ".ssl_options.certfile", tls.certificate_file);
    check(prefix + ".ssl_options.keyfile", tls.key_file);
  }
  check("load_definitions", config.definitions.load_file);
  if (config.backends.Uses(auth::Kind::kHttp)) {
    check("auth_http.ssl_options.cacertfile", config.auth_http.tls.ca_file);
    check("auth_http.ssl_options.certfile", config.auth_http.tls.certificate_file);
    check("auth_http.ssl_options.keyfile", config.auth_http.tls.key_file);
  }
  // The backends read their files and queries when they are created.
  const base::SystemClock clock;
  const auto backends = auth::Backends::Create(
      config.backends, {config.auth_http, config.ldap, config.oauth}, &clock, base::Logger());
  if (!backends.ok()) {
    remarks->faults.push_back(
        {origin_of("auth_backends"), "auth_backends", std::string(backends.status().message())});
  }
}

}  // namespace warren::server
