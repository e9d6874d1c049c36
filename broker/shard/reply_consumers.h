// ReplyConsumers: the clients of a node that wait for direct replies.
#pragma once

#include "absl/base/thread_annotations.h"
#include "absl/container/btree_set.h"
#include "absl/synchronization/mutex.h"

#include "broker/ports/reply_router.h"

namespace warren::broker {

// Any shard can check immediately whether the client that sent a request still waits for the
// answer. Thread safety: any thread.
class ReplyConsumers {
 public:
  void Add(const ReplyAddress& address) {
    absl::MutexLock lock(&mutex_);
    awaited_.insert(address);
  }
  void Remove(const ReplyAddress& address) {
    absl::MutexLock lock(&mutex_);
    awaited_.erase(address);
  }
  bool Has(const ReplyAddress& address) const {
    absl::ReaderMutexLock lock(&mutex_);
    return awaited_.contains(address);
  }

 private:
  mutable absl::Mutex mutex_;
  absl::btree_set<ReplyAddress> awaited_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace warren::broker
