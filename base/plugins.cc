#include "base/plugins.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <fstream>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace warren::base {
namespace {

constexpr std::array<Plugin, 18> kPlugins = {{
    {"rabbitmq_auth_mechanism_ssl", "Users log in with a certificate (EXTERNAL)"},
    {"rabbitmq_consistent_hash_exchange", "Exchanges of the type x-consistent-hash"},
    {"rabbitmq_delayed_message_exchange", "Exchanges of the type x-delayed-message"},
    {"rabbitmq_event_exchange", "Events are published to amq.rabbitmq.event", true},
    {"rabbitmq_federation", "Exchanges and queues get messages from other clusters"},
    {"rabbitmq_federation_management", "The state of federation links in the management API"},
    {"rabbitmq_management", "The management API over HTTP", true},
    {"rabbitmq_management_agent", "Statistics of the node for the management API"},
    {"rabbitmq_peer_discovery_common", "Nodes find each other"},
    {"rabbitmq_peer_discovery_k8s", "Nodes of a Kubernetes stateful set find each other"},
    {"rabbitmq_prometheus", "Metrics over HTTP", true},
    {"rabbitmq_random_exchange", "Exchanges of the type x-random"},
    {"rabbitmq_recent_history_exchange", "Exchanges of the type x-recent-history"},
    {"rabbitmq_shovel", "Shovels move messages between queues and clusters"},
    {"rabbitmq_shovel_management", "The state of shovels in the management API"},
    {kStatsdPlugin, "Metrics are sent to a statsd server", true},
    {"rabbitmq_tracing", "The management API writes copies of messages to files"},
    {"rabbitmq_web_dispatch", "The HTTP servers of other plugins"},
}};

const Plugin* Find(std::string_view name) {
  const auto* const found = std::find_if(kPlugins.begin(), kPlugins.end(),
                                         [name](const Plugin& each) { return each.name == name; });
  return found == kPlugins.end() ? nullptr : found;
}

std::filesystem::path FileIn(const std::string& data_directory) {
  return std::filesystem::path(data_directory) / "plugin_choices";
}

}  // namespace

std::span<const Plugin> AllPlugins() { return kPlugins; }

absl::StatusOr<PluginChoices> Switch(PluginChoices choices, const std::vector<std::string>& names,
                                     PluginSwitch to) {
  for (const std::string& name : names) {
    if (Find(name) == nullptr) {
      return absl::NotFoundError(absl::StrCat(
          "there is no plugin '", name, "'; there are ",
          absl::StrJoin(kPlugins, ", ",
                        [](std::string* out, const Plugin& each) { out->append(each.name); })));
    }
    choices[name] = to;
  }
  return choices;
}

PluginState StateOf(std::string_view name, const PluginChoices& choices) {
  const Plugin* const plugin = Find(name);
  if (plugin == nullptr) return PluginState::kDisabled;
  const auto choice = choices.find(name);
  const bool is_wanted =
      choice == choices.end() ? name != kStatsdPlugin : choice->second == PluginSwitch::kEnable;
  if (is_wanted) return PluginState::kEnabled;
  return plugin->can_be_disabled ? PluginState::kDisabled : PluginState::kImplicit;
}

PluginChoices ReadPluginChoices(const std::string& data_directory) {
  PluginChoices choices;
  std::ifstream file(FileIn(data_directory));
  for (std::string line; std::getline(file, line);) {
    if (line.empty() || Find(line.substr(1)) == nullptr) continue;
    choices[line.substr(1)] = line[0] == '+' ? PluginSwitch::kEnable : PluginSwitch::kDisable;
  }
  return choices;
}

absl::Status WritePluginChoices(const std::string& data_directory, const PluginChoices& choices) {
  const std::filesystem::path path = FileIn(data_directory);
  const std::filesystem::path written = path.string() + ".new";
  std::ofstream file(written);
  for (const auto& [name, to] : choices)
    file << (to == PluginSwitch::kEnable ? '+' : '-') << name << "\n";
  file.close();
  if (!file) return absl::UnavailableError(absl::StrCat(written.string(), " cannot be written"));
  std::error_code error;
  std::filesystem::rename(written, path, error);
  if (!error) return absl::OkStatus();
  return absl::UnavailableError(absl::StrCat(path.string(), ": ", error.message()));
}

}  // namespace warren::base
