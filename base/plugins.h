// The features that RabbitMQ ships as plugins, under RabbitMQ's names.
#pragma once

#include <functional>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace warren::base {

struct Plugin {
  std::string_view name;
  std::string_view description;
  // If false, the plugin is built in. Disabling it makes it implicit, like a plugin of RabbitMQ
  // that another one needs: it still works, but `list --enabled` omits it. Ansible relies on that.
  bool can_be_disabled = false;
};
std::span<const Plugin> AllPlugins();

// The only plugin that is disabled by default, unless it is configured.
inline constexpr std::string_view kStatsdPlugin = "rabbitmq_statsd";

enum class PluginSwitch { kEnable, kDisable };
using PluginChoices = std::map<std::string, PluginSwitch, std::less<>>;  // Of operators, by name.

// Adds a choice for each of `names`. Returns NOT_FOUND if Warren has no such plugin.
absl::StatusOr<PluginChoices> Switch(PluginChoices choices, const std::vector<std::string>& names,
                                     PluginSwitch to);

enum class PluginState { kDisabled, kImplicit, kEnabled };
PluginState StateOf(std::string_view name, const PluginChoices& choices);

// Read and write the file "plugin_choices" of the data directory, with lines such as "+name" and
// "-name". Unknown names are ignored.
PluginChoices ReadPluginChoices(const std::string& data_directory);
absl::Status WritePluginChoices(const std::string& data_directory, const PluginChoices& choices);

}  // namespace warren::base
