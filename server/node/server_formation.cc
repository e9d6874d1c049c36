// Server: the way to its cluster.
#include <optional>
#include <string>
#include <utility>

#include "base/status_macros.h"
#include "server/admin/services/waiting_admin.h"
#include "server/cluster/new_node.h"
#include "server/logging/audit_log.h"
#include "server/node/running_server.h"
#include "server/node/translate.h"

namespace warren::server {

absl::StatusOr<Formation> RunningServer::FormCluster() {
  WARREN_ASSIGN_OR_RETURN(std::optional<Formation> known, LoadFormation(config_.node.data_dir));
  if (known.has_value()) return *std::move(known);
  Register(Registration::Role::kNewNode);
  const auto node = std::make_shared<NewNode>(&config_, MakeFormationPlatform());
  SetWhyNotStarted([node] { return node->WhyWaiting(); });
  return node->Form(
      [this, &node] { return OpenWaitingAdmin([node] { return node->CreateWithoutMissing(); }); });
}

void RunningServer::Register(Registration::Role role) {
  if (!config_.cluster.UsesRegistry()) return;
  if (registration_ == nullptr) {
    const Registry::Self self{.name = FullNodeName(config_), .address = AdvertisedAddress(config_)};
    registration_ =
        std::make_unique<Registration>(config_, self, Random64(), platform_.clock, platform_.log);
  }
  registration_->Start(role);
}

// On Kubernetes, the other nodes may be unable to resolve this node's name until `ping` succeeds.
void RunningServer::WaitForCatalog() {
  SetWhyNotStarted([this] {
    const std::string why = seed_watch_->WhyNotStarted();
    return why.empty() ? "the node is starting, and waits for its cluster to connect to it" : why;
  });
  if (waiting_admin_ != nullptr) return;
  const absl::Status opened = OpenWaitingAdmin(
      [] { return absl::FailedPreconditionError("the node already belongs to a cluster"); });
  if (!opened.ok()) platform_.log.Error("admin.not_started", {{"why", opened.ToString()}});
}

// It stays open until OpenAdmin() replaces it.
absl::Status RunningServer::OpenWaitingAdmin(std::function<absl::Status()> create_cluster) {
  WARREN_ASSIGN_OR_RETURN(
      waiting_admin_,
      AdminServer::StartWaiting(config_, platform_.clock, platform_.log,
                                MakeWaitingAdmin({.name = FullNodeName(config_),
                                                  .version = platform_.version,
                                                  .why_waiting = [this] { return WhyStarting(); },
                                                  .create_cluster = std::move(create_cluster),
                                                  .stop = platform_.process.stop}),
                                platform_.audit));
  return absl::OkStatus();
}

FormationPlatform RunningServer::MakeFormationPlatform() const {
  return {.clock = platform_.clock,
          .log = platform_.log,
          .random = Random64,
          .registration = registration_.get()};
}

void RunningServer::SetWhyNotStarted(std::function<std::string()> explain) {
  const std::lock_guard lock(start_mutex_);
  explain_start_ = std::move(explain);
}

std::string RunningServer::WhyStarting() const {
  const std::lock_guard lock(start_mutex_);
  const std::string why = explain_start_ ? explain_start_() : "";
  return why.empty() ? "the node is starting" : why;
}

void RunningServer::SetSplit(const std::string& why) {
  if (why.empty()) {
    client_gate_.Open(ClientGate::Reason::kSplit);
  } else {
    client_gate_.Shut(ClientGate::Reason::kSplit, why);
  }
}

}  // namespace warren::server
