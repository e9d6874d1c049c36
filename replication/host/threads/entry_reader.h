// EntryReader: reads log entries on a separate thread.
#pragma once

#include <atomic>
#include <functional>
#include <thread>

#include "base/threads/mailbox.h"
#include "replication/host/shard/shard_item.h"
#include "replication/log/log_store.h"

namespace warren::replication {

// Reads entries for some shards, one read at a time, since a read may wait for the disk. Thread
// safety: Read() may be called on any thread.
class EntryReader {
 public:
  using DeliverFn = std::function<void(ShardNo, EntriesRead)>;

  // Borrows the log. `deliver` is called on the reader's thread.
  EntryReader(log::LogStore* log, DeliverFn deliver);
  ~EntryReader();

  void Read(ReadJob job) { jobs_.Post(std::move(job)); }
  void Stop();

  static EntriesRead Do(log::LogStore& log, ReadJob job);

 private:
  void Loop();

  log::LogStore* const log_;
  const DeliverFn deliver_;
  base::Mailbox<ReadJob> jobs_;  // Bounded: each group limits its concurrent reads.
  std::atomic<bool> stopping_ = false;
  std::thread thread_;
};

}  // namespace warren::replication
