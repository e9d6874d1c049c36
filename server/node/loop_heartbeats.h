// LoopHeartbeats: detects event loops that hang.
#pragma once

#include <map>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"

#include "base/monotonic_time.h"

namespace warren::server {

// The loops of the shards and of the links report about once per second while the node serves
// clients. The state of other nodes has no influence, so a node that merely lacks a majority is not
// restarted.
//
// Thread safety: any thread.
class LoopHeartbeats {
 public:
  static constexpr absl::Duration kStuckAfter = absl::Seconds(10);  // Health checks fail.
  static constexpr absl::Duration kDeadAfter = absl::Minutes(3);  // The process must be restarted.

  // Expects further reports from the loop, for example "the event loop of shard 0".
  void Beat(const std::string& loop, base::MonotonicTime now);
  // Expects no more reports, and ignores them until Begin().
  void End();
  void Begin();

  absl::Duration LongestSilence(base::MonotonicTime now) const;
  // Describes a loop that has been silent for longer than `limit`; empty if there is none.
  std::string FindSilent(absl::Duration limit, base::MonotonicTime now) const;

 private:
  mutable absl::Mutex mutex_;
  bool is_watching_ ABSL_GUARDED_BY(mutex_) = false;
  std::map<std::string, base::MonotonicTime> last_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace warren::server
