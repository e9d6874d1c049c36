#include "server/monitoring/monitoring_server.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/process/descriptor_limit.h"
#include "base/status_macros.h"
#include "base/text/utf8.h"

namespace warren::server {
namespace {

// The pages after the path of the metrics.
constexpr std::array<std::string_view, 4> kPages = {"", "/per-object", "/detailed",
                                                    "/memory-breakdown"};
constexpr char kPlainText[] = "text/plain; charset=utf-8";

net::HttpResponse TextResponse(int status, std::string body, const char* type = kPlainText) {
  net::HttpResponse response{.status = status, .headers = {}, .body = std::move(body)};
  response.headers.Add("Content-Type", type);
  response.headers.Add("Cache-Control", "no-store");
  response.headers.Add("X-Content-Type-Options", "nosniff");
  return response;
}

}  // namespace

absl::StatusOr<std::unique_ptr<MonitoringServer>> MonitoringServer::Start(const Config& config,
                                                                          Node node,
                                                                          const base::Clock* clock,
                                                                          base::Logger log) {
  net::HttpServerSettings settings{
      .listeners = {},
      .limits = config.http_limits,
      .descriptors_max = base::DescriptorsMaxForHealthChecks(base::DescriptorsMax())};
  settings.limits.reply_timeout = settings.limits.request_timeout;  // One key sets both.
  std::unique_ptr<MonitoringServer> server(
      new MonitoringServer(config.http, settings.limits.connections_max, std::move(node), clock));
  if (const auto plain = config.http.PlainEndpoint()) {
    settings.listeners.push_back(
        {.name = "prometheus", .key = "prometheus.tcp", .endpoint = *plain});
  }
  if (const auto tls = config.http.TlsEndpoint()) {
    WARREN_ASSIGN_OR_RETURN(auto context, net::TlsContext::Load(config.http_tls));
    server->tls_ = std::make_unique<net::TlsSlot>(std::move(context));
    settings.listeners.push_back(
        {.name = "prometheus/ssl", .key = "prometheus.ssl", .endpoint = *tls, .tls = true});
  }
  WARREN_ASSIGN_OR_RETURN(
      server->server_,
      net::HttpServer::Open(std::move(settings), clock, std::move(log), server->tls_.get()));
  server->server_->Start(server.get());
  return server;
}

// Collecting metrics waits for all shards of the node. One thread is sufficient for that, and
// health checks do not wait for it.
MonitoringServer::MonitoringServer(const HttpSettings& settings, size_t waiting_max, Node node,
                                   const base::Clock* clock)
    : metrics_path_(settings.metrics_path),
      node_(std::move(node)),
      metrics_(std::make_unique<net::BlockingHttpHandler>(
          clock, net::BlockingHttpHandler::Limits{.running_max = 1, .waiting_max = waiting_max},
          [this](const net::HttpRequest& request) { return MetricsPage(request); })) {}

absl::Status MonitoringServer::ReloadTls(const net::TlsSettings& settings) {
  return tls_ == nullptr ? absl::OkStatus() : tls_->Reload(settings);
}

void MonitoringServer::Stop() {
  if (server_ != nullptr) server_->Stop();
  metrics_.reset();
}

void MonitoringServer::Handle(net::HttpRequest request, std::unique_ptr<net::HttpReplier> replier) {
  if (request.method != "GET" && request.method != "HEAD") {
    net::HttpResponse response = TextResponse(405, "only GET and HEAD are supported\n");
    response.headers.Add("Allow", "GET, HEAD");
    return replier->Reply(std::move(response));
  }
  const auto answer = [&replier](const std::string& why_not, const char* good) {
    replier->Reply(why_not.empty() ? TextResponse(200, good) : TextResponse(503, why_not + "\n"));
  };
  if (request.path == "/health/live") return answer(node_.why_not_live(), "live\n");
  if (request.path == "/health/ready") return answer(node_.why_not_ready(), "ready\n");
  if (request.path == "/health/operable") return answer(node_.why_not_operable(), "operable\n");
  if (IsMetricsPath(request.path) && node_.has_metrics()) {
    return metrics_->Handle(std::move(request), std::move(replier));
  }
  replier->Reply(
      TextResponse(404, absl::StrCat("unknown path; the supported paths are /health/live, "
                                     "/health/ready, /health/operable and ",
                                     metrics_path_, "\n")));
}

bool MonitoringServer::IsMetricsPath(std::string_view path) const {
  if (!path.starts_with(metrics_path_)) return false;
  path.remove_prefix(metrics_path_.size());
  return std::find(kPages.begin(), kPages.end(), path) != kPages.end();
}

net::HttpResponse MonitoringServer::MetricsPage(const net::HttpRequest& request) const {
  absl::StatusOr<std::string> page =
      node_.metrics(std::string_view(request.path).substr(metrics_path_.size()), request.query);
  if (absl::IsInvalidArgument(page.status())) {
    return TextResponse(400, absl::StrCat(page.status().message(), "\n"));
  }
  if (!page.ok()) return TextResponse(503, absl::StrCat(page.status().message(), "\n"));
  // Prometheus rejects the whole page if a name in it is not valid UTF-8.
  return TextResponse(200, base::ToValidUtf8(*std::move(page)),
                      "text/plain; version=0.0.4; charset=utf-8");
}

}  // namespace warren::server
