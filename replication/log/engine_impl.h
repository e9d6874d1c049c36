// LogEngine::Impl, for the files engine_*.cc.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"

#include "replication/log/disk_space_monitor.h"
#include "replication/log/files/entry_file_directory.h"
#include "replication/log/files/read_plan.h"
#include "replication/log/group_table.h"
#include "replication/log/live_segments.h"
#include "replication/log/log_engine.h"
#include "replication/log/recent_entries.h"
#include "replication/log/retirement.h"
#include "replication/log/round_queue.h"
#include "replication/log/segment_writer.h"
#include "replication/log/space_relief.h"
#include "replication/log/store/store.h"
#include "replication/log/wal/segment_supply.h"
#include "replication/log/wal/watermark_file.h"

namespace warren::log {

// Access:
//
//   mutex_         protects the groups, waiting rounds, positions of frames, recent entries and
//                  counters. Held only for work in memory, never during disk access.
//   writer         the thread of WriteRound() and Seal() owns writer_ and the round that it took.
//   maintenance    the thread of Maintain() owns retirement_, space_, watermark_, new_files_, and
//                  the changes of the store and of file_directory_.
//
// Do not wait for supply_ while holding mutex_.
class LogEngine::Impl {
 public:
  Impl(const LogConfig& config, LogPlatform platform);

  // engine_open.cc
  absl::Status Open(Recovery* recovery);

  // engine_submit.cc
  absl::Status Create(raft::GroupId group, const raft::Recovered& first, raft::WriteTicket ticket);
  absl::Status Destroy(raft::GroupId group, raft::WriteTicket ticket);
  absl::Status Submit(Write&& write);

  // engine_read.cc
  absl::StatusOr<std::vector<raft::Entry>> Read(raft::GroupId group, raft::Index first,
                                                raft::Index last, size_t bytes_max);
  absl::StatusOr<std::vector<raft::Entry>> ReadSparse(raft::GroupId group,
                                                      std::span<const raft::Index> indexes);
  absl::StatusOr<RecoveredGroup> Describe(raft::GroupId group);
  LogStats GetStats();
  DiskSpace GetDiskSpace() const;
  void WantDiskSpace(bool wanted) { wants_space_ = wanted; }
  absl::Status failure();

  // engine_rounds.cc
  bool WriteRound();
  bool Seal();
  LogProgress GetProgress();
  void Probe();

  // engine_maintenance.cc
  bool Maintain();
  bool TakeMaintenanceRequest() { return wants_maintenance_.exchange(false); }

 private:
  // engine_open.cc
  absl::Status OpenStore(Store::Contents* contents);
  absl::Status OpenSegments(const Store::Contents& contents, LogScan* scan);
  absl::Status ReadSegments(LogScanInput* input);
  absl::Status OpenWatermark(bool log_exists, LogScanInput* input);
  absl::Status AddLiveSegments(const LogScan& scan);
  absl::Status AddLiveSegment(SegmentNo number);
  absl::Status BeginNewSegment(const LogScan& scan);
  void ReleaseUseless();
  void DescribeRecovery(const LogScan& scan, Recovery* recovery);

  // engine_submit.cc. Require mutex_.
  absl::Status CheckAdmission(size_t bytes, const Write& write);
  void Carry(GroupState& group, Write write, Round& round);
  void CarryHardState(GroupState& group, const raft::HardState& hard_state, Round& round);
  void CarryInstall(GroupState& group, raft::SnapshotRef snapshot, Round& round);
  void CarryBodies(GroupState& group, std::vector<raft::Entry> bodies, Round& round);
  void CarryTruncate(GroupState& group, raft::Index first, Round& round);
  void CarryEntries(GroupState& group, std::vector<raft::Entry> entries, Round& round);
  void CarrySnapshot(GroupState& group, raft::SnapshotRef snapshot, Round& round);
  void Told(GroupState& group, const Round& round);
  // Call after a change of the group. `stored` is its NeededInStore() before that, and `live_bytes`
  // the new value of that member, if it is known.
  void CountFreed(GroupState& group, uint64_t stored, std::optional<uint64_t> live_bytes);
  absl::Status CheckSize(const Write& write) const;
  size_t RecordBytesMax() const { return config_.segment_bytes / 4; }
  // See RoundQueue::OnLargeWrite().
  bool IsLarge(size_t bytes) const { return bytes > config_.queued_bytes_max / 2; }
  RecentEntries& RecentOf(const GroupState& group) {
    return group.uses_files ? recent_with_files_ : recent_;
  }

