// Keys: the HTTP listener for health checks and metrics.
#include "server/config/key_builder.h"

namespace warren::server {
namespace {

constexpr char kHttp[] = "Health and metrics";

void AddMetricsPorts(Keys* keys) {
  const auto place = [](auto field) { return Place{&Config::http, field}; };
  Key port =
      PortKey({"prometheus.tcp.port", kHttp, "Port of the listener without TLS. 0: any free port."},
              place(&HttpSettings::port));
  port.default_text = "15692, or none if prometheus.ssl.port is set";
  keys->push_back(std::move(port));
  keys->push_back(AddressKey({"prometheus.tcp.ip", kHttp, "Address of the listener without TLS."},
                             place(&HttpSettings::address)));
  Key tls_port = PortKey({"prometheus.ssl.port", kHttp,
                          "Port of the listener with TLS, usually 15691. Requires "
                          "prometheus.ssl.certfile and prometheus.ssl.keyfile. If health checks "
                          "do not use TLS, also set prometheus.tcp.port."},
                         place(&HttpSettings::tls_port));
  tls_port.default_text = "none";
  keys->push_back(std::move(tls_port));
  keys->push_back(AddressKey({"prometheus.ssl.ip", kHttp, "Address of the listener with TLS."},
                             place(&HttpSettings::tls_address)));
}

void AddLimits(Keys* keys) {
  const auto place = [](auto field) { return Place{&Config::http_limits, field}; };
  keys->push_back(NumberKey(
      {"prometheus.tcp.max_connections", kHttp,
       "Maximum number of HTTP connections. A new connection beyond the limit replaces the "
       "one that has been idle longest."},
      place(&net::HttpLimits::connections_max), {.min = 1, .max = 65'535, .is_capped = true}));
  keys->push_back(
      DurationKey({"prometheus.tcp.request_timeout", kHttp,
                   "Time limit for receiving a request, and for producing the response."},
                  place(&net::HttpLimits::request_timeout),
                  {.min = absl::Milliseconds(10), .max = absl::Minutes(10)}));
  keys->push_back(DurationKey(
      {"prometheus.tcp.idle_timeout", kHttp,
       "Time after which the server closes an idle connection, or one whose client does not "
       "read the response."},
      place(&net::HttpLimits::idle_timeout),
      {.min = absl::Milliseconds(10), .max = absl::Hours(1)}));
  keys->push_back(
      SizeKey({"warren.http.max_header_size", kHttp, "Maximum size of a request without its body."},
              place(&net::HttpLimits::header_bytes_max), {.min = 1024, .max = uint64_t{1} << 20}));
  keys->push_back(
      SizeKey({"warren.http.max_body_size", kHttp, "Maximum size of the body of a request."},
              place(&net::HttpLimits::body_bytes_max), {.max = uint64_t{1} << 20}));
}

}  // namespace

void AddHttpKeys(Keys* keys) {
  const auto place = [](auto field) { return Place{&Config::http, field}; };
  keys->push_back(FlagKey(
      {"warren.http.enabled", kHttp, "Serve /health/live, /health/ready and metrics over HTTP."},
      place(&HttpSettings::enabled)));
  AddMetricsPorts(keys);
  keys->push_back(CustomKey(
      {"prometheus.path", kHttp, "Path of the metrics."}, "a path that begins with '/'",
      [](const KeyNames&, std::string_view value, Config* config) {
        const bool is_path = value.starts_with('/') && value.size() <= 256 &&
                             value.find_first_of(" ?#%") == std::string_view::npos &&
                             !value.starts_with("/health/");
        if (is_path) config->http.metrics_path = std::string(value);
        return is_path;
      },
      [](const Config& config) { return config.http.metrics_path; }));
  keys->push_back(FlagKey({"prometheus.return_per_object_metrics", kHttp,
                           "Show each queue, channel and connection under prometheus.path, as "
                           "/metrics/per-object does, instead of sums."},
                          place(&HttpSettings::per_object)));
  AddLimits(keys);
  AddHttpTlsKeys(keys);
}

}  // namespace warren::server
