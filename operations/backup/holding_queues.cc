#include "operations/backup/holding_queues.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <optional>
#include <thread>
#include <utility>

#include "base/status_macros.h"
#include "base/threads/thread_name.h"
#include "operations/messages/queue_requests.h"
#include "operations/messages/redrive.h"

namespace warren::operations {
namespace {

// Publishers wait during the last passes, so earlier ones make them short.
constexpr int kCatchUpPassesMax = 10;
constexpr uint64_t kCaughtUpMessagesMax = 10;
constexpr size_t kHandOversAtOnce = 8;  // Each has a thread, and a batch of messages in memory.

// Removals come last, or an auto-delete exchange could lose its last binding.
absl::Status ReplaceBindings(const Context& context, const cluster::Queue& holder,
                             std::vector<cluster::Step> steps, broker::Auditor* by) {
  for (cluster::Binding& binding : BindingsOfHolder(context, holder))
    steps.emplace_back(cluster::RemoveBinding{std::move(binding)});
  if (steps.empty()) return absl::OkStatus();
  return context.broker.Submit(cluster::Batch{std::move(steps)}, by);
}

absl::Status HandOverToTarget(const Context& context, const HoldingQueue& holder,
                              cluster::UnfinishedRestore scope, std::vector<cluster::Step> bindings,
                              broker::Auditor* by) {
  for (int pass = 0; pass < kCatchUpPassesMax; ++pass) {
    WARREN_ASSIGN_OR_RETURN(const api::RedriveProgress moved,
                            MoveMessages(context, holder.queue, holder.target_name));
    if (moved.returned() <= kCaughtUpMessagesMax) break;
  }
  scope.vhost = holder.target->vhost;
  scope.queue = holder.target_name;
  const std::string record = cluster::CatchUpParameterName(*holder.target);
  bindings.emplace(bindings.begin(),
                   cluster::PutGlobalParameter{
                       {.name = record, .value_json = cluster::ToParameterValue(scope)}});
  WARREN_RETURN_IF_ERROR(ReplaceBindings(context, *holder.queue, std::move(bindings), by));
  Context to_the_end = context;  // Publishers must not go on waiting because warrenctl has gone.
  to_the_end.is_cancelled = [] { return false; };
  // Messages may still be on their way to the holding queue. After its deletion they are refused.
  for (int pass = 0; pass < kCatchUpPassesMax; ++pass) {
    WARREN_ASSIGN_OR_RETURN(const api::RedriveProgress moved,
                            MoveMessages(to_the_end, holder.queue, holder.target_name));
    if (moved.skipped() > 0) break;
    if (moved.returned() > 0) continue;
    WARREN_ASSIGN_OR_RETURN(const bool is_gone, CloseHoldingQueue(context, holder, by));
    if (is_gone) break;
  }
  const absl::Status ended = context.broker.Submit(cluster::DeleteGlobalParameter{record}, by);
  return absl::IsNotFound(ended) ? absl::OkStatus() : ended;
}

}  // namespace

std::vector<cluster::Binding> BindingsOfHolder(const Context& context,
                                               const cluster::Queue& holder) {
  std::vector<cluster::Binding> bindings;
  context.LookAtState([&](const cluster::State& state) {
    const cluster::VhostContent* const vhost = state.FindVhost(holder.vhost);
    if (vhost == nullptr) return;
    for (const auto& binding :
         vhost->bindings.ToDestination(cluster::DestinationKind::kQueue, holder.name))
      bindings.push_back(*binding);
  });
  return bindings;
}

std::vector<HoldingQueue> FindHoldingQueues(const Context& context,
                                            const cluster::UnfinishedRestore& scope) {
  std::vector<HoldingQueue> found;
  context.LookAtState([&](const cluster::State& state) {
    for (const auto& [vhost, content] : state.vhosts()) {
      for (const auto& [name, queue] : content.queues) {
        const std::string shortened(cluster::NameForPermissions(name));
        const bool is_restored = queue->user.starts_with("restore ") && !queue->copy_of &&
                                 name == cluster::HoldingQueueName(shortened) &&
                                 content.queues.contains(shortened);
        const std::optional<std::string> held_for =
            is_restored ? shortened : cluster::HeldFor(*queue);
        if (!held_for || !scope.Includes(vhost, *held_for)) continue;
        const auto* const target = state.FindQueue(vhost, *held_for);
        found.push_back({queue, *held_for, target == nullptr ? nullptr : *target, is_restored});
      }
    }
  });
  return found;
}

// A queue that a client has declared meanwhile may have got the same messages by its own bindings.
std::vector<HoldingQueue> FindHoldersToHandOver(const Context& context,
                                                const cluster::UnfinishedRestore& scope,
                                                uint64_t after) {
  std::vector<HoldingQueue> holders = FindHoldingQueues(context, scope);
  std::erase_if(holders, [&](const HoldingQueue& holder) {
    return holder.is_restored || holder.target == nullptr || holder.target->copy_of ||
           !scope.HasAdded(*holder.target) || holder.queue->group.value() <= after;
  });
  std::ranges::sort(holders, {}, [](const HoldingQueue& holder) { return holder.queue->group; });
  return holders;
}

absl::Status HandOverToTargets(const Context& context, std::vector<HandOver> hand_overs,
                               const cluster::UnfinishedRestore& scope, broker::Auditor* by) {
  std::mutex mutex;  // Guards the next two variables, and the caller's is_cancelled().
  size_t next = 0;
  absl::Status first_failure;
  Context shared = context;
  shared.is_cancelled = [&] {
    const std::lock_guard lock(mutex);
    return context.is_cancelled();
  };
  const auto work = [&] {
    std::unique_lock lock(mutex);
    while (first_failure.ok() && next < hand_overs.size()) {
      HandOver& own = hand_overs[next++];
      lock.unlock();
      const absl::Status status =
          HandOverToTarget(shared, own.holder, scope, std::move(own.bindings), by);
      lock.lock();
      first_failure.Update(status);
    }
  };
  std::vector<std::thread> threads;
  while (threads.size() + 1 < std::min(hand_overs.size(), kHandOversAtOnce)) {
    threads.emplace_back([&work] {
      base::NameThisThread("restore");
      work();
    });
  }
  work();
  for (std::thread& thread : threads) thread.join();
  return first_failure;
}

absl::Status HandOverWithOwnBindings(const Context& context, const HoldingQueue& holder,
                                     const cluster::UnfinishedRestore& scope, broker::Auditor* by) {
  std::vector<cluster::Step> steps;
  for (cluster::Binding& binding : BindingsOfHolder(context, *holder.queue)) {
    binding.destination = holder.target_name;
    steps.emplace_back(cluster::AddBinding{std::move(binding)});
  }
  return HandOverToTarget(context, holder, scope, std::move(steps), by);
}

absl::StatusOr<bool> CloseHoldingQueue(const Context& context, const HoldingQueue& holder,
                                       broker::Auditor* by) {
  WARREN_RETURN_IF_ERROR(ReplaceBindings(context, *holder.queue, {}, by));
  // The condition of a deletion ignores leased messages. A delayed one may still be on its way.
  const auto stats = GetQueueStats(context.broker, *holder.queue);
  return stats.ok() && stats->counts.total() + stats->counts.delayed == 0 &&
         context.broker.DeleteQueue(holder.queue, {.if_empty = true, .if_no_messages = true}).ok();
}

}  // namespace warren::operations
