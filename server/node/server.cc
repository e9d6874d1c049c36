#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/time/clock.h"

#include "base/status_macros.h"
#include "broker/messages/restart_salt.h"
#include "broker/ports/connection_name.h"
#include "broker/standalone_transport.h"
#include "cluster/catalog/records/federation_name.h"
#include "cluster/catalog/records/mqtt_names.h"
#include "cluster/parameters/migration.h"
#include "operations/status/health.h"
#include "server/cluster/formation.h"
#include "server/cluster/pending_reset.h"
#include "server/cluster/recovery_files.h"
#include "server/logging/audit_log.h"
#include "server/node/data_directory.h"
#include "server/node/directory_origin.h"
#include "server/node/planted_bug.h"
#include "server/node/running_server.h"
#include "server/node/translate.h"

namespace warren::server {
namespace {

constexpr absl::Duration kTick = absl::Seconds(1);
constexpr absl::Duration kUsualStopMax = absl::Seconds(30);

void PublishLines(LineBuffer* lines, broker::ShardBroker* shard) {
  const LineBuffer::Taken taken = lines->Take();
  for (const LogLine& line : taken.lines) {
    shard->PublishLogLine({.time = line.time, .level = line.level, .event = {}, .text = line.text},
                          line.is_json ? "application/json" : "text/plain");
  }
  if (taken.dropped == 0 || taken.lines.empty()) return;
  const std::string text = absl::StrCat("log.lines_not_published lines=", taken.dropped, "\n");
  shard->PublishLogLine({.time = taken.lines.back().time,
                         .level = base::LogLevel::kWarning,
                         .event = {},
                         .text = text},
                        "text/plain");
}

std::string LoopName(replication::ShardNo number) { return absl::StrCat("event loop ", number); }

auth::ServerSettings ServersOf(const Config& config) {
  return {.http = config.auth_http, .ldap = config.ldap, .oauth = config.oauth};
}

void Repeat(net::Timer* timer, net::Loop* loop) { timer->Set(loop->Now() + kTick); }

// Returns the reason that clients and operators see.
std::string WhyFenced(cluster::ServiceState service_state) {
  switch (service_state) {
    case cluster::ServiceState::kMinority:
      return "the node cannot reach a majority of the cluster";
    case cluster::ServiceState::kNoListedNode:
      return "the node cannot reach any node listed in cluster_partition_handling";
    case cluster::ServiceState::kHealing:
      return "the node waits until definitions are merged after a partition";
    default:
      return "the node is starting";
  }
}

cluster::PutGlobalParameter NewSalt(const char* name) {
  return {{.name = name, .value_json = absl::StrCat("\"", absl::Hex(Random64() >> 8), "\"")}};
}

// See kRestoreSaltParameter.
bool HasMqttState(const broker::Topology& topology) {
  bool is_found = false;
  topology.ForEachVhost([&is_found](const broker::VhostView& vhost) {
    is_found = is_found || vhost.FindStream(cluster::kMqttStateStream) != nullptr;
  });
  return is_found;
}

}  // namespace

absl::StatusOr<std::unique_ptr<Server>> Server::Start(const Config& config,
                                                      ServerPlatform platform) {
  auto server = std::make_unique<RunningServer>(config, std::move(platform));
  WARREN_RETURN_IF_ERROR(server->Open());
  return server;
}

absl::Status Server::PutAdministrator(const Config& config, ServerPlatform platform,
                                      const std::string& name, const base::Secret& password) {
  return RunningServer(config, std::move(platform)).PutAdministratorAlone(name, password);
}

absl::Status RunningServer::Open() {
  WARREN_RETURN_IF_ERROR(OpenPorts());
  WARREN_RETURN_IF_ERROR(OpenBroker());
  WARREN_RETURN_IF_ERROR(OpenLinks());
  WARREN_RETURN_IF_ERROR(OpenManagement());
  // The admin API is available before the first client is served. It may already be open: see
  // OpenAdminWhileWaiting().
  if (admin_ == nullptr) WARREN_RETURN_IF_ERROR(OpenAdmin(broker_.get()));
  return Serve();
}

absl::Status RunningServer::PutAdministratorAlone(const std::string& name,
                                                  const base::Secret& password) {
  WARREN_RETURN_IF_ERROR(OpenBroker());
  const absl::Status put = broker_->PutAdministrator(name, password);
  Stop(absl::Seconds(5));
  return put;
}

RunningServer::RunningServer(const Config& config, ServerPlatform platform)
    : config_(config),
      platform_(std::move(platform)),
      began_(platform_.clock->Now()),
      plugins_(config_),
      ports_(&config_, &plugins_, platform_.log),
      partitions_(platform_.clock),
      client_gate_({.open = [this] { OpenToClients(); },
                    .suspend = [this] { Suspend(); },
                    .shut = [this](const std::string& why) { DisconnectClients(why); }}) {}

RunningServer::~RunningServer() { Stop(absl::ZeroDuration()); }

absl::Status RunningServer::OpenPorts() {
  WARREN_RETURN_IF_ERROR(ports_.Bind());
  if (!config_.http.enabled) return absl::OkStatus();
  // Health checks are answered from now on, so that service managers do not stop the node during a
  // long recovery.
  WARREN_ASSIGN_OR_RETURN(
      monitoring_, MonitoringServer::Start(
                       config_,
                       {.why_not_live = [this] { return WhyNotLive(); },
                        .why_not_ready = [this] { return WhyNotReady(); },
                        .why_not_operable = [this] { return WhyNotOperable(); },
                        .has_metrics = [this] { return plugins_.IsEnabled(base::kMetricsPlugin); },
                        .metrics = [this](auto page, auto& query) { return Metrics(page, query); }},
                       platform_.clock, platform_.log));
  for (const net::ListenerReport& report : monitoring_->listeners()) {
    platform_.log.Info("http.started", {{"address", report.address}, {"tls", report.tls}});
  }
  return absl::OkStatus();
}

absl::Status RunningServer::OpenBroker() {
  WARREN_RETURN_IF_ERROR(PrepareDataDirectory(config_, *platform_.settings));
  const std::string data_label = DescribeDataDirectory(config_, *platform_.settings);
  if (std::optional<log::DataLock>& lock = *platform_.data_lock; !lock.has_value()) {
    WARREN_ASSIGN_OR_RETURN(lock, log::DataLock::Take(config_.node.data_dir), data_label);
  }
  // The machine's clock has stamped the files.
  const std::optional<std::string> why_restored =
      SuspectRestore(config_.node.data_dir, base::SystemClock().WallNow());
  WARREN_ASSIGN_OR_RETURN(auto broker_config, BrokerConfigOf(config_, platform_.version));
  if (platform_.audit != nullptr) WARREN_RETURN_IF_ERROR(platform_.audit->Open());
  broker_config.audit = platform_.audit;
  WARREN_ASSIGN_OR_RETURN(backends_, auth::Backends::Create(config_.backends, ServersOf(config_),
                                                            platform_.clock, platform_.log));
  broker_config.clients.backend_of_plain_names =
      auth::BackendOfPlainNames(config_.backends, config_.oauth);
  broker_config.auth_chains = [this](const auto& topology) { return backends_->Chains(topology); };
  shards_ = std::vector<ShardPart>(config_.node.shards);
  replication::NodePlatform node;
  node.clock = platform_.clock;
  node.agreed_clock = platform_.agreed_clock;
  node.logger = platform_.log;
  node.failed = platform_.failed;
  node.transport = broker::StandaloneTransport();
  for (ShardPart& shard : shards_) {
    WARREN_ASSIGN_OR_RETURN(shard.loop, net::Loop::Make(platform_.clock));
    shard.sockets = std::make_unique<net::SocketShard>(shard.loop.get(), ports_.plan(), nullptr);
    node.waiters.push_back(shard.loop.get());
  }
  replication::NodeConfig node_config = NodeConfigOf(config_);
  node_config.log.is_locked_by_caller = true;
  PlantBug(platform_.planted_bug, &broker_config, &node_config);
  WARREN_ASSIGN_OR_RETURN(std::optional<Formation> formed,
                          CompleteReset(config_, MakeFormationPlatform()));
  if (formed.has_value()) node_config.node = formed->node;
  if (config_.cluster.IsEnabled()) {
    if (!formed.has_value()) {
      WARREN_ASSIGN_OR_RETURN(formed, FormCluster());
    }
    WARREN_RETURN_IF_ERROR(EnterCluster(*formed, &broker_config, &node_config, &node));
  }
  broker_config.data_label = data_label;
  WARREN_ASSIGN_OR_RETURN(broker_, broker::Broker::Open(std::move(broker_config),
                                                        std::move(node_config), std::move(node)));
  WARREN_RETURN_IF_ERROR(RemovePendingReset(config_.node.data_dir));
  if (joining_ != nullptr) joining_->SetBroker(broker_.get());
  if (seed_watch_ != nullptr) seed_watch_->SetBroker(broker_.get());
  const bool has_eras = broker_->topology()->settings().protocol >= replication::kProtocolEras;
  // Without eras, restored queues give new messages the positions of messages that links have
  // moved.
  if (why_restored && !has_eras)
    WARREN_RETURN_IF_ERROR(RenewSalt(broker::kRestartSaltParameter, *why_restored));
  if (why_restored && HasMqttState(*broker_->topology()))
    WARREN_RETURN_IF_ERROR(RenewSalt(broker::kRestoreSaltParameter, *why_restored));
  if (const absl::Status accepted = AcceptDirectory(config_.node.data_dir); !accepted.ok())
    platform_.log.Warning("node.origin_not_saved", {{"why", accepted.ToString()}});
  return absl::OkStatus();
}

// See kStartSaltParameter. A node that may serve without a majority leaves it to the next one.
absl::Status RunningServer::NoteStartOfCluster() {
  if (seed_watch_ != nullptr && seed_watch_->HasNotedStart()) return absl::OkStatus();
  const bool has_state = HasMqttState(*broker_->topology());
  const bool may_wait =
      seed_watch_ == nullptr || config_.cluster.partition_handling == "pause_minority";
  if (has_state && may_wait)
    WARREN_RETURN_IF_ERROR(RenewSalt(broker::kStartSaltParameter, "no other node was running"));
  if (has_state && !may_wait && !broker_->Submit(NewSalt(broker::kStartSaltParameter)).ok())
    return absl::OkStatus();
  if (seed_watch_ != nullptr) seed_watch_->OnStartNoted();
  return absl::OkStatus();
}

absl::Status RunningServer::RenewSalt(const char* name, const std::string& why) {
  platform_.log.Info("node.may_be_restored", {{"why", why}});
  const cluster::PutGlobalParameter put = NewSalt(name);
  while (true) {
    const absl::Status status = broker_->Submit(put);
    if (!absl::IsUnavailable(status)) return status;
    platform_.log.Warning("cluster.start_retried", {{"step", "renewing the positions of messages"},
                                                    {"why", status.message()}});
    OpenAdminWhileWaiting(broker_.get());
    if (restarts_for_reset_)
      return absl::CancelledError("an operator has stopped waiting for a majority");
    absl::SleepFor(kTick);
  }
}

// Sets the cluster, and how to reach its nodes.
absl::Status RunningServer::EnterCluster(const Formation& formed, broker::BrokerConfig* broker,
                                         replication::NodeConfig* node,
                                         replication::NodePlatform* platform) {
  // Saved before the identity.
  WARREN_RETURN_IF_ERROR(SavePeers(config_.node.data_dir, formed.peers));
  peers_saver_ = std::make_unique<PeersSaver>(config_.node.data_dir, platform_.log);
  Register(Registration::Role::kMember);
  WARREN_ASSIGN_OR_RETURN(auto recovery, LoadRecoveryFiles(config_.node.data_dir, formed.node));
  seed_watch_ =
      std::make_unique<SeedWatch>(&config_, MakeFormationPlatform(), formed, std::move(recovery));
  seed_watch_->Start();
  SetWhyNotStarted([this] { return seed_watch_->WhyNotStarted(); });
  node->cluster = formed.cluster;
  node->node = formed.node;
  node->host.protocol = replication::kProtocolMin;  // Until the catalog tells.
  broker->cluster = {.name = config_.node.name,
                     .address = AdvertisedAddress(config_),
                     .zone = config_.cluster.zone,
                     .balances_homes = config_.cluster.balances_homes,
                     .replace_after = config_.cluster.replace_after,
                     .serves_in_minority = config_.cluster.partition_handling != "pause_minority",
                     .founds = formed.founds,
                     .peers = formed.peers,
                     .remember =
                         [this](const auto& peers) {
                           peers_saver_->Save(peers);
                           seed_watch_->SetMembers(peers);
                         },
                     .waits = [this](broker::Broker* waiting) { OpenAdminWhileWaiting(waiting); },
                     .waits_for_catalog = [this] { WaitForCatalog(); },
                     .gives_up = [this] { return restarts_for_reset_.load(); },
                     .is_superseded = [this] { return seed_watch_->IsSuperseded(); }};
  authenticator_ = std::make_shared<replication::PeerAuthenticator>(SecretsOf(config_.cluster),
                                                                    platform_.clock, platform_.log);
  joining_ = std::make_unique<JoinService>(platform_.log);
  relay_ = std::make_unique<RelayService>(formed.node);
  peer_calls_ = std::make_unique<PeerCallService>(
      authenticator_.get(), joining_.get(), relay_.get(),
      [this](const auto& from) { return seed_watch_->Answer(from); });
  platform->transport =
      PeerTransport(config_.cluster, authenticator_, peer_calls_.get(), platform_.log);
  return absl::OkStatus();
}

absl::Status RunningServer::Serve() {
  platform_.heartbeats->Begin();
  platform_.heartbeats->Beat(kLinksLoop, platform_.clock->Now());
  for (replication::ShardNo number = 0; number < shards_.size(); ++number) {
    platform_.heartbeats->Beat(LoopName(number), platform_.clock->Now());
    ShardPart* const part = &shards_[number];
    LineBuffer* const lines = number == 0 ? platform_.log_lines : nullptr;
    broker_->node().Post(
        number, [this, number, part, lines, shard = &broker_->on(number)](replication::Shard&) {
          part->tick =
              std::make_unique<net::Timer>(part->loop.get(), [this, number, part, lines, shard] {
                shard->Tick();
                platform_.heartbeats->Beat(LoopName(number), platform_.clock->Now());
                if (lines != nullptr) PublishLines(lines, shard);
                Repeat(part->tick.get(), part->loop.get());
              });
          Repeat(part->tick.get(), part->loop.get());
        });
  }
  std::vector<net::SocketShard*> sockets;
  for (const ShardPart& shard : shards_) sockets.push_back(shard.sockets.get());
  ports_.Attach(broker_.get(), std::move(sockets));
  SetFeatures();
  if (seed_watch_ != nullptr) {
    seed_watch_->AwaitFirstResults();
    seed_watch_->Serve([this](const std::string& why) { SetSplit(why); });
  }
  WARREN_RETURN_IF_ERROR(NoteStartOfCluster());
  WARREN_RETURN_IF_ERROR(OpenSites());  // Closes the gate of a site that is not active.
  absl::Status accepts;
  client_gate_.IfOpen([&] { accepts = ports_.SetAccepting(true); });
  WARREN_RETURN_IF_ERROR(accepts);
  phase_ = Phase::kServing;
  SwitchStatsd();
  if (!config_.cluster.IsEnabled()) return absl::OkStatus();
  partition_controller_ = std::make_unique<PartitionController>(
      config_.cluster, PartitionController::Platform{
                           .broker = broker_.get(),
                           .clock = platform_.clock,
                           .log = platform_.log,
                           .partitions = &partitions_,
                           .serve = [this](cluster::ServiceState as) { SetServiceState(as); },
                           .planted_bug = PartitionBugOf(platform_.planted_bug)});
  partition_controller_->Start();
  return absl::OkStatus();
}

void RunningServer::OpenToClients() {
  const absl::Status opened = ports_.SetAccepting(true);
  if (!opened.ok()) platform_.log.Error("listener.not_opened", {{"why", opened.ToString()}});
  links_->SetServing(true);
  platform_.log.Info("node.clients_accepted");
}

void RunningServer::Suspend() {
  ports_.SetAccepting(false).IgnoreError();
  links_->SetServing(true);  // They do not need the listeners.
  platform_.log.Warning("node.listeners_suspended");
}

// Connected clients receive the reason. The ports remain closed until the node serves clients
// again.
void RunningServer::DisconnectClients(const std::string& why) {
  ports_.SetAccepting(false).IgnoreError();
  links_->SetServing(false);  // Other nodes run them now.
  const broker::Outage outage = client_gate_.IsShutFor(ClientGate::Reason::kDrained)
                                    ? broker::Outage::kPlanned
                                    : broker::Outage::kUnplanned;
  // The links of a migration end by themselves, and may first have to hand their queues over.
  const auto must_leave = [outage](const broker::Client& client) {
    return outage != broker::Outage::kPlanned || !broker::IsInProcess(client.peer()) ||
           !client.Describe().client.contains(cluster::kMigrationParameter);
  };
  const uint64_t closed = broker_->CloseConnections(must_leave, why, outage);
  platform_.log.Warning("node.clients_refused", {{"why", why}, {"connections", closed}});
}

void RunningServer::SetServiceState(cluster::ServiceState service_state) {
  if (cluster::IsFenced(service_state)) {
    client_gate_.Shut(ClientGate::Reason::kFenced, WhyFenced(service_state));
  } else {
    client_gate_.Open(ClientGate::Reason::kFenced);
  }
}

absl::Status RunningServer::Drain(absl::Duration within) {
  if (!IsServing()) return absl::UnavailableError("the node is still starting");
  const absl::Status drained = broker_->SetDrained(true, within);
  client_gate_.Shut(ClientGate::Reason::kDrained, "the node is in maintenance");
  return drained;
}

absl::Status RunningServer::Revive() {
  if (!IsServing()) return absl::UnavailableError("the node is still starting");
  WARREN_RETURN_IF_ERROR(broker_->SetDrained(false, absl::ZeroDuration()));
  client_gate_.Open(ClientGate::Reason::kDrained);
  return absl::OkStatus();
}

absl::Status RunningServer::AcceptClients(bool accepts) {
  if (!IsServing()) return absl::UnavailableError("the node is still starting");
  if (accepts) {
    client_gate_.Open(ClientGate::Reason::kSuspended);
  } else {
    client_gate_.Shut(ClientGate::Reason::kSuspended, "the listeners are suspended");
  }
  return absl::OkStatus();
}

void RunningServer::RestartForReset() {
  restarts_for_reset_ = true;
  if (platform_.restart_for_reset) platform_.restart_for_reset();
}

std::vector<PortFacts> RunningServer::PortsInUse() const {
  std::vector<PortFacts> ports = ports_.ports();
  const auto put = [&ports](const std::string& address, const char* protocol, const char* purpose) {
    const size_t colon = address.rfind(':');
    uint32_t port = 0;
    if (colon == std::string::npos || !absl::SimpleAtoi(address.substr(colon + 1), &port)) return;
    ports.push_back({.interface = address.substr(0, colon),
                     .port = static_cast<uint16_t>(port),
                     .protocol = protocol,
                     .purpose = purpose});
  };
  if (monitoring_ != nullptr) {
    for (const net::ListenerReport& report : monitoring_->listeners()) {
      put(report.address, report.tls ? "https/prometheus" : "http/prometheus",
          "metrics and health checks");
    }
  }
  if (has_management_) {
    for (PortFacts& port : management_->ports()) ports.push_back(std::move(port));
  }
  if (config_.cluster.IsEnabled()) {
    put(config_.cluster.listener.ToListenText(), "clustering", "other nodes of the cluster");
  }
  if (IsServing() && sites_->listens())
    put(config_.standby.listener.ToListenText(), "standby", "the other site");
  if (config_.admin.remote)
    put(config_.admin.remote->ToListenText(), "admin", "warrenctl over TLS");
  return ports;
}

bool RunningServer::HasUsers() const { return broker_->topology()->user_count() > 0; }

std::string RunningServer::Ports() const {
  std::string ports;
  for (const PortFacts& port : ports_.ports()) {
    const std::string name =
        absl::StrReplaceAll(port.protocol, {{"/ssl", "s"}, {"https/", "secure-"}, {"http/", ""}});
    absl::StrAppend(&ports, ports.empty() ? "" : " ", name, "=", port.interface, ":", port.port);
  }
  if (monitoring_ != nullptr) {
    for (const net::ListenerReport& report : monitoring_->listeners()) {
      absl::StrAppend(&ports, ports.empty() ? "" : " ",
                      report.tls ? "https=" : "http=", report.address);
    }
  }
  for (const PortFacts& port : management_->ports()) {
    absl::StrAppend(&ports, ports.empty() ? "" : " ", "management=", port.interface, ":",
                    port.port);
  }
  if (!admin_->remote().empty()) {
    absl::StrAppend(&ports, ports.empty() ? "" : " ", "admin=", admin_->remote());
  }
  return ports;
}

absl::Status RunningServer::ReloadTls(const Config& config) {
  WARREN_RETURN_IF_ERROR(ports_.ReloadTls(config));
  if (monitoring_ != nullptr) WARREN_RETURN_IF_ERROR(monitoring_->ReloadTls(config.http_tls));
  return management_->ReloadTls(config.management_tls);
}

absl::Status RunningServer::ReloadBackends(const Config& config) {
  return backends_->Reload(ServersOf(config));
}

void RunningServer::Stop(absl::Duration within) {
  waiting_admin_.reset();
  if (seed_watch_ != nullptr) seed_watch_->Stop();
  if (registration_ != nullptr) registration_->Stop();
  if (broker_ == nullptr) {  // The node has never served clients.
    if (monitoring_ != nullptr) monitoring_->Stop();
    return;
  }
  partition_controller_.reset();  // Stopped first, because it could accept clients again.
  stopping_since_ = platform_.clock->Now();
  phase_ = Phase::kStopping;
  SwitchStatsd();
  platform_.heartbeats->End();
  if (joining_ != nullptr) joining_->SetBroker(nullptr);
  if (relay_ != nullptr) relay_->SetAdmin(nullptr);
  if (sites_ != nullptr) sites_->Stop();  // It could accept clients again, too.
  admin_.reset();
  ports_.SetAccepting(false).IgnoreError();
  if (links_ != nullptr) links_->Stop();
  broker_->Stop(within);
  for (replication::ShardNo number = 0; number < shards_.size(); ++number) {
    broker_->node().Do(number, [part = &shards_[number]](replication::Shard&) {
      part->tick.reset();
      part->sockets->CloseAll();
    });
  }
  if (monitoring_ != nullptr) monitoring_->Stop();  // Reads the following parts.
  if (diagnosis_.valid()) diagnosis_.wait();
  if (has_management_.exchange(false)) management_->Close();
  management_.reset();
  reporter_.reset();
  links_.reset();
  broker_.reset();
}

std::string RunningServer::WhyNotReady() const {
  std::string why = WhyNotOperable();
  return why.empty() ? client_gate_.why_shut() : why;
}

std::string RunningServer::WhyNotOperable() const {
  switch (phase_.load()) {
    case Phase::kRecovering:
      return WhyStarting();
    case Phase::kStopping:
      if (platform_.clock->Now() - stopping_since_ < kUsualStopMax) return operations::kWhyStopping;
      return absl::StrCat(operations::kWhyStopping, ", for more than ",
                          absl::FormatDuration(kUsualStopMax));
    case Phase::kServing:
      break;
  }
  if (broker_->node().GetDiskSpace() == log::DiskSpace::kNone) return "the disk is full";
  if (operations::ShouldClientsLeave(broker_->node())) {
    return operations::WhyDiskHangs(broker_->node());
  }
  if (broker_->core().catalog().is_outdated()) return broker::CatalogHost::kWhyOutdated;
  if (ports_.lacks_descriptors()) return "a port for clients lacks file descriptors";
  return client_gate_.WhyShutApartFromSite();
}

std::string RunningServer::WhyNotLive() const {
  return platform_.heartbeats->FindSilent(LoopHeartbeats::kDeadAfter, platform_.clock->Now());
}

std::string RunningServer::WhyStuck() const {
  return platform_.heartbeats->FindSilent(LoopHeartbeats::kStuckAfter, platform_.clock->Now());
}

bool RunningServer::IsClosedByOperator() const {
  using Reason = ClientGate::Reason;
  return IsServing() && !client_gate_.IsShutFor(Reason::kSplit) &&
         !client_gate_.IsShutFor(Reason::kFenced) && !client_gate_.WhyShutApartFromSite().empty();
}

}  // namespace warren::server
