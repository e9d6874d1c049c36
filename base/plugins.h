// The features that RabbitMQ ships as plugins, under RabbitMQ's names.
#pragma once

#include <array>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace warren::base {

enum class PluginState { kDisabled, kImplicit, kEnabled };  // Implicitly enabled plugins work.

struct Plugin {
  std::string_view name;
  std::string_view description;
  PluginState by_default = PluginState::kEnabled;
  // Disabling a built-in plugin makes it implicit: it still works, but `list --enabled` omits it.
  // Ansible relies on that.
  bool is_built_in = false;
  std::array<std::string_view, 2> needs = {};  // It works only while these plugins do.
  // ---- What the plugin provides, unless it is a protocol or a server of its own
  std::string_view exchange_type = {};
  std::string_view link_component = {};
  std::string_view routes = {};  // The beginning of paths of the management API.
};
std::span<const Plugin> AllPlugins();

inline constexpr std::string_view kEventsPlugin = "rabbitmq_event_exchange";
inline constexpr std::string_view kManagementPlugin = "rabbitmq_management";
inline constexpr std::string_view kMetricsPlugin = "rabbitmq_prometheus";
inline constexpr std::string_view kStatsdPlugin = "rabbitmq_statsd";
inline constexpr std::string_view kTracingPlugin = "rabbitmq_tracing";

// kIfNeeded: an operator has disabled the plugin, and later enabled one that needs it.
enum class PluginSwitch : char { kEnable = '+', kDisable = '-', kIfNeeded = '?' };
using PluginChoices = std::map<std::string, PluginSwitch, std::less<>>;  // Of operators, by name.

// Adds a choice for each of `names`. Returns NOT_FOUND if Warren has no such plugin.
absl::StatusOr<PluginChoices> Switch(PluginChoices choices, const std::vector<std::string>& names,
                                     PluginSwitch to);
PluginState StateOf(std::string_view name, const PluginChoices& choices);
const Plugin* FindPlugin(std::string_view name);  // Returns null if there is none.

// A file of the data directory, with lines such as "+name" and "-name". Unknown names are ignored.
inline constexpr char kPluginChoicesFile[] = "plugin_choices";
PluginChoices ReadPluginChoices(const std::string& data_directory);
std::string TextOf(const PluginChoices& choices);

}  // namespace warren::base
