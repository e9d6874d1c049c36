// NodeHost: this process, as operations see it.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "absl/synchronization/mutex.h"

#include "base/growing_timeout.h"
#include "operations/context/host.h"
#include "server/admin/admin_context.h"
#include "server/cluster/peer_admin_clients.h"
#include "server/config/config.h"
#include "server/config/print.h"
#include "server/config/settings_in_force.h"

namespace warren::server {

// Thread safety: any thread except a shard's.
class NodeHost final : public operations::Host {
 public:
  struct Platform {  // Borrowed.
    broker::Broker* broker = nullptr;
    const Config* config = nullptr;
    const SettingsInForce* settings = nullptr;
    const base::Clock* clock = nullptr;
    base::Logger log;
    const PluginSwitches* plugins = nullptr;
    auth::Backends* backends = nullptr;
    std::function<std::vector<PortFacts>()> ports;
    std::function<bool()> has_started;
    std::function<bool()> is_drained;
    std::function<std::string()> why_not_ready;
    std::function<std::string()> why_not_operable;
    std::function<std::string()> why_stuck;
    std::function<cluster::SecondCluster()> second_cluster;
    std::function<links::LinkSupervisor*()> links;
    std::function<operations::LoginCounts()> http_logins;
  };
  NodeHost(Platform platform, operations::NodeFacts facts, base::MonotonicTime began);

  const operations::NodeFacts& facts() const override { return facts_; }
  absl::Duration uptime() const override { return platform_.clock->Now() - began_; }
  std::vector<api::Listener> Listeners(Expiry expiry) const override;
  operations::Descriptors CountDescriptors() const override;
  operations::LoginCounts CountHttpLogins() const override { return platform_.http_logins(); }
  std::string Configuration() const override { return PrintConfig(platform_.settings->Get()); }
  bool HasStarted() const override { return platform_.has_started(); }
  bool IsDrained() const override { return platform_.is_drained(); }
  std::string WhyNotReady() const override { return platform_.why_not_ready(); }
  std::string WhyNotOperable() const override { return platform_.why_not_operable(); }
  std::string WhyStuck() const override { return platform_.why_stuck(); }
  cluster::SecondCluster DescribeSecondCluster() const override {
    return platform_.second_cluster();
  }
  bool IsPluginEnabled(std::string_view name) const override {
    return platform_.plugins->IsEnabled(name);
  }
  links::LinkSupervisor* links() const override { return platform_.links(); }
  auth::Backends& backends() const override { return *platform_.backends; }
  std::vector<Answer> AskOthers(const reports::Question& question,
                                std::optional<absl::Duration> timeout) const override;
  Answer Call(cluster::NodeId node, std::string_view method,
              const google::protobuf::Message& request, absl::Duration timeout) const override;

 private:
  Answer Convert(PeerAdminClients::Answer answer) const;

  const Platform platform_;
  const operations::NodeFacts facts_;
  const base::MonotonicTime began_;
  const PeerAdminClients peer_admins_;
  mutable absl::Mutex mutex_;
  // By topic, because quick answers about one must not shorten the limit of large reports.
  mutable std::map<reports::Question::Topic, base::GrowingTimeout> report_timeouts_
      ABSL_GUARDED_BY(mutex_);
};

}  // namespace warren::server
