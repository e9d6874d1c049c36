#include "standby/coverage.h"

#include <algorithm>
#include <utility>

namespace warren::standby {
namespace {

// Keeps the earliest time of each queue.
void SortBehind(std::vector<Coverage::Behind>* behind) {
  std::ranges::sort(*behind, {}, [](const auto& each) { return std::pair(each.queue, each.time); });
  const auto same = [](const auto& a, const auto& b) { return a.queue == b.queue; };
  behind->erase(std::unique(behind->begin(), behind->end(), same), behind->end());
}

}  // namespace

raft::LogTime Coverage::TimeOf(GroupId queue) const {
  const auto found = std::ranges::lower_bound(behind, queue, {}, &Behind::queue);
  return found != behind.end() && found->queue == queue ? std::min(found->time, time) : time;
}

void Coverage::Exclude(std::span<const GroupId> queues) {
  for (const GroupId queue : queues) behind.push_back({queue, raft::LogTime()});
  if (!queues.empty()) SortBehind(&behind);
}

// Only the exceptions of the later one can remain.
void Coverage::Merge(const Coverage& other) {
  const bool is_later = other.time > time;
  const Coverage& earlier = is_later ? *this : other;
  Coverage merged = is_later ? other : *this;
  for (Behind& each : merged.behind) each.time = std::max(each.time, earlier.TimeOf(each.queue));
  std::erase_if(merged.behind, [&merged](const Behind& each) { return each.time >= merged.time; });
  *this = std::move(merged);
}

}  // namespace warren::standby
