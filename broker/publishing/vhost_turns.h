// VhostTurns: keeps the work of one vhost from delaying the other clients of a shard.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <string>
#include <utility>

#include "absl/functional/any_invocable.h"

namespace warren::broker {

// All clients of a vhost together get kRouteStepsPerTurn steps in each turn of the shard. Further
// requests wait for a later turn, in order. A limit for each connection would grow with their
// number.
//
// Thread safety: its shard only. Must outlive the tasks that it posts.
class VhostTurns {
 public:
  using Task = absl::AnyInvocable<void()>;
  // Cheaper work takes less time than the rest of a request, and does not count.
  static constexpr uint64_t kSlowSteps = 1000;

  // `post` runs a task in a later turn. No request waits before this call.
  void Begin(std::function<void(Task)> post) { post_ = std::move(post); }

  bool MustWait(const std::string& vhost) const { return !busy_.empty() && IsUsedUp(vhost); }
  // Calls `resume` when MustWait() is false again. Requires: MustWait().
  void Wait(const std::string& vhost, Task resume);
  void Count(const std::string& vhost, uint64_t steps) {
    if (steps >= kSlowSteps && post_ != nullptr) CountSlow(vhost, steps);
  }

 private:
  struct Vhost {
    uint64_t steps = 0;  // In this turn.
    std::deque<Task> waiting;
  };
  using Vhosts = std::map<std::string, Vhost>;

  bool IsUsedUp(const std::string& vhost) const;
  void CountSlow(const std::string& vhost, uint64_t steps);
  void BeginTurn(Vhosts::iterator vhost);

  std::function<void(Task)> post_;
  Vhosts busy_;  // One call of BeginTurn() is posted for each.
};

// Each kind of work has its own steps.
struct ShardTurns {
  void Begin(const std::function<void(VhostTurns::Task)>& post) {
    for (VhostTurns* each : {&routing, &bytes, &frames}) each->Begin(post);
  }
  VhostTurns routing;
  VhostTurns bytes;  // See FrameBudget.
  VhostTurns frames;
};

}  // namespace warren::broker
