// Keys: the management HTTP API.
#include <algorithm>

#include "absl/strings/ascii.h"

#include "server/config/key_builder.h"

namespace warren::server {
namespace {

constexpr char kManagement[] = "Management HTTP API";

Key PathPrefixKey() {
  Key key = CustomKey(
      {"management.path_prefix", kManagement,
       "Serve the API and the web UI below this path, for example behind a proxy: /rabbit/api/... "
       "instead of /api/..."},
      "a path, such as /rabbit",
      [](const KeyNames&, std::string_view value, Config* config) {
        while (value.ends_with('/')) value.remove_suffix(1);
        const bool is_path = std::all_of(value.begin(), value.end(), [](char c) {
          return absl::ascii_isalnum(static_cast<unsigned char>(c)) ||
                 std::string_view("/-_.~").contains(c);
        });
        const bool has_slash = value.empty() || value.starts_with('/');
        if (is_path) config->management.path_prefix = (has_slash ? "" : "/") + std::string(value);
        return is_path;
      },
      [](const Config& config) { return config.management.path_prefix; });
  key.default_text = "none";
  return key;
}

void AddRestrictionKeys(Keys* keys) {
  keys->push_back(
      FlagKey({"management.restrictions.operator_policy_changes.disabled", kManagement,
               "true: operator policies can be read, but not changed over HTTP."},
              Place{&Config::management, &ManagementSettings::locks_operator_policies}));
  keys->push_back(
      FlagKey({"management.restrictions.quorum_queue_replica_operations.disabled", kManagement,
               "true: replicas of quorum queues cannot be added or deleted over HTTP."},
              Place{&Config::management, &ManagementSettings::locks_replicas}));
}

void AddStatisticsKeys(Keys* keys) {
  keys->push_back(CustomKey(
      {"management_agent.disable_metrics_collector", kManagement,
       "true: the API shows counters, but no rates and no samples for charts."},
      "true or false",
      [](const KeyNames&, std::string_view value, Config* config) {
        const std::optional<bool> is_disabled = ParseFlag(value);
        if (is_disabled) config->management.has_statistics = !*is_disabled;
        return is_disabled.has_value();
      },
      [](const Config& config) { return config.management.has_statistics ? "false" : "true"; }));
  keys->push_back(
      DurationKey({"collect_statistics_interval", kManagement,
                   "Interval between the samples from which rates and charts are computed. Rounded "
                   "up to a multiple of 5 seconds."},
                  Place{&Config::management, &ManagementSettings::statistics_interval},
                  {.min = absl::Milliseconds(1), .max = absl::Minutes(1), .is_capped = true}));
}

void AddManagementLimits(Keys* keys) {
  const auto place = [](auto field) { return Place{&Config::management_limits, field}; };
  keys->push_back(
      SizeKey({"management.http.max_body_size", kManagement,
               "Maximum size of a request's body. All unanswered requests together can have bodies "
               "of 128 MiB, or of this size if it is larger."},
              place(&net::HttpLimits::body_bytes_max), {.min = 1024, .max = uint64_t{1} << 30}));
  keys->push_back(NumberKey({"management.tcp.max_connections", kManagement,
                             "Maximum number of connections, with and without TLS. A new "
                             "connection beyond the limit replaces the one that has been idle "
                             "longest. At most about a tenth of the limit on open files is used."},
                            place(&net::HttpLimits::connections_max),
                            {.min = 1, .max = 65'535, .is_capped = true}));
  keys->push_back(DurationKey(
      {"management.tcp.request_timeout", kManagement, "Time limit for receiving a request."},
      place(&net::HttpLimits::request_timeout),
      {.min = absl::Milliseconds(10), .max = absl::Minutes(10)}));
  keys->push_back(DurationKey(
      {"management.tcp.idle_timeout", kManagement,
       "Connections without a request for this long are closed, and so are clients that receive "
       "nothing of a response for this long."},
      place(&net::HttpLimits::idle_timeout),
      {.min = absl::Milliseconds(10), .max = absl::Hours(1)}));
}

void AddManagementPorts(Keys* keys) {
  const auto place = [](auto field) { return Place{&Config::management, field}; };
  Key port = PortKey(
      {"management.tcp.port", kManagement, "Port of the listener without TLS. 0: any free port."},
      place(&ManagementSettings::port));
  port.default_text = "15672, or none if management.ssl.port is set";
  keys->push_back(std::move(port));
  keys->push_back(
      AddressKey({"management.tcp.ip", kManagement, "Address of the listener without TLS."},
                 place(&ManagementSettings::address)));
  Key tls_port = PortKey({"management.ssl.port", kManagement,
                          "Port of the listener with TLS, usually 15671. Requires "
                          "management.ssl.certfile and management.ssl.keyfile."},
                         place(&ManagementSettings::tls_port));
  tls_port.default_text = "none";
  keys->push_back(std::move(tls_port));
  keys->push_back(
      AddressKey({"management.ssl.ip", kManagement, "Address of the listener with TLS."},
                 place(&ManagementSettings::tls_address)));
  keys->push_back(FlagKey({"management.listener.ssl", kManagement,
                           "true: management.listener.port (default 15672) and "
                           "management.listener.ip are those of the listener with TLS. Each key "
                           "management.listener.ssl_opts.X is another name for management.ssl.X."},
                          place(&ManagementSettings::listener_has_tls)));
}

}  // namespace

void AddManagementKeys(Keys* keys) {
  keys->push_back(FlagKey({"warren.management.enabled", kManagement,
                           "Serve RabbitMQ's management API. `rabbitmq-plugins disable "
                           "rabbitmq_management` also closes its ports."},
                          Place{&Config::management, &ManagementSettings::enabled}));
  AddManagementPorts(keys);
  keys->push_back(PathPrefixKey());
  Key origins = CustomKey(
      {"management.cors.allow_origins.$n", kManagement,
       "A web site that may call the API from a browser, such as https://example.org. * allows "
       "all."},
      "an origin", [](const KeyNames&, std::string_view value, Config* config) {
        if (value.empty() || value.size() > 255) return false;
        config->management.cors_origins.emplace_back(value);
        return true;
      });
  origins.begin = [](Config* config) { config->management.cors_origins.clear(); };
  origins.default_text = "none";
  keys->push_back(std::move(origins));
  keys->push_back(DurationKey({"management.cors.max_age", kManagement,
                               "How long browsers may remember that a site is allowed."},
                              Place{&Config::management, &ManagementSettings::cors_max_age},
                              {.unit = absl::Seconds(1)}));
  AddManagementLimits(keys);
  AddRestrictionKeys(keys);
  AddStatisticsKeys(keys);
  AddManagementTlsKeys(keys);
  keys->push_back(AliasKey("management.listener.port", "management.tcp.port"));
  keys->push_back(AliasKey("management.listener.ip", "management.tcp.ip"));
}

}  // namespace warren::server
