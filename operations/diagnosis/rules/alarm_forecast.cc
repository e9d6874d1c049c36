// Memory or disk space is used up steadily, so an alarm will soon block publishers.
#include <algorithm>

#include "absl/strings/str_cat.h"

#include "operations/diagnosis/rule.h"

namespace warren::operations {
namespace {

// Returns the decrease per second in the quarter of the period in which it was slowest.
double SteadyDecrease(const google::protobuf::RepeatedField<uint64_t>& room, uint32_t seconds) {
  constexpr int kQuarters = 4;
  const int intervals = room.size() - 1;
  if (intervals < kQuarters || seconds == 0) return 0;
  const auto at = [&](int quarter) {
    return static_cast<double>(room[intervals / kQuarters * quarter + intervals % kQuarters]);
  };
  double least = at(0) - at(1);
  for (int i = 1; i < kQuarters; ++i) least = std::min(least, at(i) - at(i + 1));
  return least * kQuarters / seconds;
}

}  // namespace

void FindAlarmForecast(const Observation& seen, Findings* found) {
  for (const reports::Recent* const node : seen.Reports()) {
    for (const bool is_memory : {true, false}) {
      const reports::Recent::Resource& resource = is_memory ? node->memory() : node->disk();
      const double rate = std::max(SteadyDecrease(resource.room(), node->seconds()),
                                   SteadyDecrease(resource.room_of_ten_minutes(), 600));
      if (rate <= 0 || resource.room().empty() || resource.has_alarm()) continue;
      const uint64_t room = *resource.room().rbegin();
      const absl::Duration left = absl::Seconds(static_cast<double>(room) / rate);
      if (left > absl::Hours(6)) continue;
      found->push_back(
          {.severity = left <= absl::Minutes(30) ? Severity::kWarning : Severity::kInfo,
           .object = ObjectOf(*node),
           .summary = is_memory ? "A memory alarm is expected" : "A disk alarm is expected",
           .evidence =
               absl::StrCat(BytesText(room), " are left, and at least ",
                            BytesText(static_cast<uint64_t>(rate * 60)),
                            " are taken each minute. At this rate, all publishers are blocked in ",
                            TimeText(left), "."),
           .next_step = is_memory ? "Run `warrenctl memory_breakdown` on that node, and look for "
                                    "transient queues that grow."
                                  : "Look for queues and streams that grow, and for other programs "
                                    "on that disk; or enlarge it.",
           .weight = -absl::ToDoubleSeconds(left),
           .for_monitors = LargestVhostsText(seen, is_memory)});
    }
  }
}

}  // namespace warren::operations
