#include "base/plugins.h"

#include <algorithm>
#include <array>
#include <fstream>
#include <optional>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace warren::base {
namespace {

constexpr auto kPlugins = std::to_array<Plugin>({
    {.name = "rabbitmq_auth_backend_cache",
     .description = "A cache for logins, if auth_backends names it",
     .by_default = PluginState::kImplicit,
     .is_built_in = true},
    {.name = "rabbitmq_auth_backend_http",
     .description = "Users of a web server, if auth_backends names it",
     .by_default = PluginState::kImplicit,
     .is_built_in = true},
    {.name = "rabbitmq_auth_backend_internal_loopback",
     .description = "Internal users on this machine only, if auth_backends names it",
     .by_default = PluginState::kImplicit,
     .is_built_in = true},
    {.name = "rabbitmq_auth_backend_ldap",
     .description = "Users of an LDAP server, if auth_backends names it",
     .by_default = PluginState::kImplicit,
     .is_built_in = true},
    {.name = "rabbitmq_auth_backend_oauth2",
     .description = "Users with OAuth 2 tokens, if auth_backends names it",
     .by_default = PluginState::kImplicit,
     .is_built_in = true},
    {.name = "rabbitmq_auth_mechanism_ssl",
     .description = "Users log in with a certificate (EXTERNAL)",
     .is_built_in = true},
    {.name = "rabbitmq_consistent_hash_exchange",
     .description = "Exchanges of the type x-consistent-hash",
     .exchange_type = "x-consistent-hash"},
    {.name = "rabbitmq_delayed_message_exchange",
     .description = "Exchanges of the type x-delayed-message",
     .exchange_type = "x-delayed-message"},
    {.name = kEventsPlugin, .description = "Events are published to amq.rabbitmq.event"},
    {.name = "rabbitmq_federation",
     .description = "Exchanges and queues get messages from other clusters",
     .link_component = "federation"},
    {.name = "rabbitmq_federation_management",
     .description = "The state of federation links in the management API",
     .by_default = PluginState::kImplicit,
     .needs = {"rabbitmq_federation", kManagementPlugin},
     .routes = "/api/federation-links"},
    {.name = kManagementPlugin, .description = "The management API over HTTP"},
    {.name = "rabbitmq_management_agent",
     .description = "Statistics of the node for the management API",
     .is_built_in = true},
    {.name = "rabbitmq_mqtt",
     .description = "The protocol MQTT",
     .by_default = PluginState::kDisabled},
    {.name = "rabbitmq_peer_discovery_common",
     .description = "Nodes find each other",
     .is_built_in = true},
    {.name = "rabbitmq_peer_discovery_consul",
     .description = "Nodes find each other through Consul",
     .is_built_in = true},
    {.name = "rabbitmq_peer_discovery_etcd",
     .description = "Nodes find each other through etcd",
     .is_built_in = true},
    {.name = "rabbitmq_peer_discovery_k8s",
     .description = "Nodes of a Kubernetes stateful set find each other",
     .is_built_in = true},
    {.name = kMetricsPlugin, .description = "Metrics over HTTP"},
    {.name = "rabbitmq_random_exchange",
     .description = "Exchanges of the type x-random",
     .exchange_type = "x-random"},
    {.name = "rabbitmq_recent_history_exchange",
     .description = "Exchanges of the type x-recent-history",
     .exchange_type = "x-recent-history"},
    {.name = "rabbitmq_shovel",
     .description = "Shovels move messages between queues and clusters",
     .link_component = "shovel"},
    {.name = "rabbitmq_shovel_management",
     .description = "The state of shovels in the management API",
     .by_default = PluginState::kImplicit,
     .needs = {"rabbitmq_shovel", kManagementPlugin},
     .routes = "/api/shovels"},
    {.name = kStatsdPlugin,
     .description = "Metrics are sent to a statsd server",
     .by_default = PluginState::kDisabled},
    {.name = "rabbitmq_stomp",
     .description = "The protocol STOMP",
     .by_default = PluginState::kDisabled},
    {.name = "rabbitmq_stream",
     .description = "The stream protocol",
     .by_default = PluginState::kDisabled},
    {.name = "rabbitmq_stream_management",
     .description = "Clients of the stream protocol, and super streams, in the management API",
     .by_default = PluginState::kDisabled,
     .needs = {"rabbitmq_stream", kManagementPlugin},
     .routes = "/api/stream/"},
    {.name = kTracingPlugin,
     .description = "The management API writes copies of messages to files",
     .needs = {kManagementPlugin},
     .routes = "/api/trace"},
    {.name = "rabbitmq_web_amqp",
     .description = "AMQP 1.0 over WebSocket",
     .by_default = PluginState::kDisabled},
    {.name = "rabbitmq_web_dispatch",
     .description = "The HTTP servers of other plugins",
     .is_built_in = true},
    {.name = "rabbitmq_web_mqtt",
     .description = "MQTT over WebSocket",
     .by_default = PluginState::kDisabled,
     .needs = {"rabbitmq_mqtt"}},
    {.name = "rabbitmq_web_stomp",
     .description = "STOMP over WebSocket",
     .by_default = PluginState::kDisabled,
     .needs = {"rabbitmq_stomp"}},
});

std::optional<PluginSwitch> ChoiceOf(std::string_view name, const PluginChoices& choices) {
  const auto found = choices.find(name);
  return found == choices.end() ? std::nullopt : std::optional(found->second);
}

// Returns the state of the plugin, without regard to the plugins that need it.
PluginState OwnState(const Plugin& plugin, const PluginChoices& choices) {
  for (const std::string_view need : plugin.needs) {
    if (ChoiceOf(need, choices) == PluginSwitch::kDisable) return PluginState::kDisabled;
  }
  const std::optional<PluginSwitch> choice = ChoiceOf(plugin.name, choices);
  if (!choice) return plugin.by_default;
  if (choice == PluginSwitch::kEnable) return PluginState::kEnabled;
  return plugin.is_built_in ? PluginState::kImplicit : PluginState::kDisabled;
}

}  // namespace

