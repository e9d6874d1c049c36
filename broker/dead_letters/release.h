// Decides whether a dead letter that has waited for a quota can leave.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "base/monotonic_time.h"
#include "broker/limits/vhost_quota.h"
#include "broker/ports/directory.h"
#include "broker/topology/topology.h"

namespace warren::broker {

struct TargetStates {
  bool are_available = true;
  bool has_idle_consumer = false;  // One of them has a consumer, and almost no ready messages.
};

// Asks the targets of waiting letters for their states. All letters share one request to
// each queue, so the number of queues bounds the memory. A request counts as a use of its queue.
//
// Thread safety: its shard only. Must outlive the requests.
class TargetPoll {
 public:
  struct Platform {
    Directory* directory = nullptr;
    std::function<base::MonotonicTime()> now;
    std::function<void(cluster::GroupId source)> retry;
  };
  TargetPoll() = default;
  explicit TargetPoll(Platform platform) : platform_(std::move(platform)) {}

  uint64_t answer_count() const { return answer_count_; }
  // Returns the states if each target has answered since answer_count() was `since`. Otherwise asks
  // the remaining targets, and later calls `retry` with `source`.
  std::optional<TargetStates> Poll(cluster::GroupId source,
                                   const std::vector<QueuePointer>& targets, uint64_t since);
  // Frees the answers, unless a request is pending.
  void Trim();

 private:
  struct Answer {
    uint64_t number = 0;
    TargetStates states;
  };

  void Ask(const QueuePointer& target);

  Platform platform_;
  uint64_t answer_count_ = 0;
  std::map<cluster::GroupId, Answer> answers_;
  std::map<cluster::GroupId, std::set<cluster::GroupId>> pending_;  // The sources, by target.
};

// Clients cannot consume waiting letters, which would stay for ever in a vhost that they fill. So
// these letters have reserves that new ones cannot use. The last is only for the step that can
// lower the use. It has a limit too, because a consumer may reject each copy.
enum class LetterReserve : uint8_t { kMove, kIdleConsumer };
bool FitsReserve(VhostQuota& quota, StoreDemand growth, LetterReserve reserve);

}  // namespace warren::broker
