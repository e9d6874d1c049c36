// LogFixture: a log on the real disk, in a temporary directory.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/rng.h"
#include "replication/log/disk/posix_file_system.h"
#include "replication/log/disk/testing/simulated_disk.h"
#include "replication/log/disk/testing/temp_dir.h"
#include "replication/log/log_engine.h"
#include "rocksdb/env.h"

namespace warren::log {

raft::Entry MakeEntry(uint64_t index, uint64_t term, std::string_view payload);
std::vector<raft::Entry> MakeEntries(uint64_t first, uint64_t last, uint64_t term,
                                     size_t payload_bytes = 32);
// Returns a snapshot up to `index` that requires the entries in `live`.
raft::SnapshotRef MakeSnapshot(uint64_t index, uint64_t term,
                               const std::vector<uint64_t>& live = {});

// Records all events.
class RecordingListener final : public LogListener {
 public:
  void OnCompleted(std::span<const Completion> some) override {
    completions.insert(completions.end(), some.begin(), some.end());
  }
  void OnRetirementNear(std::span<const raft::GroupId> groups) override {
    near.assign(groups.begin(), groups.end());
  }
  void OnFailed(const absl::Status& why) override { failure = why; }
  void OnSpace(bool short_of_space) override { space.push_back(short_of_space); }

  std::vector<Completion> completions;
  std::vector<raft::GroupId> near;
  absl::Status failure;
  std::vector<bool> space;
};

// A LogEngine with small segments and without threads: it works only when the test calls it. Uses
// the real disk, or a simulated one.
class LogFixture {
 public:
  LogFixture();
  explicit LogFixture(SimulatedDisk* disk);

  LogConfig config;
  PlantedBug bug = PlantedBug::kNone;
  bool uses_files = false;  // Groups that are created or recovered with a snapshot use files.
  RecordingListener listener;
  base::ManualClock clock;
  Recovery recovery;

  // Opens the log, or closes and reopens it.
  absl::Status Open();
  void Close() { engine_.reset(); }
  LogEngine& operator*() { return *engine_; }
  LogEngine* operator->() { return engine_.get(); }

  // Returns a write for `group` with a ticket that contains its number.
  Write MakeWrite(uint64_t group);
  absl::Status Create(uint64_t group);
  absl::Status CreateStream(uint64_t group);  // Its first entry will have index 2.
  absl::Status Append(uint64_t group, std::vector<raft::Entry> entries);
  absl::Status Snapshot(uint64_t group, raft::SnapshotRef snapshot);
  void WriteAll();     // Writes everything that was submitted.
  void MaintainAll();  // Runs until there is nothing to do.
  // Adds entries of a separate group until `count` segments are full.
  void FillSegments(size_t count);
  // Returns "7@2:payload" (index, term, payload), or the status.
  std::string ReadOne(uint64_t group, uint64_t index);
  const RecoveredGroup* Recovered(uint64_t group) const;

  static constexpr uint64_t kFiller = 999;

 private:
  TempDir directory_;
  PosixFileSystem machine_;
  FileSystem* files_ = &machine_;
  std::unique_ptr<rocksdb::Env> env_;
  base::Rng rng_{1};
  std::unique_ptr<LogEngine> engine_;
  uint64_t tickets_ = 0;
  uint64_t filler_last_ = 0;
};

}  // namespace warren::log
