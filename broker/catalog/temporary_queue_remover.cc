#include "broker/catalog/temporary_queue_remover.h"

#include <algorithm>
#include <utility>

#include "broker/catalog/migrating_queues.h"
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
  if (!IsInCharge()) return suspected_since_.clear();
  std::vector<cluster::NodeId> lost = FindLostNodes();
  const bool was_searched = lost == searched_nodes_ && catalog_.applied() == searched_at_;
  if (lost.empty() || is_deleting_ || was_searched) return;
  cluster::Batch batch;
  std::vector<cluster::Batch> redeclarations;
  for (const auto& [vhost, content] : catalog_.catalog()->state().vhosts()) {
    for (const auto& [name, queue] : content.queues) {
      const bool ends = base::IsPlanted<PlantedBug::kMirroredQueueEndsWithNode>(planted_bug_)
                            ? !queue->is_durable()
                            : queue->is_temporary();
      if (!ends || std::ranges::count(lost, queue->members.front()) == 0 ||
          batch.steps.size() >= kQueuesPerCommandMax)
        continue;
      batch.steps.emplace_back(cluster::DeleteQueue{
          .vhost = vhost, .name = name, .group = queue->group, .cause = cause_});
      if (auto again = RedeclarationOf(content, *queue, shard_.self(), shard_.incarnation()))
        redeclarations.push_back(*std::move(again));
    }
  }
  if (batch.steps.empty()) {
    searched_nodes_ = std::move(lost);
    searched_at_ = catalog_.applied();
    return;
  }
  is_deleting_ = true;
  catalog_.SubmitHere(std::move(batch),
                      [this, redeclarations = std::move(redeclarations)](const cluster::Outcome&) {
                        is_deleting_ = false;
                        for (const cluster::Batch& each : redeclarations)
                          Redeclare(each, &catalog_, &shard_);
                      });
}

}  // namespace warren::broker
