#include "server/admin/plugin_switches.h"

#include "absl/strings/str_cat.h"

#include "base/status_macros.h"

namespace warren::server {
namespace {

std::set<std::string, std::less<>> OffIn(const Config& config) {
  std::set<std::string, std::less<>> off;
  if (!config.http.enabled) off.emplace(kMetricsPlugin);
  if (!config.management.enabled) off.emplace(kManagementPlugin);
  if (!config.events.enabled) off.emplace(kEventsPlugin);
  return off;
}

// Returns the configuration key that disables a plugin.
const char* KeyOf(std::string_view plugin) {
  if (plugin == kMetricsPlugin) return "warren.http.enabled";
  if (plugin == kManagementPlugin) return "warren.management.enabled";
  return "warren.event_exchange.enabled";
}

}  // namespace

PluginSwitches::PluginSwitches(const Config& config)
    : directory_(config.node.data_dir),
      off_in_configuration_(OffIn(config)),
      has_statsd_host_(!config.statsd.host.empty()),
      choices_(base::ReadPluginChoices(directory_)) {}

base::PluginState PluginSwitches::StateOf(std::string_view name) const {
  if (off_in_configuration_.contains(name)) return base::PluginState::kDisabled;
  const absl::MutexLock lock(&mutex_);
  if (name == base::kStatsdPlugin && has_statsd_host_ && !choices_.contains(name)) {
    return base::PluginState::kEnabled;
  }
  return base::StateOf(name, choices_);
}

absl::Status PluginSwitches::Switch(const std::vector<std::string>& names, base::PluginSwitch to,
                                    const std::function<void()>& apply) {
  const absl::MutexLock one_at_a_time(&switching_);
  base::PluginChoices choices;
  {
    const absl::MutexLock lock(&mutex_);
    choices = choices_;
  }
  WARREN_ASSIGN_OR_RETURN(choices, base::Switch(std::move(choices), names, to));
  for (const std::string& name : names) {
    if (to == base::PluginSwitch::kDisable || !off_in_configuration_.contains(name)) continue;
    return absl::FailedPreconditionError(absl::StrCat(
        "the plugin '", name, "' is disabled in the configuration, with ", KeyOf(name)));
  }
  WARREN_RETURN_IF_ERROR(base::WritePluginChoices(directory_, choices));
  {
    const absl::MutexLock lock(&mutex_);
    choices_ = std::move(choices);
  }
  apply();
  return absl::OkStatus();
}

}  // namespace warren::server
