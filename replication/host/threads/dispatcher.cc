#include "replication/host/threads/dispatcher.h"

#include <utility>

#include "absl/container/inlined_vector.h"

#include "replication/host/removed_groups.h"
#include "replication/liveness/heartbeat.h"

namespace warren::replication {
namespace {

// The data of one call, divided by shard.
template <typename T>
using ByShard = absl::InlinedVector<std::vector<T>, 8>;

}  // namespace

ShardNo Dispatcher::ShardFor(const Envelope& envelope) const {
  return IsForShard(envelope.kind) ? static_cast<ShardNo>(envelope.shard % shards())
                                   : ShardOf(envelope.group, shards());
}

// ---- From peers

void Dispatcher::OnMessages(NodeId from, StreamClass stream,
                            std::span<const base::Bytes> messages) {
  ByShard<Envelope> envelopes(shards());
  for (const base::Bytes& message : messages) {
    absl::StatusOr<Envelope> envelope = Open(message);
    if (!envelope.ok()) {
      logger_.Warning("peer.message_refused", {{"peer", watch_.load()->NameOf(from)},
                                               {"stream", Name(stream)},
                                               {"why", envelope.status().ToString()}});
      continue;
    }
    if (envelope->kind == EnvelopeKind::kBeat) {
      watch_.load()->OnBeat(from, envelope->body);
      continue;
    }
    const ShardNo shard = ShardFor(*envelope);
    envelopes[shard].push_back(*std::move(envelope));
  }
  for (size_t shard = 0; shard < envelopes.size(); ++shard) {
    if (envelopes[shard].empty()) continue;
    const size_t count = envelopes[shard].size();
    if (!(*shards_.load())[shard]->TryPost(
            FromPeer{.from = from, .messages = std::move(envelopes[shard])})) {
      logger_.Warning("shard.overloaded", {{"shard", shard}, {"messages_dropped", count}});
      ReportDrop(from, static_cast<ShardNo>(shard));
    }
  }
}

void Dispatcher::ReportDrop(NodeId from, ShardNo shard) {
  {
    const absl::MutexLock lock(&mutex_);
    if (!reported_.emplace(shard, from).second) return;  // The shard has not read the report yet.
  }
  Post(shard, ShardTask([this, from, shard](Shard&) {
         {
           const absl::MutexLock lock(&mutex_);
           reported_.erase({shard, from});
         }
         Post(shard, NodeChanged{.node = from, .news = NodeNews::kBroken, .incarnation = {}});
       }));
}

void Dispatcher::OnStreamLost(NodeId from, StreamClass stream) {
  watch_.load()->OnStreamLost(from, stream);
}

void Dispatcher::OnConnected(NodeId peer, StreamClass stream, Incarnation incarnation) {
  static_cast<void>(incarnation);
  watch_.load()->OnConnected(peer, stream);
}

void Dispatcher::OnDisconnected(NodeId peer, StreamClass stream, const absl::Status& why) {
  watch_.load()->OnDisconnected(peer, stream, why);
}

// ---- From the log

void Dispatcher::OnCompleted(std::span<const log::Completion> completions) {
  if (completions.empty()) return;  // While the log opens, it writes for itself.
  ByShard<GroupId> groups(shards());
  for (const log::Completion& completion : completions) {
    if (completion.group == kNodeGroup) continue;
    groups[ShardOf(completion.group, shards())].push_back(completion.group);
  }
  for (size_t shard = 0; shard < groups.size(); ++shard) {
    if (groups[shard].empty()) continue;
    (*shards_.load())[shard]->Post(WritesCompleted{.groups = std::move(groups[shard])});
  }
}

void Dispatcher::OnRetirementNear(std::span<const raft::GroupId> near) {
  if (shards_.load() == nullptr) return;
  ByShard<GroupId> groups(shards());
  for (const GroupId group : near) {
    if (group != kNodeGroup) groups[ShardOf(group, shards())].push_back(group);
  }
  for (size_t shard = 0; shard < groups.size(); ++shard) {
    if (groups[shard].empty()) continue;
    (*shards_.load())[shard]->Post(RetirementNear{.groups = std::move(groups[shard])});
  }
}

void Dispatcher::OnFailed(const absl::Status& why) {
  logger_.Error("log.failed", {{"why", why.ToString()}});
  failed_(why);
}

void Dispatcher::OnSpace(bool short_of_space) {
  if (short_of_space) {
    logger_.Warning("disk.short_of_space", {});
  } else {
    logger_.Info("disk.has_space", {});
  }
  if (shards_.load() != nullptr) PostToAll(SpaceChanged{.short_of_space = short_of_space});
}

}  // namespace warren::replication
