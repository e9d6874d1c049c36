// FlowFollower: keeps the copies whose sources have lost messages. See docs/decisions/0050.
#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"

#include "broker/standby/follower/flow_follower.h"

namespace warren::broker {
namespace {

using Cause = cluster::SetAside::Cause;

constexpr size_t kSetAsideStepsMax = 2000;  // In one batch. The next connection does the rest.
// A new copy that has had no room waits as long as its predecessor exists, within these limits.
constexpr queue::Span kRoomRetryMin = 10 * queue::kSecond;
constexpr queue::Span kRoomRetryMax = 600 * queue::kSecond;
// If so many wait, the new copies that have not begun wait too.
constexpr ptrdiff_t kRoomAttemptsMax = 16;

// Confirms may rest on a new copy that is complete.
bool IsFilled(const standby::Position& stored) {
  return stored.IsComplete() && stored != standby::Position();
}

}  // namespace

// ---- Finding losses

void FlowFollower::TakeSourceState(const standby::SourceState& state) {
  if (!source_catalog_) {
    const auto known = standby::History::Decode(context_.site().source_catalog);
    // After an upgrade, a node may know no branch until the next election. That is no proof.
    if (!known || (*known != standby::History() && !state.catalog.Contains(*known))) {
      for (const auto& [source, target] : targets_) doubted_.insert(source);
    }
  }
  source_catalog_ = state.catalog.Tail(1);
  for (const GroupId source : state.lost) NoteLoss(source, Cause::kLost);
}

void FlowFollower::NoteLoss(GroupId source, Cause cause) {
  const auto found = targets_.find(source);
  if (found == targets_.end() || found->second.group.IsNone()) return;
  std::optional<Cause>& loss = found->second.loss;
  if (!loss && !context_.HasHistories())
    context_.logger.Error("standby.copy_stopped", {{"group", found->second.group.value()}});
  if (!loss || cause == Cause::kLost) loss = cause;
  lacking_.insert(source);
  unkept_.insert(source);
}

// Returns whether a copy must be set aside before the definitions change.
bool FlowFollower::FindLosses() {
  if (!context_.HasHistories()) return false;
  absl::btree_set<GroupId> unwanted;
  bool has_losses = false;
  for (const auto& [source, target] : targets_) {
    const cluster::Queue* const copy = FindCopy(target);
    if (copy == nullptr) continue;
    has_losses = has_losses || target.loss;
    if (doubted_.contains(source) && !IsWanted(*copy, wanted_.state())) unwanted.insert(source);
  }
  if (unwanted.empty()) return has_losses;
  for (const GroupId source : unwanted) NoteLoss(source, Cause::kMissing);
  // If another queue has its id, the active site has lost its declaration.
  for (const auto& [name, vhost] : wanted_.state().vhosts()) {
    for (const auto& [queue_name, queue] : vhost.queues) {
      if (queue->copy_of && unwanted.contains(queue->copy_of->source))
        NoteLoss(queue->copy_of->source, Cause::kLost);
    }
  }
  return true;
}

// ---- Setting aside

// Logs it, and returns the command.
cluster::PutSetAside FlowFollower::SettingAside(const cluster::Queue& copy, GroupId source,
                                                Cause cause) const {
  context_.logger.Warning("standby.copy_set_aside", {{"vhost", copy.vhost},
                                                     {"queue", copy.name},
                                                     {"id", copy.group.value()},
                                                     {"cause", SetAsideCauseName(cause)}});
  return {copy.group,
          {.vhost = copy.vhost,
           .name = copy.name,
           .source = source,
           .origin = context_.site().origin,
           .cause = cause,
           .since = queue::Time(context_.Now().value())}};
}

// Returns whether the connection ends. A copy first stores the pieces that came before its loss.
bool FlowFollower::SetCopiesAside() {
  if (!context_.HasHistories()) return false;
  std::vector<cluster::Step> steps;
  bool has_losses = false;
  for (const auto& [source, target] : targets_) {
    if (!target.loss || !target.waiting.empty() || steps.size() >= kSetAsideStepsMax) continue;
    has_losses = true;
    const cluster::Queue* const copy = FindCopy(target);
    if (copy == nullptr) continue;
    const cluster::PutSetAside put = SettingAside(*copy, source, *target.loss);
    if (base::IsPlanted<standby::PlantedBug::kLostCopyDeleted>(context_.sender.planted_bug)) {
      steps.emplace_back(cluster::DeleteQueue{copy->vhost, copy->name, copy->group});
    } else {
      steps.emplace_back(put);
    }
    if (put.set_aside.HasSuccessor()) AddNewCopy(*copy, &steps);
  }
  if (has_losses) SubmitAndReconnect(std::move(steps), "copies were set aside, and new ones begin");
  return has_losses;
}

void FlowFollower::SubmitAndReconnect(std::vector<cluster::Step> steps, std::string why) {
  has_failed_ = true;
  context_.queues->PlaceAll(&steps);
  steps.insert(steps.begin(), CutWithoutLacking());
  auto on_done = [this, why = std::move(why)](const cluster::Outcome& outcome) {
    Fail(outcome.error ? "the standby cannot replace a copy: " + outcome.error->text : why);
  };
  context_.catalog->SubmitHere(cluster::Batch{std::move(steps)},
                               lifetime_.Guard(std::move(on_done)));
}

// ---- Room for both copies

void FlowFollower::FindPredecessors() {
  predecessors_.clear();
  for (const cluster::Shared<cluster::Queue>& copy : cluster::SetAsideIn(context_.state())) {
    const cluster::SetAside& old = *copy->set_aside;
    if (!old.HasSuccessor() || old.messages || old.origin != context_.site().origin) continue;
    cluster::Shared<cluster::Queue>& chosen = predecessors_[old.source];
    if (chosen == nullptr || chosen->set_aside->retry_at < old.retry_at) chosen = copy;
  }
}

bool FlowFollower::WaitsForRoom(GroupId source) const {
  const auto found = predecessors_.find(source);
  return found != predecessors_.end() &&
         found->second->set_aside->retry_at.value() > context_.Now().value();
}

// Returns whether the connection ends.
bool FlowFollower::StopsForLowDisk() {
  for (const auto& [source, old] : predecessors_) {
    const auto found = targets_.find(source);
    if (found == targets_.end() || found->second.is_skipped || found->second.loss) continue;
    const cluster::Queue* const copy = FindCopy(found->second);
    if (IsFilled(found->second.stored) || copy == nullptr || WhyFull(*copy).empty()) continue;
    StopForRoom(source);
    return true;
  }
  return false;
}

// Frees the space of the new copy, so that the other queues can follow. That ends the connection.
// So it also stops the copies that would end the next ones; otherwise there might never be a cut.
void FlowFollower::StopForRoom(GroupId source) {
  if (has_failed_) return;
  if (!predecessors_.contains(source)) return Fail("a copy that was set aside has made room");
  const queue::Time now(context_.Now().value());
  std::vector<cluster::Step> steps;
  const auto stop = [&](GroupId stopped, const cluster::Queue& copy) {
    const cluster::Queue& old = *predecessors_.at(stopped);
    cluster::SetAside set_aside = *old.set_aside;
    set_aside.retry_at =
        now + std::clamp(now - std::min(now, set_aside.since), kRoomRetryMin, kRoomRetryMax);
    steps.emplace_back(cluster::PutSetAside{old.group, set_aside});
    steps.emplace_back(cluster::DeleteQueue{copy.vhost, copy.name, copy.group});
    AddNewCopy(copy, &steps);
    lacking_.insert(stopped);
  };
  const cluster::Queue& first = *FindCopy(targets_.at(source));
  stop(source, first);
  const auto waits = [this](const auto& each) { return WaitsForRoom(each.first); };
  const bool is_crowded = std::ranges::count_if(predecessors_, waits) >= kRoomAttemptsMax;
  for (const auto& [other, target] : targets_) {
    const cluster::Queue* const copy = FindCopy(target);
    if (steps.size() >= kSetAsideStepsMax) break;
    if (other == source || copy == nullptr || !predecessors_.contains(other) || target.is_skipped ||
        target.loss || IsFilled(target.stored))
      continue;
    if (!WhyFull(*copy).empty() || (is_crowded && target.stored == standby::Position()))
      stop(other, *copy);
  }
  SubmitAndReconnect(std::move(steps),
                     absl::StrCat("there is no room for a new copy of ", NameOfQueue(first)));
}

}  // namespace warren::broker
