// AlarmState: the active alarms of a node and their causes.
#pragma once

#include <optional>

#include "absl/base/thread_annotations.h"
#include "absl/functional/function_ref.h"
#include "absl/synchronization/mutex.h"

#include "broker/limits/alarms.h"

namespace warren::broker {

// Written by the shard that monitors the resources; read by health checks and metrics. Operators
// change the limits. Thread safety: any thread.
class AlarmState {
 public:
  struct Seen {
    Alarms alarms;
    Resources resources;
    AlarmLimits limits;
  };
  // Returns true if the alarms have changed.
  bool Set(const Seen& seen) {
    absl::MutexLock lock(&mutex_);
    const bool changed = !(seen_.alarms == seen.alarms);
    seen_ = seen;
    return changed;
  }
  Seen Get() const {
    absl::MutexLock lock(&mutex_);
    return seen_;
  }

  // Returns the current limits: the configured ones, unless an operator has changed them since the
  // start.
  AlarmConfig Limits(const AlarmConfig& configured) const {
    absl::MutexLock lock(&mutex_);
    return changed_.value_or(configured);
  }
  void ChangeLimits(const AlarmConfig& configured, absl::FunctionRef<void(AlarmConfig*)> change) {
    absl::MutexLock lock(&mutex_);
    if (!changed_) changed_ = configured;
    change(&*changed_);
  }

 private:
  mutable absl::Mutex mutex_;
  Seen seen_ ABSL_GUARDED_BY(mutex_);
  std::optional<AlarmConfig> changed_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace warren::broker
