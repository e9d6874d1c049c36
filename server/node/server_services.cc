// Server: its services for operators, and its links to other clusters.
#include <algorithm>
#include <filesystem>
#include <random>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/status_macros.h"
#include "server/node/link_events.h"
#include "server/node/running_server.h"
#include "server/node/translate.h"

namespace warren::server {
namespace {

std::vector<std::string> LogFilesOf(const Config& config) {
  std::vector<std::string> files;
  if (config.log.file.enabled) files.push_back(config.log.FilePath(config.node.data_dir));
  if (config.log.console.enabled) files.emplace_back("<stdout>");  // As RabbitMQ calls it.
  return files;
}

// A listener on the loopback interface cannot be reached by the node's name.
cluster::StreamAddresses::Address StreamAddressOf(const Config& config,
                                                  const std::vector<PortFacts>& ports, bool tls) {
  const auto listener =
      std::ranges::find(ports, tls ? "stream/ssl" : "stream", &PortFacts::protocol);
  if (listener == ports.end()) return {};
  const broker::stream_protocol::Config& stream = config.stream;
  std::string host = tls ? stream.advertised_tls_host : "";
  if (host.empty()) host = stream.advertised_host;
  if (host.empty() && listener->interface.starts_with("127.")) host = listener->interface;
  if (host.empty()) host = config.node.name;
  const uint16_t port = tls ? stream.advertised_tls_port : stream.advertised_port;
  return {.host = std::move(host), .port = port == 0 ? listener->port : port};
}

}  // namespace

// Without a majority, the start waits until an operator decides. The admin API is needed for that.
void RunningServer::OpenAdminWhileWaiting(broker::Broker* waiting) {
  if (waiting == nullptr) {
    admin_.reset();
    reporter_.reset();
    return;
  }
  if (admin_ != nullptr) return;
  const absl::Status opened = OpenAdmin(waiting);
  if (!opened.ok()) platform_.log.Error("admin.not_started", {{"why", opened.ToString()}});
}

links::LinkAccess RunningServer::AccessOfLinks() const {
  links::LinkAccess access{
      .file_folders = config_.shovels.file_folders,
      .http_networks = config_.shovels.http_networks,
      .loopback_users = broker_->config().loopback_users,
      .anonymous_user = config_.access.anonymous_user,
      .has_loopback_backend = config_.backends.Uses(auth::Kind::kInternalLoopback)};
  if (!access.file_folders.empty()) return access;
  std::set<std::string> folders = {"/etc/pki", "/etc/rabbitmq", "/etc/ssl", "/etc/warren"};
  std::vector<std::string> files = platform_.settings->Files();
  files.insert(files.end(),
               {config_.tls.ca_file, config_.tls.certificate_file, config_.tls.key_file});
  for (const std::string& file : files) {
    std::error_code error;
    const std::filesystem::path folder =
        std::filesystem::absolute(file, error).lexically_normal().parent_path();
    if (!error && folder.has_relative_path()) folders.insert(folder);  // Never the root.
  }
  access.file_folders.assign(folders.begin(), folders.end());
  return access;
}

// Shovels and other links begin when the node serves clients.
absl::Status RunningServer::OpenLinks() {
  WARREN_ASSIGN_OR_RETURN(std::vector<shovel::StaticShovel> static_shovels, ShovelsOf(config_));
  shovels_ = std::make_unique<shovel::Shovels>(broker_.get(), config_.node.cluster_name,
                                               std::move(static_shovels), platform_.log);
  federation_ = std::make_unique<federation::FederationProvider>(
      federation::PlatformOf(broker_.get(), config_.node.cluster_name));
  links_ = links::LinkSupervisor::Start(
      {.broker = broker_.get(),
       .clock = platform_.clock,
       .log = platform_.log,
       .seed = std::random_device()(),
       .limits = {.link_bytes_max = config_.shovels.link_bytes_max,
                  .node_bytes_max = config_.shovels.node_bytes_max},
       .access = AccessOfLinks(),
       .beat = [this] { platform_.heartbeats->Beat(kLinksLoop, platform_.clock->Now()); },
       .changed =
           [this](const links::LinkStatus& status, links::LinkChange change) {
             broker_->PublishEvent(LinkEvent(status, change, FullNodeName(config_)));
           },
       .prolongs_stop = platform_.prolongs_stop},
      {shovels_.get(), federation_.get()});
  return absl::OkStatus();
}

absl::Status RunningServer::OpenSites() {
  const auto set_role = [this](const std::string& why_no_clients) {
    client_gate_.Shut(ClientGate::Reason::kNotActiveSite, why_no_clients);
  };
  const auto is_superseded = [this] {
    return seed_watch_ != nullptr && seed_watch_->IsSuperseded();
  };
  SiteService::Platform platform{.broker = broker_.get(),
                                 .log = platform_.log,
                                 .serve = set_role,
                                 .is_superseded = is_superseded,
                                 .mark = StandbyMark(config_, platform_.settings->Files())};
  WARREN_ASSIGN_OR_RETURN(sites_, SiteService::Start(config_.standby, std::move(platform)));
  client_gate_.IfOpen([this] { links_->SetServing(true); });
  return absl::OkStatus();
}

void RunningServer::MakeReporter(broker::Broker* broker) {
  if (reporter_ != nullptr) return;
  host_ = std::make_unique<NodeHost>(
      NodeHost::Platform{
          .broker = broker,
          .config = &config_,
          .settings = platform_.settings.get(),
          .clock = platform_.clock,
          .log = platform_.log,
          .plugins = &plugins_,
          .backends = backends_.get(),
          .ports = [this] { return PortsInUse(); },
          .has_started = [this] { return phase_ != Phase::kRecovering; },
          .is_drained = [this] { return client_gate_.IsShutFor(ClientGate::Reason::kDrained); },
          .why_not_ready = [this] { return WhyNotReady(); },
          .why_not_operable = [this] { return WhyNotOperable(); },
          .why_stuck = [this] { return WhyStuck(); },
          .second_cluster =
              [this] {
                return seed_watch_ == nullptr ? cluster::SecondCluster()
                                              : seed_watch_->DescribeSecondCluster();
              },
          .links = [this] { return IsServing() ? links_.get() : nullptr; },
          .http_logins =
              [this] { return IsServing() ? management_->logins() : operations::LoginCounts(); }},
      operations::NodeFacts{.name = FullNodeName(config_),
                            .version = platform_.version,
                            .cluster_name = config_.node.cluster_name,
                            .data_directory = config_.node.data_dir,
                            .config_files = platform_.settings->Files(),
                            .log_files = LogFilesOf(config_),
                            .has_statistics = config_.management.has_statistics,
                            .locks_operator_policies = config_.management.locks_operator_policies,
                            .locks_replicas = config_.management.locks_replicas,
                            .target_nodes = config_.cluster.target_nodes,
                            .backup_age_max = config_.backup.age_max},
      began_);
  reporter_ =
      std::make_unique<operations::Reporter>(broker, host_.get(), platform_.clock, platform_.log);
}

absl::Status RunningServer::OpenManagement() {
  MakeReporter(broker_.get());
  reporter_->ledger_file().Start();
  if (config_.management.has_statistics)
    reporter_->statistics().Start(config_.management.statistics_interval);
  management_ = std::make_unique<ManagementServer>(&config_, reporter_.get(), platform_.log);
  has_management_ = true;
  return plugins_.IsEnabled(base::kManagementPlugin) ? management_->Open() : absl::OkStatus();
}

void RunningServer::SwitchStatsd() {
  const std::lock_guard lock(statsd_mutex_);
  if (!IsServing() || !plugins_.IsEnabled(base::kStatsdPlugin)) return statsd_.reset();
  if (statsd_ != nullptr) return;
  StatsdSettings settings = config_.statsd;
  if (settings.host.empty()) settings.host = "127.0.0.1";
  statsd_ = std::make_unique<StatsdExporter>(
      settings, config_.node.name, [this] { return TakeStatsdSample(); }, platform_.log);
}

void RunningServer::SetFeatures() {
  broker::OptionalFeatures features{.publishes_events = plugins_.IsEnabled(base::kEventsPlugin)};
  std::set<std::string> link_components;
  for (const base::Plugin& plugin : base::AllPlugins()) {
    if (plugins_.IsEnabled(plugin.name)) continue;
    if (!plugin.exchange_type.empty())
      features.disabled_exchange_types.emplace(plugin.exchange_type);
    if (!plugin.link_component.empty()) link_components.emplace(plugin.link_component);
  }
  features.stream_addresses = {.plain = StreamAddressOf(config_, ports_.ports(), /*tls=*/false),
                               .tls = StreamAddressOf(config_, ports_.ports(), /*tls=*/true)};
  broker_->SetFeatures(features);
  links_->SetDisabledComponents(std::move(link_components));
}

absl::Status RunningServer::ApplyPlugins() {
  if (!IsServing()) return absl::OkStatus();  // Applied later, when the node starts serving.
  SetFeatures();
  SwitchStatsd();
  if (!plugins_.IsEnabled(base::kTracingPlugin)) reporter_->tracers().StopAll();
  WARREN_RETURN_IF_ERROR(ports_.FollowPlugins());
  SetFeatures();  // Again, for the ports that have opened or closed.
  if (plugins_.IsEnabled(base::kManagementPlugin)) return management_->Open();
  management_->Close();
  return absl::OkStatus();
}

absl::Status RunningServer::OpenAdmin(broker::Broker* broker) {
  MakeReporter(broker);
  auto context = std::make_unique<const AdminContext>(AdminContext::Platform{
      .reporter = reporter_.get(),
      .clock = platform_.clock,
      .log = platform_.log,
      .peer_admins = PeerAdminClients(broker, config_.cluster),
      .partitions = &partitions_,
      .settings = platform_.settings,
      .drain = [this](absl::Duration within) { return Drain(within); },
      .revive = [this] { return Revive(); },
      .is_split_off = [this] { return client_gate_.IsShutFor(ClientGate::Reason::kSplit); },
      .accept_clients = [this](bool accepts) { return AcceptClients(accepts); },
      .process = platform_.process,
      .plugins = &plugins_,
      .plugins_switched = [this] { return ApplyPlugins(); },
      .is_closed_by_operator = [this] { return IsClosedByOperator(); },
      .restart_for_reset = [this] { RestartForReset(); },
      .config = &config_});
  waiting_admin_.reset();
  WARREN_ASSIGN_OR_RETURN(admin_, AdminServer::Start(config_.admin, std::move(context)));
  if (relay_ != nullptr) relay_->SetAdmin(admin_->NewChannel());
  platform_.log.Info("admin.started", {{"remote", admin_->remote()}});
  return absl::OkStatus();
}

}  // namespace warren::server
