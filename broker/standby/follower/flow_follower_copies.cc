// FlowFollower: opens the copies, and decides which of them take part in the connection.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/str_cat.h"

#include "base/rng.h"
#include "broker/ports/availability.h"
#include "broker/standby/follower/flow_follower.h"

namespace warren::broker {
namespace {

// A skipped copy is then asked again.
constexpr absl::Duration kOpenTimeout = absl::Minutes(10);
constexpr char kNodesAreDown[] = "most of its nodes are down";

bool HasWorkingMajority(const cluster::Queue& copy, const replication::Shard& shard) {
  const auto working = std::ranges::count_if(copy.members, [&shard](cluster::NodeId node) {
    return (node == shard.self() || shard.Trusts(node)) && !shard.IsStalled(node);
  });
  return 2 * static_cast<size_t>(working) > copy.members.size();
}

}  // namespace

void FlowFollower::OpenCopies() {
  FindTargets();
  FindPredecessors();
  WatchHosts(/*asks_again=*/false);
  last_opened_at_ = context_.shard->Now();
  unopened_ = targets_.size() + 1;
  for (auto& [source, target] : targets_) {
    if (WaitsForRoom(source)) {
      Skip(source, "there is no room beside a copy that was set aside");
    } else if (HasReachableMajority(*FindCopy(target), *context_.shard)) {
      Open(source, target);
    } else {
      Skip(source, kNodesAreDown);
    }
  }
  CountOpened();
}

void FlowFollower::Open(GroupId source, Target& target) {
  target.is_busy = true;
  target.called_at = context_.shard->Now();
  standby::CopyCall call{.generation = generation_};
  // The previous follower may not have released its last cut.
  const std::optional<cluster::SiteCut>& cut = context_.site().cut;
  if (cut && std::ranges::count(cut->incomplete, source) == 0)
    call.release = context_.RecordedRound();
  call.keeps_removals = target.keeps_removals = KeepsRemovals(source, *FindCopy(target));
  context_.Call(*FindCopy(target), call, kOpenTimeout,
                lifetime_.Guard([this, source](const auto& answer) { OnOpened(source, answer); }));
}

void FlowFollower::OnOpened(GroupId source, const absl::StatusOr<standby::CopyAnswer>& answer) {
  const auto found = targets_.find(source);
  if (has_failed_ || found == targets_.end() || found->second.group.IsNone()) return;
  Target& target = found->second;
  const base::MonotonicTime now = context_.shard->Now();
  target.is_busy = false;
  if (target.is_skipped) {
    if (!answer.ok()) return;
    delay_limit_.GrowIfOver(now - target.called_at, context_.shard->timeout_factor());
    return Fail("a copy is available again");
  }
  if (!answer.ok()) return Skip(source, answer.status().ToString());
  longest_opening_ = std::max(longest_opening_, now - std::exchange(last_opened_at_, now));
  const cluster::Queue* const copy = FindCopy(target);
  if (copy == nullptr) return Fail("a copy was lost with its node");
  target.stored = answer->position;
  if (target.stored.as_of == raft::Index() && !target.stored.IsComplete()) {
    NoteLoss(source, cluster::SetAside::Cause::kDiffers);  // See standby::Copy::Release().
    return Skip(source, "it differs from its queue");
  }
  if (const std::string why = WhyFull(*copy); !why.empty()) {
    target.is_full = true;
    problem_ = why + ", so its copies take no new messages. Consume them, or enlarge the disk";
    if (active_.protocol() < replication::kProtocolUpgradingMachines) return Skip(source, why);
    full_.push_back({source, answer->entries});
  }
  target.has_pieces = true;
  opened_[source] = answer->position;
  NoteKept(source, *answer);
  CountOpened();
}

// Requires: the flow has not begun.
void FlowFollower::Skip(GroupId source, const std::string& why) {
  Target& target = targets_.at(source);
  target.is_skipped = true;
  lacking_.insert(source);
  context_.logger.Warning("standby.copy_skipped", {{"group", target.group.value()}, {"why", why}});
  CountOpened();
}

void FlowFollower::CountOpened() {
  if (--unopened_ > 0 || StopsForLowDisk()) return;
  if (lacking_.empty()) delay_limit_.OnAllOpened(longest_opening_);
  receiver_.emplace(generation_, std::move(opened_), context_.sender.planted_bug);
  standby::Start start{.skipped = {lacking_.begin(), lacking_.end()}, .full = std::move(full_)};
  for (const auto& [queue, position] : receiver_->OnConnected()) {
    start.positions.push_back({queue, position});
  }
  probe_ = Probe{.batches = 0, .at = context_.shard->Now()};
  active_.send(std::move(start));
}

// Idle copies count too: a failover could not use one whose nodes are down.
void FlowFollower::Watch(GroupId source, Target& target) {
  const cluster::Queue* const copy = FindCopy(target);
  if (copy == nullptr) return Fail("a copy was lost with its node");
  const replication::Shard& shard = *context_.shard;
  const bool is_reachable = HasReachableMajority(*copy, shard);
  if (target.is_full && WhyFull(*copy).empty()) {
    Fail("a full copy has room again, or its node is down");
  } else if (target.is_skipped) {
    const bool is_stopped = target.is_full || target.loss || WaitsForRoom(source);
    if (is_reachable && !target.is_busy && !is_stopped) Open(source, target);
    if (!is_reachable && HasLostItsNode(*copy))
      NoteLoss(source, cluster::SetAside::Cause::kNodeLost);
  } else if (!receiver_) {
    // Many copies take long too, but answer one after the other.
    if (target.is_busy && (!is_reachable || delay_limit_.IsOver(shard.Now() - last_opened_at_,
                                                                shard.timeout_factor())))
      Skip(source, is_reachable ? "it has not answered yet" : kNodesAreDown);
  } else if (!is_reachable) {
    Fail(*copy, absl::UnavailableError(kNodesAreDown));
  } else if (target.is_busy && !HasWorkingMajority(*copy, shard) &&
             delay_limit_.GrowIfOver(shard.Now() - target.called_at, shard.timeout_factor())) {
    Fail(*copy, absl::UnavailableError("the disks of its nodes hang"));
  } else {
    if (target.keeps_removals && !KeepsRemovals(source, *copy)) target.needs_release = true;
    Store(source, target);
  }
}

// A replicated copy gets a new member instead. Without a flow, a new copy would stay empty, while a
// promotion can still use the old one if its node returns.
bool FlowFollower::HasLostItsNode(const cluster::Queue& copy) const {
  return copy.members.size() == 1 && has_recorded() && context_.HasHistories() &&
         context_.lost_nodes.IsLong(copy.members.front(), context_.shard->Now());
}

// A node may lose its log and return between two ticks. An idle copy must not stay empty then.
void FlowFollower::WatchHosts(bool asks_again) {
  absl::flat_hash_map<cluster::NodeId, cluster::Incarnation> starts;
  context_.shard->ForEachNode([&starts](cluster::NodeId node, replication::NodeNews,
                                        cluster::Incarnation start) { starts[node] = start; });
  for (auto& [source, target] : targets_) {
    const cluster::Queue* const copy = FindCopy(target);
    if (copy == nullptr) continue;
    uint64_t hosts = 0;
    for (const cluster::NodeId node : copy->members)
      hosts += base::Rng(node.value(), starts[node].value()).Next();
    if (std::exchange(target.hosts, hosts) != hosts && asks_again) target.needs_release = true;
  }
}

cluster::DeclareQueue FlowFollower::NewCopyOf(const cluster::Queue& queue, GroupId source) const {
  cluster::DeclareQueue command = cluster::DeclarationOf(queue);
  command.copy_of = cluster::CopyOf{.source = source, .origin = context_.site().origin};
  return command;
}

// In the batch that removes `old`, so that a promotion always finds the queue and its bindings.
void FlowFollower::AddNewCopy(const cluster::Queue& old, std::vector<cluster::Step>* steps) const {
  steps->emplace_back(NewCopyOf(old, old.copy_of->source));
  const cluster::BindingIndex& bindings = context_.state().FindVhost(old.vhost)->bindings;
  for (const auto& binding : bindings.ToDestination(cluster::DestinationKind::kQueue, old.name))
    steps->emplace_back(cluster::AddBinding{*binding});
}

// The alarm of a node that is down stays in the catalog, but the node stores nothing.
std::string FlowFollower::WhyFull(const cluster::Queue& copy) const {
  for (const cluster::NodeId node : copy.members) {
    const auto member = context_.state().members().find(node);
    if (member != context_.state().members().end() && member->second->low_on_disk &&
        (node == context_.shard->self() || context_.shard->Trusts(node)))
      return absl::StrCat("node ", member->second->name, " of the standby is low on disk");
  }
  return "";
}

// A stream keeps its messages anyway, so its pieces must not spend the budget.
bool FlowFollower::KeepsRemovals(GroupId source, const cluster::Queue& copy) const {
  return !copy.traits().keeps_delivered && context_.LacksOtherQueue(source) &&
         !removals_.IsSpent(context_.shard->Now()) && WhyFull(copy).empty();
}

// Requires: the definitions are equal to those of the active site.
std::vector<cluster::Step> FlowFollower::ReplaceConsumedCopies() {
  constexpr size_t kReplacementStepsMax = 1000;
  std::vector<cluster::Step> steps;
  while (!consumed_.empty() && steps.size() < kReplacementStepsMax) {
    const GroupId source = consumed_.extract(consumed_.begin()).value();
    const auto found = targets_.find(source);
    const bool is_full = found != targets_.end() && found->second.is_full;
    const cluster::Queue* const copy = is_full ? FindCopy(found->second) : nullptr;
    if (copy == nullptr) continue;
    context_.logger.Info("standby.copy_emptied", {{"vhost", copy->vhost}, {"queue", copy->name}});
    steps.emplace_back(cluster::DeleteQueue{copy->vhost, copy->name, copy->group});
    AddNewCopy(*copy, &steps);
  }
  return steps;
}

// The copy replaces an empty queue. It appears together with the cut that names it as incomplete.
void FlowFollower::BeginIncludedCopies(std::vector<cluster::Step>* steps) {
  if (!context_.site().cut) return;
  for (size_t i = 0, end = steps->size(); i < end; ++i) {
    const auto* const deletion = std::get_if<cluster::DeleteQueue>(&(*steps)[i]);
    if (deletion == nullptr || (*context_.state().FindQueue(deletion->group))->copy_of) continue;
    const auto* const wanted = wanted_.state().FindQueue(deletion->vhost, deletion->name);
    if (wanted == nullptr || !(*wanted)->copy_of) continue;
    included_.insert((*wanted)->copy_of->source);
    steps->emplace_back(NewCopyOf(**wanted, (*wanted)->copy_of->source));
  }
}

}  // namespace warren::broker
