// ManagementHost: the node's interface for the management API.
#pragma once

#include <grpcpp/channel.h>

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"

#include "base/clock.h"
#include "base/growing_timeout.h"
#include "management/host.h"
#include "server/admin/admin_context.h"
#include "server/admin/plugin_switches.h"
#include "server/cluster/peer_admin_clients.h"
#include "server/config/config.h"
#include "server/config/print.h"
#include "server/config/settings_in_force.h"

namespace warren::server {

// Provides data about the process, and sends requests of the API to the other nodes through the
// admin API, where ReportAdmin answers them.
//
// Thread safety: any thread except a shard's.
class ManagementHost final : public management::Host {
 public:
  struct Platform {  // Borrowed.
    broker::Broker* broker = nullptr;
    const Config* config = nullptr;
    const SettingsInForce* settings = nullptr;
    const base::Clock* clock = nullptr;
    const PluginSwitches* plugins = nullptr;
    std::function<std::vector<PortFacts>()> ports;
    std::function<std::string()> why_not_ready;
    std::function<std::string()> why_stuck;
    links::LinkSupervisor* links = nullptr;
    // Returns a channel to this node's admin API, or null while it is not available.
    std::function<std::shared_ptr<grpc::Channel>()> admin;
  };
  ManagementHost(Platform platform, management::NodeFacts facts, base::MonotonicTime began);

  const management::NodeFacts& facts() const override { return facts_; }
  absl::Duration uptime() const override { return platform_.clock->Now() - began_; }
  std::vector<management::ListenerFacts> Listeners() const override;
  std::vector<management::CertificateFacts> Certificates() const override;
  management::ProcessFacts Process() const override;
  std::string Configuration() const override { return PrintConfig(platform_.settings->Get()); }
  std::string WhyNotReady() const override { return platform_.why_not_ready(); }
  bool IsPluginEnabled(std::string_view name) const override {
    return platform_.plugins->IsEnabled(name);
  }
  std::vector<Answer> AskOthers(const std::string& question) const override;
  std::string WhyStuck() const override { return platform_.why_stuck(); }
  links::LinkSupervisor* links() const override { return platform_.links; }
  absl::Status RebalanceQueues() const override;
  absl::StatusOr<std::vector<Critical>> ListCritical(const std::string& node) const override;
  absl::StatusOr<std::vector<Replica>> ListReplicas(const std::string& vhost,
                                                    const std::string& queue) const override;
  absl::Status ChangeReplica(ReplicaChange change, const std::string& node,
                             const std::string& vhost, const std::string& queue) const override;
  absl::Status ChangeReplicas(ReplicaChange change, const std::string& node,
                              const QueuePatterns& patterns) const override;

 private:
  std::vector<PeerAdminClients::Answer> AskForReports(const std::string& request) const;

  const Platform platform_;
  const management::NodeFacts facts_;
  const base::MonotonicTime began_;
  const PeerAdminClients peer_admins_;
  mutable absl::Mutex mutex_;
  // Users wait for the page. The maximum leaves time to answer them before their request fails.
  mutable base::GrowingTimeout report_timeout_ ABSL_GUARDED_BY(mutex_){std::chrono::seconds(5),
                                                                       std::chrono::seconds(40)};
};

}  // namespace warren::server
