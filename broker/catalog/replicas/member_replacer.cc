#include "broker/catalog/replicas/member_replacer.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_join.h"

namespace warren::broker {

using cluster::NodeId;

MemberReplacer::MemberReplacer(Platform platform)
    : platform_(std::move(platform)),
      mirrors_({.catalog = platform_.catalog,
                .shard = platform_.shard,
                .logger = platform_.logger,
                .on_change = [this](const cluster::Queue& queue,
                                    const std::vector<NodeId>& members) { Log(queue, members); }}) {
}

MemberReplacer::Situation MemberReplacer::Look() {
  Situation now{.catalog = platform_.catalog->applied(), .open = {}, .lost = {}};
  const base::MonotonicTime time = platform_.shard->Now();
  for (const auto& [node, member] : platform_.catalog->catalog()->state().members()) {
    if (platform_.shard->Trusts(node)) {
      gone_since_.erase(node);
      ++now.trusted;
      if (!member->drained && !platform_.shard->IsStalled(node)) now.open.push_back(node);
    } else if (time - gone_since_.try_emplace(node, time).first->second >= platform_.after) {
      now.lost.push_back(node);
    }
  }
  return now;
}

MemberReplacer::Places MemberReplacer::MakePlaces(const Situation& now) const {
  const cluster::State& state = platform_.catalog->catalog()->state();
  absl::flat_hash_map<NodeId, uint64_t> loads;
  for (const auto& [name, vhost] : state.vhosts()) {
    for (const auto& [queue_name, queue] : vhost.queues) {
      for (const NodeId member : queue->members) ++loads[member];
    }
  }
  Places places;
  for (const NodeId node : now.open) {
    places.push_back({.node = node, .zone = state.members().at(node)->zone, .load = loads[node]});
  }
  return places;
}

// Replaces one lost member at a time, because the new one must copy the queue from the remaining
// ones.
std::vector<NodeId> MemberReplacer::MembersOf(const cluster::Queue& queue, const Situation& now,
                                              Places* places) const {
  // A placement that was chosen just before the removal of a node, and executed after it, names a
  // node that does not exist. It would occupy the place of a replica permanently.
  const auto& nodes = platform_.catalog->catalog()->state().members();
  std::vector<NodeId> existing = queue.members;
  std::erase_if(existing, [&nodes](NodeId node) { return !nodes.contains(node); });
  if (!existing.empty() && existing.size() < queue.members.size()) return existing;
  for (const NodeId lost : now.lost) {
    if (std::find(queue.members.begin(), queue.members.end(), lost) == queue.members.end())
      continue;
    std::vector<NodeId> members = cluster::ReplaceMember(queue.members, lost, places);
    if (!members.empty()) return members;
  }
  return cluster::AddMembers(queue.members, queue.target_group_size, places);
}

void MemberReplacer::Log(const cluster::Queue& queue, const std::vector<NodeId>& members) const {
  const auto& nodes = platform_.catalog->catalog()->state().members();
  const auto names = [&nodes](const std::vector<NodeId>& of) {
    return absl::StrJoin(of, ", ", [&nodes](std::string* out, NodeId node) {
      const auto found = nodes.find(node);
      out->append(found == nodes.end() ? "?" : found->second->name);
    });
  };
  platform_.logger.Info("queue.members_changed", {{"vhost", queue.vhost},
                                                  {"queue", queue.name},
                                                  {"before", names(queue.members)},
                                                  {"now", names(members)}});
}

void MemberReplacer::Tick() {
  if (!platform_.catalog->leads()) {
    gone_since_.clear();
    settled_ = {};
    return;
  }
  Situation now = Look();
  if (is_changing_ || (now == settled_ && mirrors_.IsIdle())) return;
  Places places = MakePlaces(now);
  mirrors_.Tick(places, now.lost);
  cluster::Batch batch;
  for (const auto& [name, vhost] : platform_.catalog->catalog()->state().vhosts()) {
    for (const auto& [queue_name, queue] : vhost.queues) {
      if (!queue->traits().is_always_replicated) continue;
      if (batch.steps.size() == kChangedMax) break;
      std::vector<NodeId> members = MembersOf(*queue, now, &places);
      if (members == queue->members) continue;
      Log(*queue, members);
      batch.steps.emplace_back(cluster::PlaceQueue{.group = queue->group,
                                                   .members = std::move(members),
                                                   .expected_members = queue->members});
    }
  }
  if (batch.steps.empty()) {
    settled_ = std::move(now);
  } else {
    is_changing_ = true;
    platform_.catalog->SubmitHere(std::move(batch),
                                  [this](const cluster::Outcome&) { is_changing_ = false; });
  }
}

}  // namespace warren::broker
