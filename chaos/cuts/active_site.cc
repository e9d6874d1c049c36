#include "chaos/cuts/active_site.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"

#include "replication/session/queue_entry.h"

namespace warren::cut_sim {

ActiveSite::ActiveSite(Run* run) : run_(*run) {
  for (uint64_t node = 1; node <= run_.setup.nodes; ++node)
    nodes_.emplace(NodeId(node), Node{.recent = standby::RecentEntries(run_.setup.recent_bytes)});
}

GroupId ActiveSite::Create(const queue::QueueConfig& config, size_t replicas) {
  const GroupId id(queues_.size() + 1);
  Queue& queue = queues_.emplace(id, Queue{.machine = queue::Machine(config)}).first->second;
  queue.digests.push_back(queue.machine.Digest());
  const std::string state = queue.machine.TakeSnapshot().Serialize();
  while (queue.replicas.size() < replicas) {
    Replica& replica = queue.replicas[NodeId(run_.rng.Between(1, nodes_.size()))];
    WARREN_CHECK(replica.machine->Restore(state).ok());
    replica.changed = ++changes_;
  }
  Elect(id);
  return id;
}

std::vector<GroupId> ActiveSite::Catalog() const {
  std::vector<GroupId> ids;
  for (const auto& [id, queue] : queues_) {
    if (!queue.is_deleted) ids.push_back(id);
  }
  return ids;
}

// ---- Replication --------------------------------------------------------------------------------

bool ActiveSite::TakesPart(const Queue& queue, NodeId node) const {
  return nodes_.at(node).is_up && !queue.replicas.at(node).is_cut_off;
}

bool ActiveSite::IsAvailable(GroupId id) const {
  const Queue& queue = queues_.at(id);
  const auto present = std::ranges::count_if(
      queue.replicas, [&](const auto& replica) { return TakesPart(queue, replica.first); });
  return queue.leader != NodeId() && 2 * static_cast<size_t>(present) > queue.replicas.size();
}

queue::Effects ActiveSite::Commit(GroupId id, const queue::Command& command,
                                  std::span<const base::BytesChain> contents) {
  Queue& queue = queues_.at(id);
  const Index index = queue.last() + 1;
  const replication::SealedPayload payload = contents.empty()
                                                 ? replication::PackCommand(command)
                                                 : replication::PackContents(command, contents);
  const raft::Term term = queue.replicas.at(queue.leader).term;
  queue.log.push_back({.id = {index, term}, .time = run_.Now(), .payload = payload.bytes});
  queue::Effects effects;
  queue.machine.Apply(queue::EntryIndex(index.value()), queue::Time(run_.Now().value()), command,
                      effects);
  queue.digests.push_back(queue.machine.Digest());
  run_.timeline.Mix(queue.digests.back());
  for (auto& [node, replica] : queue.replicas) {
    if (!TakesPart(queue, node)) continue;
    if (std::exchange(replica.term, term) != term) replica.changed = ++changes_;
    if (node != queue.leader)
      run_.Within(run_.setup.follower_lag,
                  [this, id, to = node, index] { CatchUp(id, to, index); });
  }
  CatchUp(id, queue.leader, index);
  return effects;
}

void ActiveSite::CatchUp(GroupId id, NodeId node, Index to) {
  Queue& queue = queues_.at(id);
  Replica& replica = queue.replicas.at(node);
  if (!TakesPart(queue, node)) return;
  const bool gets_snapshot = to > replica.applied + 20;
  for (; replica.applied < to; replica.applied = replica.applied + 1) {
    const raft::Entry& entry = queue.At(replica.applied + 1);
    replica.machine->Apply(entry);
    if (!gets_snapshot) nodes_.at(node).recent.Add(id, replica.applied, entry);
    if (replica.leads) replica.changed = ++changes_;
  }
}

// The winner has every committed entry, and a majority is in its term.
void ActiveSite::Elect(GroupId id) {
  Queue& queue = queues_.at(id);
  if (queue.leader != NodeId() || queue.is_deleted) return;
  std::vector<NodeId> voters;
  raft::Term term;
  for (const auto& [node, replica] : queue.replicas) {
    if (TakesPart(queue, node)) voters.push_back(node);
    term = std::max(term, replica.term + 1);
  }
  if (2 * voters.size() <= queue.replicas.size())
    return run_.Within(Milliseconds(50), [this, id] { Elect(id); });
  queue.leader = seed_runs::DrawOneOf(run_.rng, voters);
  CatchUp(id, queue.leader, queue.last());
  for (const NodeId node : voters) {
    Replica& replica = queue.replicas.at(node);
    replica.term = term;
    replica.leads = node == queue.leader;
    replica.changed = ++changes_;
  }
  run_.Count("elections");
}

// ---- Faults -------------------------------------------------------------------------------------

void ActiveSite::InjectFault() {
  if (run_.rng.OneIn(3)) return Crash(NodeId(run_.rng.Between(1, nodes_.size())));
  const GroupId id = seed_runs::DrawOneOf(run_.rng, Catalog());
  if (const NodeId leader = queues_.at(id).leader; leader != NodeId()) CutOff(id, leader);
}

void ActiveSite::Crash(NodeId node) {
  Node& state = nodes_.at(node);
  if (!state.is_up) return;
  run_.timeline.Trace([&] { return absl::StrCat("node ", node.value(), " crashes"); });
  run_.Count("crashes");
  state = {standby::RecentEntries(run_.setup.recent_bytes), false, state.start + 1};
  for (auto& [id, queue] : queues_) {
    if (!queue.replicas.contains(node)) continue;
    queue.replicas.at(node).leads = false;
    if (queue.leader == node) queue.leader = NodeId();
    run_.Within(Milliseconds(100), [this, group = id] { Elect(group); });
  }
  run_.Within(Milliseconds(300), [&state] { state.is_up = true; });
}

void ActiveSite::CutOff(GroupId id, NodeId node) {
  run_.timeline.Trace([&] { return absl::StrCat("queue ", id.value(), " loses its leader"); });
  Queue& queue = queues_.at(id);
  queue.replicas.at(node).is_cut_off = true;
  queue.leader = NodeId();
  run_.Within(Milliseconds(50), [this, id] { Elect(id); });
  run_.In(run_.UpTo(Seconds(1)), [this, id, node] { Rejoin(id, node); });
}

void ActiveSite::Rejoin(GroupId id, NodeId node) {
  Replica& replica = queues_.at(id).replicas.at(node);
  replica.is_cut_off = false;
  replica.leads = false;
  replica.changed = ++changes_;
}

// ---- For the Sender -----------------------------------------------------------------------------

std::optional<standby::NodeReport> ActiveSite::Report(NodeId node, Cursor* cursor) const {
  if (!nodes_.at(node).is_up) return std::nullopt;
  standby::NodeReport report{.node = node, .is_whole = cursor->start != nodes_.at(node).start};
  for (const auto& [id, queue] : queues_) {
    const auto found = queue.replicas.find(node);
    if (found == queue.replicas.end() || queue.is_deleted) continue;
    const Replica& replica = found->second;
    if (!report.is_whole && replica.changed <= cursor->change) continue;
    standby::ReplicaState state{.term = replica.term,
                                .leads = replica.leads,
                                .applied = replica.applied,
                                .applied_term = queue.TermAt(replica.applied)};
    for (const auto& [voter, other] : queue.replicas) state.voters.Insert(voter);
    report.replicas.emplace_back(id, std::move(state));
  }
  *cursor = {.start = nodes_.at(node).start, .change = changes_};
  return report;
}

// Sometimes another replica answers. A leader that has restarted would be as far behind.
std::optional<standby::Piece> ActiveSite::Read(const standby::ReadRequest& request) {
  Queue& queue = queues_.at(request.queue);
  NodeId node = request.node;
  if (run_.has_faults && run_.rng.OneIn(request.from.IsComplete() ? 10 : 2)) {
    const auto which = static_cast<ptrdiff_t>(run_.rng.Below(queue.replicas.size()));
    node = std::next(queue.replicas.begin(), which)->first;
  }
  if (!nodes_.at(node).is_up || queue.is_deleted) return std::nullopt;
  const size_t bytes_max = run_.setup.piece_bytes;
  if (auto piece = nodes_.at(node).recent.Read(request.queue, request.from, bytes_max))
    return piece;
  const Replica& replica = queue.replicas.at(node);
  const queue::Machine& machine = replica.machine->machine();
  standby::ReplicaImage image{request.queue, replica.applied, machine.LiveEntries(),
                              [&machine] { return machine.TakeSnapshot().Serialize(); },
                              queue.TermAt(replica.applied)};
  std::vector<raft::Entry> read;
  Index last = request.from.through;
  for (size_t bytes = 0; bytes < bytes_max; bytes += raft::AccountedBytes(read.back())) {
    const auto run = image.live.NextRun(last.value() + 1);
    if (!run) break;
    last = Index(run->first);
    read.push_back(queue.At(last));
  }
  return standby::CatchUpPiece(image, request.from, std::move(read), run_.setup.bug);
}

}  // namespace warren::cut_sim
