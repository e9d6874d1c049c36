// RejoinPlanner: finds the messages that only a replaced site has.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "broker/ports/lifetime.h"
#include "broker/standby/site_context.h"

namespace warren::broker {

struct RejoinPlan {
  struct Queue {
    cluster::Shared<cluster::Queue> record{};
    raft::Index after{};  // The other site lacks the messages in later entries.
    // Not empty: why it is unknown which messages the other site has. `after` is 0 then.
    std::string doubt{};
  };
  uint64_t epoch = 0;
  std::vector<Queue> queues{};  // All durable ones that are not copies.
};

// One log of a take-over, and what has become of it since.
struct RejoinEnd {
  standby::History known{};  // Its last entry is the last one that had the same messages.
  standby::LogVerdict now{};
};
// Sets `after` and `doubt`. If `there.now.is_gone`, the queue must have been deleted on purpose.
void JudgeRejoin(const RejoinEnd& here, const RejoinEnd& there, standby::PlantedBug bug,
                 RejoinPlan::Queue* queue);

// The latest take-over has made the queues of one site from those of the other one. Usually this
// site was the source; after a false alarm, it has taken over itself. In both cases a message is at
// the other site if it was in both logs then, and neither log has lost it since.
//
// Thread safety: the catalog's shard only.
class RejoinPlanner {
 public:
  RejoinPlanner(const SiteContext* context, AskSiteFn ask_here, AskSiteFn ask_there);

  // On any node. Changes nothing. Fails if the other site, or a queue whose nodes run, does not
  // answer. `done` may be called at once; it is not called after End().
  using PlannedFn = base::Callback<void(absl::StatusOr<RejoinPlan>)>;
  void Plan(PlannedFn done);
  RejoinPlan PlanWithDoubt(const std::string& doubt) const;  // Saves all messages.
  void End() { lifetime_.End(); }

 private:
  struct Work;

  void Compare(const std::shared_ptr<Work>& work, standby::TakenLogs of_other_site);
  void Decide(Work& work) const;

  const SiteContext& context_;
  const AskSiteFn ask_here_;
  const AskSiteFn ask_there_;
  Lifetime lifetime_;
};

}  // namespace warren::broker
