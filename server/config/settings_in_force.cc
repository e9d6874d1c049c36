#include "server/config/settings_in_force.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <string_view>
#include <utility>

namespace warren::server {
namespace {

bool IsReloaded(const EffectiveSetting& setting) {
  const std::string_view key = setting.key;
  const bool is_of_https = key.starts_with("management.ssl.") || key.starts_with("prometheus.ssl.");
  const bool is_address = key.ends_with(".port") || key.ends_with(".ip");
  for (const char* const backend :
       {"auth_ldap.", "auth_oauth2.", "warren.oauth.", "management.oauth_", "auth_http."}) {
    if (key.starts_with(backend)) return true;
  }
  if (key == "warren.cluster.secret" || key == "warren.cluster.accepted_secret") return true;
  if (key.starts_with("config_entry_decoder.")) return true;
  return key.starts_with("log.") || key.starts_with("warren.audit.") ||
         key.starts_with("ssl_options.") || (is_of_https && !is_address);
}

// Returns the settings that require a restart, as far as they can be compared: the texts of secrets
// are not available.
std::set<std::pair<std::string, std::string>> Waiting(
    const std::vector<EffectiveSetting>& settings) {
  std::set<std::pair<std::string, std::string>> values;
  for (const EffectiveSetting& each : settings) {
    if (!IsReloaded(each)) values.emplace(each.key, each.value);
  }
  return values;
}

}  // namespace

std::vector<EffectiveSetting> SettingsInForce::Get() const {
  const absl::MutexLock lock(&mutex_);
  return settings_;
}

std::vector<std::string> SettingsInForce::Files() const {
  const absl::MutexLock lock(&mutex_);
  std::set<std::string> files;
  for (const EffectiveSetting& each : settings_) {
    if (each.origin.kind == OriginKind::kFile) files.insert(each.origin.file);
  }
  return {files.begin(), files.end()};
}

std::string SettingsInForce::OriginOf(const std::string& key) const {
  const absl::MutexLock lock(&mutex_);
  const auto found = std::find_if(settings_.begin(), settings_.end(),
                                  [&key](const auto& each) { return each.key == key; });
  return found == settings_.end() || found->origin == Origin() ? "" : found->origin.ToText();
}

std::vector<std::string> SettingsInForce::Reload(const std::vector<EffectiveSetting>& read) {
  const absl::MutexLock lock(&mutex_);
  std::vector<std::pair<std::string, std::string>> changed;
  const auto now = Waiting(settings_);
  const auto then = Waiting(read);
  std::set_symmetric_difference(now.begin(), now.end(), then.begin(), then.end(),
                                std::back_inserter(changed));
  std::erase_if(settings_, IsReloaded);
  std::copy_if(read.begin(), read.end(), std::back_inserter(settings_), IsReloaded);
  std::vector<std::string> keys;
  for (const auto& [key, value] : changed) {
    if (keys.empty() || keys.back() != key) keys.push_back(key);
  }
  return keys;
}

}  // namespace warren::server
