// StopAdvisor: decides when a node can be stopped without harm.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/functional/function_ref.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"

#include "base/clock.h"
#include "base/monotonic_time.h"
#include "cluster/catalog/records/records.h"

namespace warren::operations {

// A node may stop when no group needs it. When a whole cluster is removed, that is never true for
// the last nodes. So a needed node waits without a limit only while another node answers that it
// stays. Otherwise the wait protects no client, and it ends after a time that depends on how much
// is known about the other nodes.
//
// Thread safety: any thread.
class StopAdvisor {
 public:
  // No group may need the node for this long, because a leader can move between two reports.
  static constexpr absl::Duration kSteady = absl::Seconds(1);
  // All running nodes wait to stop, or all other nodes were drained and have stopped.
  static constexpr absl::Duration kAllStopTimeout = absl::Seconds(30);
  // Other nodes are connected but answer no call. Kubernetes removes the addresses of pods before
  // it stops them.
  static constexpr absl::Duration kSilenceTimeout = absl::Minutes(1);
  // No other node runs, and they may have crashed.
  static constexpr absl::Duration kAloneTimeout = absl::Minutes(5);
  // The process that requests the stop repeats its request within this time after an answer.
  static constexpr absl::Duration kRequestLifetime = absl::Seconds(10);

  struct OtherNode {
    enum class State : uint8_t {
      kStays,
      kWantsToStop,
      kSilent,  // Connected, but it did not answer.
      kDown,
      kDrainedAndDown,
    };
    cluster::NodeId node;
    State state = State::kStays;
  };
  struct Situation {
    bool is_needed = false;  // A group needs this node, or that cannot be excluded.
    std::vector<OtherNode> others;
  };
  enum class Advice : uint8_t {
    kWait,
    kDrainAndStop,  // Other nodes can take over.
    kJustStop,      // No other node could take over, or Release() was called.
  };

  // `clock` must outlive the advisor.
  explicit StopAdvisor(const base::Clock* clock) : clock_(*clock) {}

  // Call about once per second while the node is to be stopped. `look` may take any time.
  Advice Advise(absl::FunctionRef<Situation()> look);
  // Returns whether Advise() is running or was called recently.
  bool WantsToStop() const;
  // Ends the current wait, but no later one. Returns false if the node is not waiting.
  bool Release();

 private:
  struct Wait {
    bool is_released = false;
    std::optional<base::MonotonicTime> safe_since{};
    std::optional<base::MonotonicTime> none_stays_since{};
    // The state of each node when it was last connected.
    std::map<cluster::NodeId, OtherNode::State> last_seen{};
  };

  bool IsWaiting() const ABSL_SHARED_LOCKS_REQUIRED(mutex_);
  // Returns how long a needed node waits; infinite if another node stays.
  absl::Duration TimeoutWith(const std::vector<OtherNode>& others)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const base::Clock& clock_;
  mutable absl::Mutex mutex_;
  uint32_t looking_ ABSL_GUARDED_BY(mutex_) = 0;  // Number of running calls of Advise().
  std::optional<base::MonotonicTime> answered_ ABSL_GUARDED_BY(mutex_);
  Wait wait_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace warren::operations
