// Dispatcher: passes messages from peers and events of the log to the shards.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"

#include "base/logging/logger.h"
#include "replication/host/threads/liveness_monitor.h"
#include "replication/host/threads/shard_thread.h"
#include "replication/log/log_store.h"
#include "replication/transport/transport.h"

namespace warren::replication {

// The listener of the transport and of the log; runs on their threads and never blocks. All
// messages of one frame for the same shard, and all completions of one round of the log, become one
// item.
//
// Messages from peers are dropped if the shard's mailbox is full. The shard is then told that a
// stream broke, so that its sessions attach again; Raft repeats its messages anyway. Completions of
// the log are never dropped.
class Dispatcher final : public TransportListener, public log::LogListener {
 public:
  using FailedFn = std::function<void(const absl::Status&)>;

  // `failed` is called when the log cannot write any more. The node must then stop.
  Dispatcher(base::Logger logger, FailedFn failed)
      : logger_(std::move(logger)), failed_(std::move(failed)) {}

  // Sets the receivers. Before that, only the log may call this object, while it is being opened.
  void SetTargets(std::vector<std::unique_ptr<ShardThread>>* shards, LivenessMonitor* watch) {
    shards_ = shards;
    watch_ = watch;
  }
  void Post(ShardNo shard, ShardItem item) { (*shards_.load())[shard]->Post(std::move(item)); }
  template <typename Item>
  void PostToAll(const Item& item) {
    for (const auto& shard : *shards_.load()) shard->Post(item);
  }

  void OnMessages(NodeId from, StreamClass stream, std::span<const base::Bytes> messages) override;
  void OnStreamLost(NodeId from, StreamClass stream) override;
  void OnConnected(NodeId peer, StreamClass stream, Incarnation incarnation) override;
  void OnDisconnected(NodeId peer, StreamClass stream, const absl::Status& why) override;

  void OnCompleted(std::span<const log::Completion> completions) override;
  void OnRetirementNear(std::span<const raft::GroupId> groups) override;
  void OnFailed(const absl::Status& why) override;
  void OnSpace(bool short_of_space) override;

 private:
  ShardNo shards() const { return static_cast<ShardNo>(shards_.load()->size()); }
  ShardNo ShardFor(const Envelope& envelope) const;
  void ReportDrop(NodeId from, ShardNo shard);

  base::Logger logger_;
  FailedFn failed_;
  std::atomic<std::vector<std::unique_ptr<ShardThread>>*> shards_ = nullptr;
  std::atomic<LivenessMonitor*> watch_ = nullptr;

  absl::Mutex mutex_;
  // Shards that will be told that messages from the node were dropped.
  std::set<std::pair<ShardNo, NodeId>> reported_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace warren::replication
