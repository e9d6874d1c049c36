// ThreadedLog: the log with its threads.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "absl/status/statusor.h"

#include "replication/log/disk/data_lock.h"
#include "replication/log/log_engine.h"

namespace warren::log {

// A LogEngine with two threads. One writes rounds, and seals the log when it has been idle for a
// while; the other does the maintenance. While a round is being written to disk, the next one is
// filled. So rounds grow with the load, and no write is delayed in order to collect more.
//
// Open() returns FAILED_PRECONDITION if another process has the directory open. Thread safety: any
// thread. Stop() and the destructor write all submitted data and wait for it.
class ThreadedLog final : public LogStore {
 public:
  static absl::StatusOr<std::unique_ptr<ThreadedLog>> Open(const LogConfig& config,
                                                           LogPlatform platform,
                                                           Recovery* recovery);
  ~ThreadedLog() override;

  absl::Status Create(raft::GroupId group, const raft::Recovered& first,
                      raft::WriteTicket ticket) override;
  absl::Status Destroy(raft::GroupId group, raft::WriteTicket ticket) override;
  absl::Status Submit(Write&& write) override;
  absl::StatusOr<std::vector<raft::Entry>> Read(raft::GroupId group, raft::Index first,
                                                raft::Index last, size_t bytes_max) override;
  absl::StatusOr<std::vector<raft::Entry>> ReadSparse(
      raft::GroupId group, std::span<const raft::Index> indexes) override;
  absl::StatusOr<RecoveredGroup> Describe(raft::GroupId group) override;
  LogStats GetStats() override;
  DiskSpace GetDiskSpace() const override { return engine_->GetDiskSpace(); }
  void WantDiskSpace(bool wanted) override;
  LogProgress GetProgress() { return engine_->GetProgress(); }
  void StartRound();  // For writes with `may_wait`.
  void Probe();       // See LogEngine::Probe().

  // Writes everything that was submitted, seals the log, and ends the threads. Nothing may be
  // submitted afterwards.
  void Stop();

 private:
  class Threads;
  ThreadedLog(std::optional<DataLock> lock, std::unique_ptr<LogEngine> engine,
              const LogConfig& config);

  // Released last: another process must not open the log while it is being written.
  std::optional<DataLock> lock_;
  std::unique_ptr<LogEngine> engine_;
  std::unique_ptr<Threads> threads_;
};

}  // namespace warren::log
