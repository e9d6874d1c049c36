// RunningServer: the parts of a Server.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <future>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

#include "auth/backends.h"
#include "base/clock.h"
#include "broker/broker.h"
#include "federation/broker_platform.h"
#include "links/supervisor/link_supervisor.h"
#include "net/tls_context.h"
#include "server/admin/admin_server.h"
#include "server/cluster/formation.h"
#include "server/cluster/partition_controller.h"
#include "server/cluster/peer_call_service.h"
#include "server/cluster/peers_file.h"
#include "server/cluster/seed_watch.h"
#include "server/config/assemble.h"
#include "server/discovery/registration.h"
#include "server/management/management_server.h"
#include "server/monitoring/monitoring_server.h"
#include "server/monitoring/node_metrics.h"
#include "server/monitoring/statsd_exporter.h"
#include "server/node/client_gate.h"
#include "server/node/client_ports.h"
#include "server/node/node_host.h"
#include "server/node/server.h"
#include "server/standby/site_service.h"
#include "shovel/shovels.h"

namespace warren::server {

// Contains the node's parts, and starts and stops them in order. Only `server/node/` includes this
// header, because it includes most others.
class RunningServer final : public Server {
 public:
  RunningServer(const Config& config, ServerPlatform platform);
  ~RunningServer() override;
  RunningServer(const RunningServer&) = delete;
  RunningServer& operator=(const RunningServer&) = delete;

  // The steps of Start() and of PutAdministrator().
  absl::Status Open();
  absl::Status PutAdministratorAlone(const std::string& name, const base::Secret& password);

  std::string Ports() const override;
  bool HasUsers() const override;
  absl::Status ReloadTls(const Config& config) override;
  absl::Status ReloadBackends(const Config& config) override;
  void Stop(absl::Duration within) override;

 private:
  static constexpr char kLinksLoop[] = "the thread of the links";

  absl::Status OpenPorts();
  absl::Status EnterCluster(const Formation& formed, broker::BrokerConfig* broker,
                            replication::NodeConfig* node, replication::NodePlatform* platform);
  absl::Status OpenBroker();
  absl::Status NoteStartOfCluster();
  absl::Status RenewSalt(const char* name, const std::string& why);
  absl::Status Serve();
  void OpenToClients();
  void Suspend();
  void DisconnectClients(const std::string& why);
  void SetServiceState(cluster::ServiceState service_state);
  absl::Status Drain(absl::Duration within);
  absl::Status Revive();
  absl::Status AcceptClients(bool accepts);
  void RestartForReset();
  absl::Status OpenLinks();
  absl::Status OpenSites();
  void MakeReporter(broker::Broker* broker);
  absl::Status OpenManagement();
  absl::Status ApplyPlugins();
  void SetFeatures();
  void SwitchStatsd();
  links::LinkAccess AccessOfLinks() const;
  absl::Status OpenAdmin(broker::Broker* broker);
  void OpenAdminWhileWaiting(broker::Broker* waiting);
  bool IsServing() const { return phase_ == Phase::kServing; }
  // Returns why clients cannot connect, or an empty text. Used by health checks and operators.
  std::string WhyNotReady() const;
  std::string WhyNotOperable() const;  // The same, but a standby counts as fine.
  std::vector<PortFacts> PortsInUse() const;
  std::string WhyNotLive() const;
  std::string WhyStuck() const;
  bool IsClosedByOperator() const;
  // server_formation.cc
  absl::StatusOr<Formation> FormCluster();
  void Register(Registration::Role role);
  void WaitForCatalog();
  absl::Status OpenWaitingAdmin(std::function<absl::Status()> create_cluster);
  FormationPlatform MakeFormationPlatform() const;
  void SetWhyNotStarted(std::function<std::string()> explain);
  std::string WhyStarting() const;
  void SetSplit(const std::string& why);
  // server_metrics.cc
  absl::StatusOr<std::string> Metrics(std::string_view page, const std::string& query);
  uint64_t CountOwnQueues();
  operations::LastFindings::Pointer FindingsForMetrics();
  NodeSnapshot TakeSnapshot();
  StatsdSample TakeStatsdSample();

  // The server's objects for one shard. They must outlive the broker, whose threads use them.
  struct ShardPart {
    std::unique_ptr<net::Loop> loop;
    std::unique_ptr<net::SocketShard> sockets;
    std::unique_ptr<net::Timer> tick;
  };

  const Config config_;
  const ServerPlatform platform_;
  const base::MonotonicTime began_;
  mutable std::mutex start_mutex_;
  std::function<std::string()> explain_start_;  // Guarded by start_mutex_. May be empty.
  PluginSwitches plugins_;
  ClientPorts ports_;
  std::unique_ptr<MonitoringServer> monitoring_;
  std::vector<ShardPart> shards_;
  // Null if this node is not clustered.
  std::unique_ptr<PeersSaver> peers_saver_;
  std::unique_ptr<Registration> registration_;  // Also null without Consul or etcd.
  std::unique_ptr<SeedWatch> seed_watch_;
  std::unique_ptr<AdminServer> waiting_admin_;  // Until admin_ exists.
  std::shared_ptr<replication::PeerAuthenticator> authenticator_;
  std::unique_ptr<JoinService> joining_;
  std::unique_ptr<RelayService> relay_;
  std::unique_ptr<PeerCallService> peer_calls_;
  PartitionLog partitions_;
  std::unique_ptr<auth::Backends> backends_;
  std::unique_ptr<broker::Broker> broker_;
  std::unique_ptr<shovel::Shovels> shovels_;
  std::unique_ptr<federation::FederationProvider> federation_;
  std::unique_ptr<links::LinkSupervisor> links_;  // Destroyed before the broker.
  std::unique_ptr<SiteService> sites_;
  std::unique_ptr<NodeHost> host_;
  std::unique_ptr<operations::Reporter> reporter_;
  std::unique_ptr<AdminServer> admin_;  // Destroyed before the broker, like the next two.
  std::unique_ptr<ManagementServer> management_;
  std::atomic<bool> has_management_ = false;  // Other threads may use management_.
  std::unique_ptr<PartitionController>
      partition_controller_;  // Null if this node is not clustered.
  std::mutex statsd_mutex_;
  std::unique_ptr<StatsdExporter> statsd_;  // Guarded by statsd_mutex_. Null if it is disabled.
  std::mutex own_queues_mutex_;             // Guards the next two.
  std::weak_ptr<const broker::Topology> counted_topology_;
  uint64_t own_queues_ = 0;
  std::future<void>
      diagnosis_;  // For FindingsForMetrics(); only the thread of the metrics uses it.
  ClientGate client_gate_;
  enum class Phase : uint8_t { kRecovering, kServing, kStopping };
  std::atomic<Phase> phase_ = Phase::kRecovering;  // broker_ may be null in kRecovering.
  base::MonotonicTime stopping_since_;             // Set before kStopping.
  std::atomic<bool> restarts_for_reset_ = false;
};

}  // namespace warren::server
