#include "broker/sites/quiescence.h"

#include <iterator>

namespace warren::broker {

void Quiescence::OnPoll(const BusyShards& busy, base::MonotonicTime now, absl::Duration patience) {
  quiet_polls_ = busy.empty() ? quiet_polls_ + 1 : 0;
  if (awaited_.empty()) {
    if (busy.empty()) return;
    for (const auto& [shard, work] : busy) awaited_.try_emplace(shard);
  }
  for (auto each = awaited_.begin(); each != awaited_.end();) {
    auto& [shard, since] = *each;
    const auto found = busy.find(shard);
    bool is_done = found == busy.end();
    if (!is_done && found->second == Work::kOnlyCommands) {
      if (!since) since = now;
      is_done = now - *since > patience;
    }
    each = is_done ? awaited_.erase(each) : std::next(each);
  }
  if (awaited_.empty()) ++passes_;
}

}  // namespace warren::broker
