// A node gets less CPU than it needs, for a quarter of the time.
#include <algorithm>

#include "absl/strings/str_format.h"

#include "operations/diagnosis/rule.h"

namespace warren::operations {

void FindCpuStarvation(const Observation& seen, Findings* found) {
  constexpr uint64_t kThrottledPeriodsMin = 10;  // An idle node runs in few periods.
  constexpr double kLateMilliseconds = 10;       // Many short waits do no harm.
  for (const reports::Recent* const node : seen.Reports()) {
    if (node->seconds() == 0) continue;
    const reports::Increase& periods = node->cpu_periods();
    const reports::Increase& throttled = node->cpu_periods_throttled();
    const std::string effect =
        absl::StrFormat("It uses %.2f cores, and its event loops are up to %.0f ms late.",
                        node->load().cpu_use(), node->load().loop_delay_ms());
    const uint64_t microseconds = uint64_t{node->seconds()} * 1'000'000;
    if (IsSteady(throttled, kThrottledPeriodsMin) && 4 * throttled.earlier() >= periods.earlier() &&
        4 * throttled.later() >= periods.later()) {
      const double share = static_cast<double>(Total(throttled)) /
                           static_cast<double>(std::max<uint64_t>(Total(periods), 1));
      found->push_back(
          {.object = ObjectOf(*node),
           .summary = "A node is throttled by its CPU limit",
           .evidence = absl::StrFormat(
               "It reached its limit of %.2f cores in %.0f %% of the kernel's periods. %s",
               node->load().cpu_limit(), 100 * share, effect),
           .next_step = "Raise or remove the CPU limit of its container or service.",
           .weight = share});
    } else if (IsSteady(node->cpu_waiting_microseconds(), microseconds / 2 / 4) &&
               node->load().loop_delay_ms() >= kLateMilliseconds) {
      const double share = static_cast<double>(Total(node->cpu_waiting_microseconds())) /
                           static_cast<double>(microseconds);
      found->push_back(
          {.object = ObjectOf(*node),
           .summary = "A node waits for CPU",
           .evidence = absl::StrFormat("Its event loops waited for a core %.0f %% of the time. %s",
                                       100 * share, effect),
           .next_step = "Move other programs off its machine, or give it more CPU.",
           .weight = share});
    }
  }
}

}  // namespace warren::operations
