// LogEngine: the log without its own threads.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

#include "base/clock.h"
#include "base/logging/logger.h"
#include "replication/log/config.h"
#include "replication/log/disk/file_system.h"
#include "replication/log/log_point.h"
#include "replication/log/log_store.h"
#include "replication/log/wal/log_scan.h"
#include "replication/log/wal/planted_bug.h"

namespace rocksdb {
class Env;
}

namespace warren::log {

// The environment of the log. All pointers are borrowed and must outlive it.
struct LogPlatform {
  FileSystem* files = nullptr;
  rocksdb::Env* env = nullptr;  // Must use the same disk as `files`. Null: RocksDB's default.
  const base::Clock* clock = nullptr;
  LogListener* listener = nullptr;
  base::Logger logger;
  std::function<uint64_t()> random;  // Returns 64 unpredictable bits.
  bool compacts_by_itself = true;    // False: only Maintain() compacts the store.
  // Returns whether the group with this snapshot uses entry files: its entries live long and die in
  // order, so they move to files of their own. Called for the snapshot with which a group is
  // created or recovered, and for installed ones; must not call the log. Empty: none does.
  std::function<bool(const raft::Snapshot&)> uses_files;
  PlantedBug bug = PlantedBug::kNone;
  AtLogPoint at;
};

// The result of Open().
struct Recovery {
  std::vector<RecoveredGroup> groups;  // Ordered by GroupId.
  std::vector<Damage> damage;          // Everything that cannot be read, for display.
  // False if acknowledged data may be lost that cannot be identified. Then all groups are amnesiac.
  bool whole = true;
  std::string why_not_whole;
  uint64_t frames = 0;
  uint64_t segments = 0;
};

// Implements the log; the owner decides when it works. The owner calls WriteRound() and Seal() on
// one thread, and the functions for maintenance on the same or another thread.
class LogEngine final : public LogStore {
 public:
  // Recovers the log. The resulting state, such as amnesia and missing entries, is durable on
  // return.
  static absl::StatusOr<std::unique_ptr<LogEngine>> Open(const LogConfig& config,
                                                         LogPlatform platform, Recovery* recovery);
  ~LogEngine() override;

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
  DiskSpace GetDiskSpace() const override;
  void WantDiskSpace(bool wanted) override;
  LogProgress GetProgress();  // Any thread. Does not wait for the disk.
  // Adds a round even if there is nothing to write, so that GetProgress() shows whether the disk
  // works. Does nothing while the disk is short of space. Any thread.
  void Probe();

  // Writes and syncs the next round as one frame, and reports its writes as completed. Returns
  // false if nothing was done. Does nothing after a failure; see failure().
  bool WriteRound();
  // Writes the next round if one is waiting, otherwise an empty frame that repeats the last frame's
  // directory. Returns false if nothing was written.
  bool Seal();
  // Performs one step of the background work: retiring the oldest segment (capture, move, recycle),
  // preparing the next segment, writing the watermark, or checking the free disk space. Returns
  // false if there is nothing to do.
  bool Maintain();
  // Returns whether a round has left urgent work for Maintain(), and resets that flag.
  bool TakeMaintenanceRequest();
  // Removes dead entries from a part of the store. This may take seconds, so call it on a separate
  // thread. Maintain() calls it if LogPlatform::compacts_by_itself is false. Returns false if there
  // is nothing to gain.
  bool CompactStore();

  absl::Status failure();  // OK while the log works.

 private:
  class Impl;
  explicit LogEngine(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace warren::log
