#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"

#include "base/plugins.h"
#include "server/config/config.h"

namespace warren::server {

// PluginSwitches: which plugins (base/plugins.h) are enabled. The configuration and operators
// can change their defaults. The choices of operators are stored in the data
// directory.
//
// Thread safety: any thread.
class PluginSwitches {
 public:
  explicit PluginSwitches(const Config& config);

  base::PluginState StateOf(std::string_view name) const;
  bool IsEnabled(std::string_view name) const {
    return StateOf(name) != base::PluginState::kDisabled;
  }

  // Enables or disables all of the plugins, or none if there is an error; see base::Switch(). Also
  // returns FAILED_PRECONDITION for enabling a plugin that the configuration disables. After a
  // change, calls `apply`; the next change waits until it has returned. If it fails, the change is
  // undone.
  absl::Status Switch(const std::vector<std::string>& names, base::PluginSwitch to,
                      const std::function<absl::Status()>& apply);

 private:
  absl::Status Store(base::PluginChoices choices);

  const std::string directory_;
  const base::PluginChoices configured_;  // Operators cannot enable what it disables.
  absl::Mutex switching_ ABSL_ACQUIRED_BEFORE(mutex_);
  mutable absl::Mutex mutex_;
  base::PluginChoices choices_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace warren::server
