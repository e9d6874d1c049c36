#include "operations/statistics/load_meter.h"

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>

#include "absl/strings/str_cat.h"

namespace warren::operations {
namespace {

// Returns for how long the thread has been runnable without running.
std::optional<absl::Duration> WaitingTimeOf(pid_t thread) {
  std::ifstream file(absl::StrCat("/proc/self/task/", thread, "/schedstat"));
  int64_t running = 0;
  int64_t waiting = 0;
  // A kernel that does not keep these statistics shows zeros.
  if (!(file >> running >> waiting) || running == 0) return std::nullopt;
  return absl::Nanoseconds(waiting);
}

}  // namespace

std::optional<uint64_t> P99Since(const base::Histogram& before, const base::Histogram& now) {
  if (now.count() <= before.count()) return std::nullopt;
  const uint64_t added = now.count() - before.count();
  const uint64_t wanted = added - added / 100;
  uint64_t low = 0;
  uint64_t high = now.Max();
  while (low < high) {
    const uint64_t middle = low + (high - low) / 2;
    if (now.CountUpTo(middle) >= before.CountUpTo(middle) + wanted) {
      high = middle;
    } else {
      low = middle + 1;
    }
  }
  return low;
}

void LoadMeter::ProbeLoops(LoadCounters* load) {
  absl::Duration waiting;
  bool is_waiting_known = true;
  for (replication::ShardNo shard = 0; shard < broker_.shards(); ++shard) {
    pid_t thread = 0;
    const base::MonotonicTime sent = clock_.Now();
    broker_.node().Do(shard, [&](replication::Shard&) {
      load->loop_delay = std::max(load->loop_delay, clock_.Now() - sent);
      thread = gettid();
    });
    const std::optional<absl::Duration> of_thread = WaitingTimeOf(thread);
    is_waiting_known = is_waiting_known && of_thread.has_value();
    waiting += of_thread.value_or(absl::ZeroDuration());
  }
  if (is_waiting_known) load->cpu_waiting = waiting / int64_t{broker_.shards()};
}

LoadCounters LoadMeter::Measure() {
  LoadCounters load;
  ProbeLoops(&load);
  load.time = clock_.Now();
  rusage usage = {};
  getrusage(RUSAGE_SELF, &usage);
  load.cpu_time =
      absl::DurationFromTimeval(usage.ru_utime) + absl::DurationFromTimeval(usage.ru_stime);
  load.cpu_limit = base::CpuLimit();
  if (load.cpu_limit) load.throttling = base::ReadCpuThrottling();

  const base::Histogram syncs = broker_.node().LogStatistics().sync_nanoseconds;
  load.syncs = syncs.count();
  load.sync_time = absl::Nanoseconds(syncs.Sum());

  confirms_.push_back({.time = load.time, .nanoseconds = broker_.CollectLatencies().confirm});
  while (confirms_.size() > 2 && load.time - confirms_[1].time >= kLoadPeriod)
    confirms_.pop_front();
  if (const auto p99 = P99Since(confirms_.front().nanoseconds, confirms_.back().nanoseconds))
    load.confirm_p99 = absl::Nanoseconds(*p99);
  return load;
}

}  // namespace warren::operations
