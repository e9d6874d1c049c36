// FlowFollower: after a switchover, keeps the site's queues as the copies. See docs/decisions/0053.
#include <algorithm>
#include <iterator>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/standby/follower/flow_follower.h"

namespace warren::broker {
namespace {

constexpr size_t kOwnQueueStepsMax = 2000;  // In one batch.
constexpr absl::Duration kStopOwnQueueTimeout = absl::Minutes(1);

// Returns nullopt unless the take-over is known to have had all confirmed messages of the queue.
std::optional<standby::Succession> SuccessionOf(const standby::TakenLog& taken,
                                                const cluster::Site& site) {
  const raft::Index copied = taken.source.history.last();
  const auto handed_over = site.handed_over.find(taken.source.group);
  if (taken.own.history.empty() || copied == raft::Index() ||
      (handed_over != site.handed_over.end() && copied < handed_over->second))
    return std::nullopt;
  return standby::Succession{.own = taken.source.history.Tail(1),
                             .source = taken.own.history.Tail(1)};
}

}  // namespace

// Returns those that the other site has copied, and that are not marked as copies yet.
std::vector<cluster::Shared<cluster::Queue>> FlowFollower::FindOwnQueues() const {
  std::vector<cluster::Shared<cluster::Queue>> queues;
  if (!context_.site().is_planned || !context_.HasHistories()) return queues;
  for (const auto& [name, vhost] : context_.state().vhosts()) {
    for (const auto& [queue_name, queue] : vhost.queues) {
      if (IsCopied(*queue, cluster::CopiedQueues::kForStandby) &&
          IsOwnQueue(*queue, context_.site()))
        queues.push_back(queue);
    }
  }
  return queues;
}

// ---- Before the flow begins

void FlowFollower::AskForSuccessors() {
  if (active_.protocol() < replication::kProtocolUpgradingMachines || FindOwnQueues().empty())
    return OpenCopies();
  awaits_successors_ = true;
  active_.send(standby::SiteCall{.request = standby::ListTaken()});
}

void FlowFollower::OnSuccessors(const standby::SiteAnswer& answer) {
  if (!std::exchange(awaits_successors_, false)) return;
  if (answer.code != 0) return Fail("the active site does not list its queues: " + answer.why);
  const cluster::Site& site = context_.site();
  const standby::TakenLogs& list = answer.result.taken;
  std::map<GroupId, const standby::TakenLog*> by_own_group;
  if (list.from == site.id && list.epoch == site.epoch) {
    for (const standby::TakenLog& taken : list.queues) by_own_group[taken.source.group] = &taken;
  }
  std::vector<cluster::Step> steps;
  for (const cluster::Shared<cluster::Queue>& queue : FindOwnQueues()) {
    const auto found = by_own_group.find(queue->group);
    if (found == by_own_group.end()) continue;
    const std::optional<standby::Succession> succession = SuccessionOf(*found->second, site);
    if (!succession) continue;
    steps.emplace_back(
        cluster::KeepAsCopy{queue->group, found->second->own.group,
                            std::string(standby::Encode(*succession).Flatten().view())});
  }
  context_.logger.Info("standby.queues_kept", {{"queues", steps.size()}});
  KeepQueues(std::move(steps));
}

// Each group becomes a copy when it is opened.
void FlowFollower::KeepQueues(std::vector<cluster::Step> steps) {
  if (steps.empty()) return OpenCopies();
  const auto first =
      steps.end() - static_cast<ptrdiff_t>(std::min(steps.size(), kOwnQueueStepsMax));
  cluster::Batch batch{{CutWithoutLacking()}};
  std::move(first, steps.end(), std::back_inserter(batch.steps));
  steps.erase(first, steps.end());
  auto on_kept = [this, rest = std::move(steps)](const cluster::Outcome& outcome) mutable {
    if (outcome.error) return Fail("the standby cannot keep its queues: " + outcome.error->text);
    KeepQueues(std::move(rest));
  };
  context_.catalog->SubmitHere(std::move(batch), lifetime_.Guard(std::move(on_kept)));
}

// ---- Without a proof

// The remaining ones may be the only second copies until new ones are complete. Returns whether the
// connection ends.
bool FlowFollower::SetOwnQueuesAside() {
  std::vector<cluster::Step> steps;
  for (const cluster::Shared<cluster::Queue>& queue : FindOwnQueues()) {
    if (steps.size() >= kOwnQueueStepsMax) break;
    const auto* const wanted = wanted_.state().FindQueue(queue->vhost, queue->name);
    cluster::Queue copy = *queue;
    if (wanted != nullptr) copy.copy_of = (*wanted)->copy_of;
    const GroupId source = copy.copy_of ? copy.copy_of->source : GroupId();
    steps.emplace_back(cluster::KeepAsCopy{copy.group, source});
    steps.emplace_back(SettingAside(copy, source, cluster::SetAside::Cause::kSwitchover));
    if (copy.copy_of) AddNewCopy(copy, &steps);
  }
  if (steps.empty()) return false;
  SubmitAndReconnect(std::move(steps), "queues were set aside, and new copies begin");
  return true;
}

// Nothing else calls the groups of those before their comparison, so messages would still expire.
void FlowFollower::StopOwnQueues() {
  for (const cluster::Shared<cluster::Queue>& copy : cluster::SetAsideIn(context_.state())) {
    if (copy->kept) context_.Call(*copy, {}, kStopOwnQueueTimeout, [](const auto&) {});
  }
}

}  // namespace warren::broker
