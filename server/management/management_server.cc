#include "server/management/management_server.h"

#include <utility>

#include "base/process/descriptor_limit.h"
#include "base/status_macros.h"
#include "management/http/reply.h"
#include "management/static_files.h"

namespace warren::server {

ManagementServer::ManagementServer(const Config* config, operations::Reporter* reporter,
                                   base::Logger log)
    : config_(*config),
      clock_(&reporter->context().clock),
      log_(std::move(log)),
      api_({.reporter = reporter,
            .log = log_,
            .cors = {.origins = config_.management.cors_origins,
                     .max_age = config_.management.cors_max_age},
            .weakest_scheme = config_.management.refuses_basic_auth ? management::Scheme::kBearer
                                                                    : management::Scheme::kBasic}) {
}

net::HttpAdmission ManagementServer::Admit(const net::HttpRequest& request) const {
  const std::string& prefix = config_.management.path_prefix;
  if (!request.path.starts_with(prefix + "/")) return {.refusal = management::NotFound()};
  return api_.Admit({.method = request.method,
                     .path = request.path.substr(prefix.size()),
                     .query = request.query,
                     .headers = request.headers,
                     .body = "",
                     .peer_address = request.peer_address,
                     .is_tls = request.is_tls});
}

absl::Status ManagementServer::Open() {
  const absl::MutexLock lock(&mutex_);
  if (server_ != nullptr) return absl::OkStatus();
  net::HttpServerSettings settings{
      .listeners = {},
      .limits = config_.management_limits,
      .descriptors_max = base::DescriptorsMaxForHealthChecks(base::DescriptorsMax()),
      .refuse = management::RefuseRequest,
      .screen = {.delay = [this](const net::HttpRequest& request) { return api_.DelayOf(request); },
                 .admit = [this](const net::HttpRequest& request) { return Admit(request); }}};
  if (const auto plain = config_.management.PlainEndpoint()) {
    settings.listeners.push_back(
        {.name = "management", .key = "management.tcp", .endpoint = *plain});
  }
  if (const auto tls = config_.management.TlsEndpoint()) {
    WARREN_ASSIGN_OR_RETURN(auto context, net::TlsContext::Load(config_.management_tls));
    tls_ = std::make_unique<net::TlsSlot>(std::move(context));
    settings.listeners.push_back(
        {.name = "management/ssl", .key = "management.ssl", .endpoint = *tls, .tls = true});
  }
  if (settings.listeners.empty()) return absl::OkStatus();
  auto opened = net::HttpServer::Open(std::move(settings), clock_, log_, tls_.get());
  if (!opened.ok()) {
    const bool is_asked_for = config_.management.port || config_.management.tls_port;
    if (is_asked_for) return opened.status();
    log_.Warning("management.not_started", {{"why", opened.status().ToString()}});
    return absl::OkStatus();
  }
  server_ = *std::move(opened);
  const auto answer = [this](const net::HttpRequest& request,
                             const management::Reception& reception) {
    auto file = management::AnswerFile(management::UiFiles(), request);
    return file ? *std::move(file) : api_.Answer(request, reception);
  };
  const auto receive = [this](const net::HttpRequest& request,
                              base::Callback<void(management::Reception)> done) {
    api_.Receive(request, std::move(done));
  };
  pools_ = std::make_unique<management::RequestPools>(
      management::RequestPools::Platform{.clock = clock_, .receive = receive, .answer = answer});
  live_ = std::make_unique<management::LiveUpdates>(pools_.get(), pools_->watches(), clock_);
  live_->Start();
  prefix_ =
      std::make_unique<management::PathPrefixHandler>(config_.management.path_prefix, live_.get());
  server_->Start(prefix_.get());
  for (const net::ListenerReport& report : server_->listeners()) {
    log_.Info("management.started", {{"address", report.address}, {"tls", report.tls}});
  }
  return absl::OkStatus();
}

void ManagementServer::Close() {
  std::unique_ptr<net::HttpServer> server;
  std::unique_ptr<management::RequestPools> pools;
  // Each is destroyed before the handler that it uses.
  std::unique_ptr<management::LiveUpdates> live;
  std::unique_ptr<management::PathPrefixHandler> prefix;
  {
    const absl::MutexLock lock(&mutex_);
    server = std::move(server_);
    pools = std::move(pools_);
    live = std::move(live_);
    prefix = std::move(prefix_);
  }
  if (server != nullptr) server->Stop();
}

absl::Status ManagementServer::ReloadTls(const net::TlsSettings& settings) {
  const absl::MutexLock lock(&mutex_);
  return tls_ == nullptr ? absl::OkStatus() : tls_->Reload(settings);
}

std::vector<PortFacts> ManagementServer::ports() const {
  const absl::MutexLock lock(&mutex_);
  std::vector<PortFacts> ports;
  if (server_ == nullptr) return ports;
  for (const net::ListenerReport& report : server_->listeners()) {
    ports.push_back({.interface = report.address.substr(0, report.address.rfind(':')),
                     .port = report.port,
                     .protocol = report.tls ? "https" : "http",
                     .purpose = "management API"});
  }
  return ports;
}

}  // namespace warren::server
