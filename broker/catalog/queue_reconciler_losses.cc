// QueueReconciler: names the queues that have lost their data or their majority with a node.
#include <algorithm>
#include <utility>
#include <vector>

#include "broker/catalog/queue_reconciler.h"

namespace warren::broker {

// Names the durable queues that existed only on a removed node, and the temporary queues of an
// unreachable one. The number of their messages was stored only there, so it is unknown.
void QueueReconciler::LogLostQueues(std::span<const cluster::Change> changes) const {
  const cluster::State& state = platform_.catalog->catalog()->state();
  for (const cluster::Change& removal : changes) {
    const auto* const temporary = std::get_if<cluster::QueueGone>(&removal);
    if (temporary != nullptr && temporary->cause != cluster::DeletionCause::kRequest) {
      const auto node = state.members().find(temporary->queue->members.front());
      logger_.Warning(
          "queue.temporary_deleted",
          {{"vhost", temporary->queue->vhost},
           {"queue", temporary->queue->name},
           {"unreachable_node", node == state.members().end() ? "" : node->second->name}});
    }
    const auto* const removed = std::get_if<cluster::MemberGone>(&removal);
    if (removed == nullptr) continue;
    for (const cluster::Change& change : changes) {
      const auto* const gone = std::get_if<cluster::QueueGone>(&change);
      if (gone == nullptr) continue;
      const cluster::Queue& queue = *gone->queue;
      const bool was_only_there = queue.members == std::vector{removed->member->node};
      if (!was_only_there || !queue.is_on_disk()) continue;
      const base::Logger log = logger_.With(
          {{"vhost", queue.vhost}, {"queue", queue.name}, {"was_on", removed->member->name}});
      if (const QueuePointer* const empty = state.FindQueue(queue.vhost, queue.name)) {
        log.Warning("queue.recreated",
                    {{"group", (*empty)->group.value()}, {"messages_lost", "unknown"}});
      } else {
        log.Warning("queue.deleted_with_node");
      }
    }
  }
}

// Only an operator can help such a queue. Each is logged once.
void QueueReconciler::LogStranded(replication::ShardNo shard, std::vector<GroupId> groups) {
  for (const GroupId group : groups) {
    const QueuePointer* const queue = queues_.FindRecord(group);
    if (queue == nullptr || std::ranges::binary_search(stranded_[shard], group)) continue;
    logger_.Warning("queue.majority_lost", {{"vhost", (*queue)->vhost},
                                            {"queue", (*queue)->name},
                                            {"see", "warrenctl recover_majority"}});
  }
  stranded_[shard] = std::move(groups);
}

}  // namespace warren::broker
