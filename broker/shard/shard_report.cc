// Adds the groups, queues and counters of a shard to the reports of its node.
#include <algorithm>
#include <memory>
#include <utility>

#include "broker/catalog/queue_types.h"
#include "broker/shard/shard_broker.h"
#include "replication/protocol/versions.h"

namespace warren::broker {

namespace {

// Returns zero if there is no time. Requires: the group leads.
absl::Duration AgeOf(const replication::Group& group, std::optional<queue::Time> time) {
  if (!time) return absl::ZeroDuration();
  const uint64_t now = group.Clock().value();
  const uint64_t then = time->value();
  return absl::Microseconds(static_cast<int64_t>(now - std::min(now, then)));
}

uint64_t VotersOf(const replication::Group& group) {
  if (group.core() == nullptr) return 0;
  const raft::NodeSet stalled = group.stalled();
  const auto works = [&stalled](replication::NodeId node) { return !stalled.Contains(node); };
  const raft::NodeSet& voters = group.core()->membership().voters;
  return static_cast<uint64_t>(std::count_if(voters.begin(), voters.end(), works));
}

// Under load, no follower has stored all entries. One that was sent them lacks at most its window.
std::vector<cluster::NodeId> SynchronisedFollowers(const replication::Group& group,
                                                   const replication::Shard& shard) {
  const raft::Status status = group.core()->GetStatus();
  const raft::NodeSet stalled = group.stalled();
  std::vector<cluster::NodeId> nodes;
  for (const auto& [node, progress] : status.peers) {
    const bool keeps_up = progress.state == raft::ProgressState::kReplicate && !progress.amnesiac &&
                          progress.next > status.hard_state.commit;
    const bool works = shard.Trusts(node) && !stalled.Contains(node);
    if (node != status.id && status.membership.IsVoter(node) && keeps_up && works)
      nodes.push_back(node);
  }
  return nodes;
}

LogPositions PositionsOf(const replication::Group& group) {
  const raft::Core* const core = group.core();
  if (core == nullptr) return {};
  return {.term = core->term().value(),
          .written = core->durable().value(),
          .committed = core->commit().value(),
          .snapshot = core->snapshot().value(),
          .commit_time = group.leads() ? group.commit_time() : absl::ZeroDuration()};
}

// Returns whether the node is a voter of a group whose leader cannot be asked about it.
bool LacksLeaderFor(const replication::Group& group, const replication::Shard& shard,
                    replication::NodeId without) {
  if (!group.IsRunning() || group.leads()) return false;
  const raft::Membership& members = group.core()->membership();
  if (!members.IsVoter(without) || members.voters.size() == 1) return false;
  const replication::NodeId leader = group.leader();
  if (leader.IsNone() || leader == shard.self()) return true;
  // The node that wants to stop asks only the nodes that it reaches directly.
  return without == shard.self() ? !shard.Hears(leader) : !shard.Trusts(leader);
}

}  // namespace

void ShardBroker::AddTo(Totals* totals) const {
  totals->connections += clients_.size();
  totals->handles += handles_->handles();
  totals->groups += shard_->groups();
  totals->elections += shard_->elections();
  totals->timeout_factor = shard_->timeout_factor();
}

// A channel that closes before its slice is missing in this sum, because it moves its counts to
// counters_. The next sum contains it again. Until then, the counters must not decrease.
void ShardBroker::SumCounters(ProtocolCounters* sum, Slice* slice) {
  if (slice->is_first()) *sum = all_counters_;
  clients_.AddTo(sum, slice);
  if (!slice->is_last()) return;
  for (const auto& [protocol, counters] : *sum) {
    Counters& reported = reported_[protocol];
    for (const CounterName& each : kCounterNames) {
      reported.*each.counter = std::max(reported.*each.counter, counters.*each.counter);
    }
  }
  *sum = reported_;
}

void ShardBroker::AddTo(QueueSums* sums, uint64_t nodes, Slice* slice) const {
  slice->Step(queues_, [&](const QueuePointer& queue) -> size_t {
    const replication::Group* const found = shard_->Find(queue->group);
    const QueueMachineType* const type = found == nullptr ? nullptr : FindTypeOf(*found);
    if (type == nullptr) return 0;
    const replication::Group& group = *found;
    sums->logs += PositionsOf(group);
    if (!group.leads()) return 0;
    sums->short_of_members += MissingMembers(*queue, VotersOf(group), nodes) > 0 ? 1 : 0;
    const queue::Counts counts = type->counts(*group.machine());
    sums->consumers += counts.consumers;
    sums->messages += counts.total();
    sums->message_bytes += counts.total_bytes();
    sums->ready += counts.ready;
    sums->ready_bytes += counts.ready_bytes;
    sums->unacknowledged += counts.leased;
    sums->unacknowledged_bytes += counts.leased_bytes;
    sums->delayed += counts.delayed + counts.retrying;
    sums->dead_letters += counts.dead_letters;
    if (const std::optional<StreamStatus> stream = type->stream_status(*group.machine())) {
      sums->stream_messages += counts.ready;
      sums->stream_segments += stream->segments;
      sums->stream_lost_messages += stream->lost;
      sums->stream_forgotten_offsets += stream->forgotten_offsets;
      sums->stream_forgotten_publishers += stream->forgotten_publishers;
    }
    sums->oldest_age = std::max(sums->oldest_age, AgeOf(group, counts.oldest_ready));
    return 0;
  });
}

void ShardBroker::AddTo(Latencies* latencies) const {
  *latencies += services_.latencies();
  latencies->replicate.Merge(shard_->append_times());
}

// Adds the groups without a leader. Broker::ListCritical() judges those that this node leads.
void ShardBroker::AddTo(std::vector<CriticalGroup>* rows, replication::NodeId without) const {
  shard_->ForEachGroup([&](const replication::Group& group) {
    if (!LacksLeaderFor(group, *shard_, without)) return;
    std::shared_ptr<const cluster::Queue> queue = FindQueue(group.group());
    if (group.group() != kCatalogGroup) {
      if (queue == nullptr) return;  // The queue was deleted.
      // A replica that was removed from its group hears from no leader until it is deleted.
      if (std::ranges::count(queue->members, shard_->self()) == 0) return;
    }
    rows->push_back(
        {.group = group.group(), .queue = std::move(queue), .why = CriticalGroup::Why::kNoLeader});
  });
}

bool ShardBroker::Exists(const cluster::Queue& queue) const {
  const VhostView* const vhost = topology_->Current()->FindVhost(queue.vhost);
  const QueuePointer* const now = vhost == nullptr ? nullptr : vhost->FindQueue(queue.name);
  return now != nullptr && (*now)->group == queue.group;
}

void ShardBroker::AddTo(std::vector<QueueTrafficRow>* rows, Slice* slice) const {
  handles_->AddTo(rows, slice, [this](const cluster::Queue& queue) { return Exists(queue); });
}

void ShardBroker::AddTo(std::vector<QueueRow>* rows, Slice* slice) const {
  slice->Step(queues_, [this, rows](const QueuePointer& queue) -> size_t {
    QueueRow& row = rows->emplace_back();
    row.queue = queue;
    const replication::Group* group = shard_->Find(queue->group);
    const QueueMachineType* const type = group == nullptr ? nullptr : FindTypeOf(*group);
    if (type == nullptr) return 1;
    row.counts = type->counts(*group->machine());
    row.stream = type->stream_status(*group->machine());
    row.voters = VotersOf(*group);
    const raft::NodeSet stalled = group->stalled();
    row.stalled.assign(stalled.begin(), stalled.end());
    row.serves = group->leads();
    if (row.serves) row.memory_bytes = type->memory_bytes(*group->machine());
    if (queue->durability() == cluster::Durability::kInMemory) {
      row.memory_bytes += row.counts.total_bytes() + row.counts.delayed_bytes;
    }
    if (row.serves) {
      row.oldest_age = AgeOf(*group, row.counts.oldest_ready);
      row.oldest_unacknowledged_age = AgeOf(*group, row.counts.oldest_leased);
      row.idle_for = AgeOf(*group, queue::Time(group->last_applied().time.value()));
      if (const queue::Balance* const balance = type->balance(*group->machine())) {
        row.balance = *balance;
      } else if (!row.stream && !queue->copy_of && !IsReplaying(*group) &&
                 shard_->protocol() >= replication::kProtocolBalances) {
        // Its next entry upgrades the queue.
        row.balance.emplace().in[queue::Arrival::kInitial] =
            row.counts.total() + row.counts.delayed;
      }
    }
    if (row.serves && queue->is_replicated() && !queue->traits().is_always_replicated)
      row.synchronised = SynchronisedFollowers(*group, *shard_);
    row.log = PositionsOf(*group);
    return 1;
  });
}

void ShardBroker::AddTo(std::vector<ExchangeTrafficRow>* rows, Slice* slice) const {
  const std::shared_ptr<const Topology>& topology = topology_->Current();
  router_->counters().AddTo(rows, slice, [&topology](const cluster::Exchange& exchange) {
    const VhostView* const vhost = topology->FindVhost(exchange.vhost);
    return vhost != nullptr && vhost->FindExchange(exchange.name) != nullptr;
  });
}

}  // namespace warren::broker
