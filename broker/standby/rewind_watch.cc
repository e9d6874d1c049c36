#include "broker/standby/rewind_watch.h"

#include <algorithm>
#include <cstddef>
#include <utility>

namespace warren::broker {

bool HasLostNothing(std::string_view last_history, standby::Position reader) {
  if (reader == standby::Position()) return true;
  const auto history = standby::History::Decode(last_history);
  return history && !reader.branch.IsNone() && history->BranchAt(reader.as_of) == reader.branch;
}

void RewindWatch::NoteNode(raft::NodeId node, NodeState state, raft::LogTime now) {
  Node& known = nodes_[node];
  if (std::exchange(known.state, state) != state) known.changed_at = now;
}

void RewindWatch::NoteAll(raft::LogTime now) { all_changed_at_ = now; }

void RewindWatch::ForgetEvents() {
  all_changed_at_ = {};
  for (auto& [id, node] : nodes_) node.changed_at = {};
}

bool RewindWatch::MayHaveRewoundSince(raft::LogTime time,
                                      std::span<const raft::NodeId> members) const {
  const auto is_since = [time](raft::LogTime at) { return at != raft::LogTime() && at >= time; };
  if (is_since(all_changed_at_)) return true;
  bool has_changed = false;
  size_t affected = 0;
  for (const auto& [id, node] : nodes_) {
    if (!members.empty() && std::ranges::count(members, id) == 0) continue;
    has_changed = has_changed || is_since(node.changed_at);
    if (is_since(node.changed_at) || !node.state.is_reachable) ++affected;
  }
  return has_changed && 2 * affected >= members.size();
}

}  // namespace warren::broker
