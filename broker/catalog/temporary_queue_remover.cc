#include "broker/catalog/temporary_queue_remover.h"

#include <algorithm>
#include <utility>

#include "cluster/catalog/state.h"

namespace warren::broker {

std::vector<cluster::NodeId> TemporaryQueueRemover::FindLostNodes() {
  const base::MonotonicTime now = shard_.Now();
  std::vector<cluster::NodeId> lost;
  for (const auto& [node, member] : catalog_.catalog()->state().members()) {
    if (node == shard_.self() || shard_.Trusts(node)) {
      suspected_since_.erase(node);
    } else if (now - suspected_since_.try_emplace(node, now).first->second >=
               kDelay * shard_.timeout_factor()) {
      lost.push_back(node);
    }
  }
  return lost;
}

void TemporaryQueueRemover::Tick() {
  // Without a majority, this node may be the one that is cut off.
  if (!catalog_.leads() || catalog_.is_alone()) return suspected_since_.clear();
  std::vector<cluster::NodeId> lost = FindLostNodes();
  const bool was_searched = lost == searched_nodes_ && catalog_.applied() == searched_at_;
  if (lost.empty() || is_deleting_ || was_searched) return;
  cluster::Batch batch;
  for (const auto& [vhost, content] : catalog_.catalog()->state().vhosts()) {
    for (const auto& [name, queue] : content.queues) {
      const bool ends = base::IsPlanted<PlantedBug::kMirroredQueueEndsWithNode>(planted_bug_)
                            ? !queue->is_durable()
                            : queue->is_temporary();
      if (ends && std::ranges::count(lost, queue->members.front()) > 0 &&
          batch.steps.size() < kQueuesPerCommandMax) {
        batch.steps.emplace_back(cluster::DeleteQueue{
            .vhost = vhost, .name = name, .group = queue->group, .cause = cause_});
      }
    }
  }
  if (batch.steps.empty()) {
    searched_nodes_ = std::move(lost);
    searched_at_ = catalog_.applied();
    return;
  }
  is_deleting_ = true;
  catalog_.SubmitHere(std::move(batch), [this](const cluster::Outcome&) { is_deleting_ = false; });
}

}  // namespace warren::broker
