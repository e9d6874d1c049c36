#include "standby/head_table.h"

#include <algorithm>

namespace warren::standby {

std::vector<GroupId> HeadTable::Update(std::span<const NodeReport> reports) {
  raft::NodeSet answered;
  for (const NodeReport& report : reports) answered.Insert(report.node);
  const bool has_other_nodes = std::exchange(answered_, answered) != answered;
  const bool changes_all = has_other_nodes || std::ranges::any_of(reports, &NodeReport::is_whole);
  std::vector<GroupId> changed = changes_all ? AllQueues() : std::vector<GroupId>();
  for (const NodeReport& report : reports) {
    if (report.is_whole) {
      for (const GroupId queue : AllQueues()) Erase(queue, report.node);
    }
    for (const auto& [queue, state] : report.replicas) {
      changed.push_back(queue);
      if (state) {
        queues_[queue][report.node] = *state;
      } else {
        Erase(queue, report.node);
      }
    }
  }
  return changed;
}

std::optional<Head> HeadTable::Find(GroupId queue) const {
  const auto found = queues_.find(queue);
  if (found == queues_.end()) return std::nullopt;
  std::optional<Head> head;
  for (const auto& [node, state] : found->second) {
    if (!state.leads || !answered_.Contains(node) || !HasMajority(state, found->second)) continue;
    if (!head || state.applied > head->index)
      head = {node, state.applied, state.applied_term, state.applied_branch};
  }
  return head;
}

bool HeadTable::HasMajority(const ReplicaState& leader, const Replicas& replicas) const {
  const auto agreeing = std::ranges::count_if(leader.voters, [&](raft::NodeId voter) {
    const auto found = replicas.find(voter);
    return found != replicas.end() && answered_.Contains(voter) &&
           found->second.term <= leader.term;
  });
  return 2 * static_cast<size_t>(agreeing) > leader.voters.size() ||
         base::IsPlanted<PlantedBug::kStaleLeaderTrusted>(bug_);
}

void HeadTable::Erase(GroupId queue, raft::NodeId node) {
  const auto found = queues_.find(queue);
  if (found == queues_.end()) return;
  found->second.erase(node);
  if (found->second.empty()) queues_.erase(found);
}

std::vector<GroupId> HeadTable::AllQueues() const {
  std::vector<GroupId> all;
  all.reserve(queues_.size());
  for (const auto& [queue, replicas] : queues_) all.push_back(queue);
  return all;
}

}  // namespace warren::standby
