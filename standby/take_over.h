// How the copy of a classic or quorum queue becomes a queue that serves clients.
#pragma once

#include <span>
#include <vector>

#include "queue/machine/machine.h"
#include "standby/flow.h"
#include "standby/planted_bug.h"

namespace warren::standby {

struct TakeOverStep {
  queue::Command command;
  queue::Time time;
  Index contents{};  // Only for Publish: the entry that has the contents of its messages.
};

// Returns ordinary commands that
//   - end the sessions of the other site. Their messages are ready again, and no delivery counts;
//   - add the messages that were published in `held`, the result of Copy::TakeOver(). They keep
//     their times of expiry and their delays. The queue's length limits refuse none of them, so a
//     message that the other site has refused can appear;
//   - apply the changes of the configuration in `held`. Limits that drop messages are raised by the
//     returned and added ones; the host lowers them when consumers have had time to catch up;
//   - restart the time of x-expires at `now`.
//
// `session` must be unknown to the queue. Of the effects, the host must execute only dead letters:
// the others would delete auto-delete queues and expired ones.
std::vector<TakeOverStep> PlanTakeOver(const queue::Machine& machine,
                                       std::span<const raft::Entry> held, queue::SessionId session,
                                       queue::Time now, PlantedBug bug = PlantedBug::kNone);

}  // namespace warren::standby
