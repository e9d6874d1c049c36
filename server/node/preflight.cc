#include "server/node/preflight.h"

#include <optional>
#include <string>

#include "base/status_macros.h"
#include "broker/settings/bootstrap_check.h"
#include "broker/settings/config.h"
#include "net/tls_context.h"
#include "replication/transport/grpc/tls.h"
#include "server/cluster/formation.h"
#include "server/node/translate.h"
#include "shovel/shovels.h"

namespace warren::server {
namespace {

absl::Status CheckTlsFiles(const replication::TlsFiles& files) {
  return replication::TlsCredentials(files).status();
}

absl::Status CheckCatalog(const Config& config) {
  WARREN_ASSIGN_OR_RETURN(const broker::BrokerConfig broker, BrokerConfigOf(config, ""));
  return broker::CheckBootstrap(broker);
}

}  // namespace

void CheckStart(const Config& config, Remarks* remarks) {
  const auto check = [remarks](const std::string& key, const absl::Status& status) {
    if (!status.ok()) remarks->faults.push_back({{}, key, std::string(status.message())});
  };
  if (!config.listeners.tls.empty()) check("", net::TlsContext::Load(config.tls).status());
  if (config.management.TlsEndpoint()) {
    check("", net::TlsContext::Load(config.management_tls).status());
  }
  if (config.http.TlsEndpoint()) check("", net::TlsContext::Load(config.http_tls).status());
  if (const auto tls = PeerTls(config.cluster); tls && config.cluster.IsEnabled()) {
    const absl::Status files = CheckTlsFiles(*tls);
    check("warren.cluster", files);
    if (files.ok()) {
      check("warren.cluster.certfile",
            replication::CheckCertificateName(tls->certificate, config.node.name));
    }
  }
  if (const AdminSettings& admin = config.admin; admin.remote) {
    check("warren.admin", CheckTlsFiles(replication::TlsFiles{.certificate = admin.certificate_file,
                                                              .private_key = admin.key_file,
                                                              .authorities = admin.ca_file}));
  }
  check("", CheckCatalog(config));
  check("", ShovelsOf(config).status());
}

}  // namespace warren::server
