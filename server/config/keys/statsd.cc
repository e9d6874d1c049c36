// Keys: the export of metrics to a statsd server.
#include <algorithm>

#include "absl/strings/ascii.h"

#include "server/config/key_builder.h"

namespace warren::server {
namespace {

constexpr char kStatsd[] = "Export to statsd";

bool IsHost(std::string_view value) {
  return !value.empty() && value.size() <= 255 &&
         std::all_of(value.begin(), value.end(), [](unsigned char c) {
           return absl::ascii_isalnum(c) || c == '.' || c == '-' || c == '_' || c == ':';
         });
}

}  // namespace

void AddStatsdKeys(Keys* keys) {
  const auto place = [](auto field) { return Place{&Config::statsd, field}; };
  Key host = CustomKey(
      {"statsd.host", kStatsd,
       "The statsd server that receives this node's metrics over UDP: a name or an address."},
      "a host",
      [](const KeyNames&, std::string_view value, Config* config) {
        if (IsHost(value)) config->statsd.host = std::string(value);
        return IsHost(value);
      },
      [](const Config& config) { return config.statsd.host; });
  host.default_text =
      "none: no export, or 127.0.0.1 after `rabbitmq-plugins enable rabbitmq_statsd`";
  keys->push_back(std::move(host));
  keys->push_back(NumberKey({"statsd.port", kStatsd, "Port of the statsd server."},
                            place(&StatsdSettings::port), {.min = 1, .max = 65'535}));
  Key prefix = TextKey({"statsd.prefix", kStatsd, "The beginning of all names."},
                       place(&StatsdSettings::prefix));
  prefix.default_text = "the node's name";
  keys->push_back(std::move(prefix));
  keys->push_back(DurationKey(
      {"statsd.interval", kStatsd, "How often metrics are sent."}, place(&StatsdSettings::interval),
      {.unit = absl::Seconds(1), .min = absl::Milliseconds(100), .max = absl::Hours(1)}));
  keys->push_back(FlagKey({"statsd.queues", kStatsd, "Also send the figures of each queue."},
                          place(&StatsdSettings::has_queues)));
}

}  // namespace warren::server
