// TopologyPublisher: passes the latest topology to all shards.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"

#include "base/threads/signal.h"
#include "broker/topology/topology.h"

namespace warren::broker {

// Thread safety: any thread; only one publishes.
class TopologyPublisher {
 public:
  TopologyPublisher() : topology_(Topology::Empty()) {}

  // All threads see the new topology when this returns.
  void Publish(std::shared_ptr<const Topology> topology) {
    std::shared_ptr<const Topology> old;  // Destroyed after the lock has been released.
    {
      absl::MutexLock lock(&mutex_);
      old = std::exchange(topology_, std::move(topology));
    }
    version_.fetch_add(1, std::memory_order_release);
    published_.Emit();
  }
  base::Signal& published() const { return published_; }
  // Number of published topologies. Not Topology::version(), which begins again when the catalog is
  // restored.
  uint64_t version() const { return version_.load(std::memory_order_acquire); }
  std::shared_ptr<const Topology> Get() const {
    absl::MutexLock lock(&mutex_);
    return topology_;
  }

 private:
  std::atomic<uint64_t> version_ = 0;
  mutable base::Signal published_;
  mutable absl::Mutex mutex_;
  std::shared_ptr<const Topology> topology_ ABSL_GUARDED_BY(mutex_);
};

// The access of one shard. Checking for a newer topology costs one atomic load.
//
// Thread safety: its shard only.
class TopologyReader {
 public:
  explicit TopologyReader(const TopologyPublisher* publisher)
      : publisher_(publisher), version_(publisher->version()), current_(publisher->Get()) {}

  // Returns the latest topology. Valid until the next call; copy the pointer to keep it longer.
  const std::shared_ptr<const Topology>& Current() {
    if (const uint64_t version = publisher_->version(); version != version_) {
      version_ = version;  // If Get() returns a newer topology, it is fetched once more later.
      current_ = publisher_->Get();
    }
    return current_;
  }

 private:
  const TopologyPublisher* const publisher_;
  uint64_t version_;
  std::shared_ptr<const Topology> current_;
};

}  // namespace warren::broker
