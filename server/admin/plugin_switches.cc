#include "server/admin/plugin_switches.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/status_macros.h"
#include "replication/log/disk/posix_file_system.h"
#include "replication/log/disk/replace_file.h"

namespace warren::server {
namespace {

base::PluginChoices ChoicesIn(const Config& config) {
  base::PluginChoices choices;
  for (const std::string& name : config.plugins) choices[name] = base::PluginSwitch::kEnable;
  if (!config.statsd.host.empty())
    choices.emplace(base::kStatsdPlugin, base::PluginSwitch::kEnable);
  for (const auto& [name, is_enabled] :
       {std::pair(base::kMetricsPlugin, config.http.enabled),
        std::pair(base::kManagementPlugin, config.management.enabled),
        std::pair(base::kEventsPlugin, config.events.enabled)}) {
    if (!is_enabled) choices[std::string(name)] = base::PluginSwitch::kDisable;
  }
  return choices;
}

// Returns the configuration key that disables a plugin.
const char* KeyOf(std::string_view plugin) {
  if (plugin == base::kMetricsPlugin) return "warren.http.enabled";
  if (plugin == base::kManagementPlugin) return "warren.management.enabled";
  return "warren.event_exchange.enabled";
}

}  // namespace

PluginSwitches::PluginSwitches(const Config& config)
    : directory_(config.node.data_dir),
      configured_(ChoicesIn(config)),
      choices_(base::ReadPluginChoices(directory_)) {}

base::PluginState PluginSwitches::StateOf(std::string_view name) const {
  const absl::MutexLock lock(&mutex_);
  base::PluginChoices all = choices_;
  for (const auto& [plugin, to] : configured_) {
    if (to == base::PluginSwitch::kDisable || !all.contains(plugin)) all[plugin] = to;
  }
  return base::StateOf(name, all);
}

absl::Status PluginSwitches::Store(base::PluginChoices choices) {
  log::PosixFileSystem files;
  WARREN_RETURN_IF_ERROR(
      log::ReplaceFile(&files, directory_, base::kPluginChoicesFile, base::TextOf(choices)),
      base::kPluginChoicesFile);
  const absl::MutexLock lock(&mutex_);
  choices_ = std::move(choices);
  return absl::OkStatus();
}

absl::Status PluginSwitches::Switch(const std::vector<std::string>& names, base::PluginSwitch to,
                                    const std::function<absl::Status()>& apply) {
  const absl::MutexLock one_at_a_time(&switching_);
  base::PluginChoices before;
  {
    const absl::MutexLock lock(&mutex_);
    before = choices_;
  }
  WARREN_ASSIGN_OR_RETURN(base::PluginChoices choices, base::Switch(before, names, to));
  for (const auto& [plugin, configured] : configured_) {
    const auto needs_it = [&name = plugin](const std::string& each) {
      return each == name || std::ranges::count(base::FindPlugin(each)->needs, name) > 0;
    };
    if (to != base::PluginSwitch::kEnable || configured != base::PluginSwitch::kDisable) continue;
    if (std::ranges::none_of(names, needs_it)) continue;
    return absl::FailedPreconditionError(absl::StrCat(
        "the plugin '", plugin, "' is disabled in the configuration, with ", KeyOf(plugin)));
  }
  WARREN_RETURN_IF_ERROR(Store(std::move(choices)));
  absl::Status applied = apply();
  if (!applied.ok() && Store(std::move(before)).ok()) apply().IgnoreError();
  return applied;
}

}  // namespace warren::server
