// ShardThread: a shard with its thread and mailbox.
#pragma once

#include <atomic>
#include <thread>

#include "base/threads/loop_waiter.h"
#include "base/threads/mailbox.h"
#include "replication/host/shard/shard.h"

namespace warren::replication {

// Thread safety: Post(), TryPost() and progress() may be called on any thread.
class ShardThread {
 public:
  // `waiter` must outlive the thread. If it is null, only posted items and timers wake the thread.
  ShardThread(const HostConfig& config, ShardPlatform platform, base::LoopWaiter* waiter);
  ~ShardThread();

  // Returns whether the calling thread is a shard of any node.
  static bool IsCurrent();

  void Start();
  // Processes the items that were posted before, and ends the thread. Later items are discarded.
  void Stop();

  // Returns false if the mailbox is full.
  bool TryPost(ShardItem item) { return mailbox_.TryPost(std::move(item)); }
  void Post(ShardItem item) { mailbox_.Post(std::move(item)); }

  // Increases with each pass, so that a blocked shard can be detected.
  uint64_t progress() const { return progress_.load(std::memory_order_relaxed); }

 private:
  void Loop();

  base::LoopWaiter* const waiter_;
  ShardPorts* const ports_;
  base::Mailbox<ShardItem> mailbox_;
  Shard shard_;
  std::atomic<uint64_t> progress_ = 0;
  std::atomic<bool> stopping_ = false;
  std::thread thread_;
};

}  // namespace warren::replication