  // engine_read.cc
  absl::Status PlanRead(raft::GroupId group, raft::Index first, raft::Index last, size_t bytes_max,
                        ReadPlan* plan);
  absl::Status CarryOut(const ReadPlan& plan, const ReadStretch& stretch, size_t bytes_max,
                        std::vector<raft::Entry>* out) const;
  absl::Status ReadSegment(const ReadPlan& plan, const ReadStretch& stretch,
                           std::vector<raft::Entry>* out) const;
  absl::Status ReadStore(const ReadPlan& plan, const ReadStretch& stretch, size_t bytes_max,
                         std::vector<raft::Entry>* out) const;
  absl::Status ReadEntryFile(const ReadPlan& plan, const ReadStretch& stretch, size_t bytes_max,
                             std::vector<raft::Entry>* out) const;
  bool LosesEntry(const ReadPlan& plan, raft::Index index, std::vector<raft::Entry>* alone);

  // engine_rounds.cc. For the writer's thread only.
  bool CompleteWhatMayBeLost();
  bool WriteFrame(std::unique_ptr<Round> round, LogStep step);
  bool MakeRoom(const FrameBuilder& frame);
  std::vector<Completion> Written(std::unique_ptr<Round> round, uint32_t block,
                                  absl::Duration sync_took);
  void Fail(const absl::Status& why);
  bool HasFailed();

  // engine_maintenance.cc
  bool PrepareNext();
  bool CompactStore();
  bool BeginFreeingSpace();
  bool IsReclaimDue(base::MonotonicTime now);
  uint64_t ReclaimBytesMin() const { return config_.segment_bytes / 4; }
  bool RetirementsNeedTheSpace() const;  // Requires mutex_.
  bool IsRetirementDue() const;          // Requires mutex_.
  bool BeginRetirement();
  bool CaptureSlice(Retirement& retirement);
  bool FinishRetirement();
  absl::Status MoveEntries();
  void SettleRetirement();
  void PutBackRetirement();
  bool HintRetirement();
  bool WriteWatermark();
  bool WatchSpace();
  void ReportDiskSpace();

  // engine_files.cc. Files that are not needed are removed when `frame` is durable.
  bool UsesFiles(const GroupState& group) const;
  absl::Status OpenEntryFiles();
  absl::StatusOr<base::IntervalSet> FindReplacements(const GroupState& group) const;
  absl::Status ReturnToEntryFiles(GroupState& group);
  void AddEntryFile(const EntryFile& file, FrameNo frame);    // Requires mutex_.
  void DropDeadEntryFiles(GroupState& group, FrameNo frame);  // Requires mutex_.
  absl::Status WriteEntryFiles(Retirement& retirement);
  bool RemoveDeadEntryFiles();

  void At(LogStep step, Moment moment) const {
    if (platform_.at) platform_.at(step, moment);
  }
  template <PlantedBug kBug>
  bool Has() const {
    return base::IsPlanted<kBug>(platform_.bug);
  }

  const LogConfig config_;
  const LogPlatform platform_;
  std::unique_ptr<Store> store_;
  EntryFileDirectory file_directory_;
  uint64_t log_id_ = 0;
  struct Opening {
    SegmentNo retired;               // Segments up to this one had retired before.
    std::vector<SegmentNo> useless;  // Segments without content.
  };
  std::optional<Opening> opening_ = Opening{};  // Until Open() has succeeded.

  // Locking spins briefly before it sleeps, so that the writer does not have to wait for submitting
  // threads.
  absl::Mutex mutex_;
  absl::Status failure_;
  GroupTable groups_;
  RoundQueue rounds_{config_.round_bytes_max};
  std::vector<uint32_t> offsets_;  // Offsets of one write; a member to reuse its memory.
  bool retirement_waits_ = false;  // A retirement waits until a frame is synced.
  std::atomic<bool> wants_maintenance_ = false;
  LiveSegments segments_;
  RecentEntries recent_;
  // These entries stay needed after they were read, and would displace the others.
  RecentEntries recent_with_files_;
  struct DeadFile {
    EntryFile file;
    FrameNo frame;  // Contains the snapshot or the deletion that has made the file unnecessary.
  };
  std::deque<DeadFile> dead_files_;
  LogStats stats_;
  std::atomic<bool> short_of_space_ = false;
  // The next round waits for a segment because the disk is full.
  std::atomic<bool> waits_for_segment_ = false;

  SegmentSupply supply_;
  SegmentWriter writer_;

  std::atomic<bool> wants_space_ = false;
  std::atomic<bool> leaves_segment_early_ = false;  // Tells the writer to start the next segment.
  SpaceRelief relief_{ReclaimBytesMin()};

  std::optional<Retirement> retirement_;
  std::vector<EntryFile> new_files_;  // Written for the oldest segment, which has not retired yet.
  struct NextRetirement {
    base::MonotonicTime not_before;  // After the store had no room.
    SegmentNo hinted;                // The last segment for which groups were notified.
  };
  NextRetirement next_retirement_;
  struct Watermark {
    std::unique_ptr<WatermarkFile> file;
    FrameNo value;
    base::MonotonicTime written_at;
  };
  Watermark watermark_;
  std::unique_ptr<DiskSpaceMonitor> space_;
};

}  // namespace warren::log
