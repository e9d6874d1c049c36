// RepeatedLogFilter: suppresses repeated log lines.
#pragma once

#include <cstddef>
#include <map>
#include <string>

#include "absl/time/time.h"

#include "base/clock.h"

namespace warren::replication {

// A refused node connects again every second, with the same result. The log's own limit applies to
// event names, so one such node would hide the lines of others. Thread safety: a plain value.
class RepeatedLogFilter {
 public:
  // Returns false if it has returned true for this key within the last minute.
  bool ShouldLog(const std::string& key, base::MonotonicTime now) {
    const auto it = passed_at_.find(key);
    if (it != passed_at_.end() && now - it->second < kInterval) return false;
    if (passed_at_.size() >= kKeysMax) passed_at_.clear();
    passed_at_.insert_or_assign(key, now);
    return true;
  }

 private:
  static constexpr absl::Duration kInterval = absl::Minutes(1);
  static constexpr size_t kKeysMax = 256;  // Limited, because other nodes determine the keys.

  std::map<std::string, base::MonotonicTime> passed_at_;
};

}  // namespace warren::replication