std::span<const Plugin> AllPlugins() { return kPlugins; }

const Plugin* FindPlugin(std::string_view name) {
  const auto* const found = std::ranges::find(kPlugins, name, &Plugin::name);
  return found == kPlugins.end() ? nullptr : found;
}

absl::StatusOr<PluginChoices> Switch(PluginChoices choices, const std::vector<std::string>& names,
                                     PluginSwitch to) {
  for (const std::string& name : names) {
    if (FindPlugin(name) == nullptr) {
      return absl::NotFoundError(absl::StrCat(
          "there is no plugin '", name, "'; there are ",
          absl::StrJoin(kPlugins, ", ",
                        [](std::string* out, const Plugin& each) { out->append(each.name); })));
    }
    choices[name] = to;
    // Otherwise the port of such a plugin would open again when this one is enabled.
    for (const Plugin& other : kPlugins) {
      if (to != PluginSwitch::kDisable || std::ranges::count(other.needs, name) == 0) continue;
      if (StateOf(other.name, {}) == PluginState::kDisabled) choices[std::string(other.name)] = to;
    }
    for (const std::string_view need : FindPlugin(name)->needs) {
      if (to != PluginSwitch::kEnable || ChoiceOf(need, choices) != PluginSwitch::kDisable)
        continue;
      choices[std::string(need)] = PluginSwitch::kIfNeeded;
    }
  }
  return choices;
}

PluginState StateOf(std::string_view name, const PluginChoices& choices) {
  const Plugin* const plugin = FindPlugin(name);
  if (plugin == nullptr) return PluginState::kDisabled;
  const PluginState own = OwnState(*plugin, choices);
  const auto needs_it = [&](const Plugin& other) {
    return std::ranges::count(other.needs, name) > 0 &&
           OwnState(other, choices) != PluginState::kDisabled;
  };
  return own == PluginState::kDisabled && std::ranges::any_of(kPlugins, needs_it)
             ? PluginState::kImplicit
             : own;
}

PluginChoices ReadPluginChoices(const std::string& data_directory) {
  PluginChoices choices;
  std::ifstream file(absl::StrCat(data_directory, "/", kPluginChoicesFile));
  for (std::string line; std::getline(file, line);) {
    if (line.empty() || FindPlugin(line.substr(1)) == nullptr) continue;
    choices[line.substr(1)] = line[0] == '+' || line[0] == '?' ? static_cast<PluginSwitch>(line[0])
                                                               : PluginSwitch::kDisable;
  }
  return choices;
}

std::string TextOf(const PluginChoices& choices) {
  std::string text;
  for (const auto& [name, to] : choices)
    absl::StrAppend(&text, std::string(1, static_cast<char>(to)), name, "\n");
  return text;
}

}  // namespace warren::base
