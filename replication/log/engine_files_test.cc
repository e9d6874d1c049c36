#include <numeric>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "base/check.h"
#include "replication/log/testing/log_fixture.h"
#include "tests/support/status_matchers.h"

namespace warren::log {
namespace {

class LogEntryFilesTest : public ::testing::Test {
 protected:
  static constexpr uint64_t kStream = 7;
  static constexpr size_t kPayloadBytes = 2000;

  LogEntryFilesTest() {
    log_.config.memory_bytes = 0;
    WARREN_EXPECT_OK(log_.Open());
    WARREN_EXPECT_OK(log_.CreateStream(kStream));
  }

  // Appends entries, each in its own frame.
  void AppendUpTo(uint64_t last, size_t bytes = kPayloadBytes) {
    for (; last_ < last; log_.WriteAll()) {
      ++last_;
      WARREN_EXPECT_OK(log_.Append(kStream, MakeEntries(last_, last_, 1, bytes)));
    }
  }
  raft::SnapshotRef SnapshotFrom(uint64_t first) const {
    std::vector<uint64_t> live(last_ + 1 - first);
    std::iota(live.begin(), live.end(), first);
    return MakeSnapshot(last_, 1, live);
  }
  void KeepFrom(uint64_t first) { WARREN_EXPECT_OK(log_.Snapshot(kStream, SnapshotFrom(first))); }
  // Retires the segments with everything written so far.
  void Retire() {
    log_.uses_files = false;  // The group that fills the segments is none.
    log_.WriteAll();
    log_.FillSegments(log_.config.segments_kept + 2);
    log_.MaintainAll();
    log_.uses_files = true;
  }
  void FillFiles() {
    AppendUpTo(60);
    KeepFrom(2);
    Retire();
  }
  void Restore(const base::IntervalSet& indexes, size_t bytes = kPayloadBytes) {
    for (const base::IntervalSet::Run& run : indexes.Runs()) {
      for (uint64_t index = run.first; index <= run.last; ++index) {
        Write write = log_.MakeWrite(kStream);
        write.bodies = MakeEntries(index, index, 1, bytes);
        if (bytes == 0) write.bodies.front().payload = {};
        WARREN_EXPECT_OK(log_->Submit(std::move(write)));
        log_.WriteAll();
      }
    }
  }
  void Restart() {
    disk_.PowerOff();
    log_.Close();
    disk_.Crash();
    WARREN_CHECK(log_.Open().ok());
  }

  std::vector<std::string> Files() const {
    std::vector<std::string> files = disk_.Files();
    std::erase_if(files, [](const std::string& path) { return !path.ends_with(".v1"); });
    return files;
  }
  base::IntervalSet Missing() { return log_->Describe(raft::GroupId(kStream))->missing; }
  // Reads from `first` to the end. Returns the first error.
  absl::Status ReadFrom(uint64_t first, size_t bytes = kPayloadBytes) {
    while (first <= last_) {
      const auto read =
          log_->Read(raft::GroupId(kStream), raft::Index(first), raft::Index(last_), 9000);
      if (!read.ok()) return read.status();
      for (const raft::Entry& entry : *read) {
        EXPECT_EQ(entry, MakeEntries(first, first, 1, bytes).front());
        ++first;
      }
    }
    return absl::OkStatus();
  }

  SimulatedDisk disk_{SimulatedDiskOptions()};
  LogFixture log_{&disk_};
  uint64_t last_ = 1;
};

TEST_F(LogEntryFilesTest, EntriesAreWrittenOnceMoreAndNotToTheStore) {
  FillFiles();
  const LogStats stats = log_->GetStats();
  EXPECT_GT(Files().size(), 1u);
  EXPECT_EQ(stats.user_bytes_moved, 0u);
  EXPECT_GT(stats.entry_file_bytes_written, 59 * kPayloadBytes);
  EXPECT_LT(stats.entry_file_bytes_written, 59 * (kPayloadBytes + 60));
  WARREN_EXPECT_OK(ReadFrom(2));
  Restart();
  WARREN_EXPECT_OK(ReadFrom(2));
  EXPECT_EQ(log_->GetStats().entry_file_bytes_on_disk, stats.entry_file_bytes_written);
}

TEST_F(LogEntryFilesTest, FewBytesAndEntriesAboveTheSnapshotGoToTheStore) {
  AppendUpTo(3, 100);
  KeepFrom(2);
  AppendUpTo(30, 100);
  Retire();
  EXPECT_THAT(Files(), ::testing::IsEmpty());
  WARREN_EXPECT_OK(ReadFrom(2, 100));
}

TEST_F(LogEntryFilesTest, FileIsRemovedWhenTheSnapshotWithoutItsEntriesIsDurable) {
  FillFiles();
  const size_t before = Files().size();
  KeepFrom(40);
  while (log_->Maintain()) continue;
  EXPECT_EQ(Files().size(), before);
  log_.WriteAll();
  disk_.set_capacity(0);  // Nothing more is written.
  log_.MaintainAll();
  EXPECT_LT(Files().size(), before);
  disk_.set_capacity(uint64_t{1} << 30);
  Restart();
  EXPECT_TRUE(Missing().empty());
  WARREN_EXPECT_OK(ReadFrom(40));
}

TEST_F(LogEntryFilesTest, DeletedStreamLeavesNoFiles) {
  FillFiles();
  WARREN_EXPECT_OK(log_->Destroy(raft::GroupId(kStream), {}));
  log_.MaintainAll();
  EXPECT_THAT(Files(), ::testing::IsEmpty());
  EXPECT_EQ(log_->GetStats().entry_file_bytes_on_disk, 0u);
  Restart();  // The removal was not synced.
  log_.MaintainAll();
  EXPECT_THAT(Files(), ::testing::IsEmpty());
}

TEST_F(LogEntryFilesTest, MissingFileIsNoticedAtTheStart) {
  FillFiles();
  WARREN_EXPECT_OK(disk_.Remove(Files()[1]));
  WARREN_EXPECT_OK(log_.Open());
  EXPECT_GT(log_.Recovered(kStream)->missing.size(), 1u);
  EXPECT_TRUE(absl::IsDataLoss(ReadFrom(2)));
  Restore(Missing());
  Restart();
  EXPECT_TRUE(Missing().empty());
  WARREN_EXPECT_OK(ReadFrom(2));
}

TEST_F(LogEntryFilesTest, MissingFileCountsAgainWhenItIsBack) {
  FillFiles();
  const std::string file = Files()[1];
  WARREN_EXPECT_OK(disk_.Rename(file, file + ".away"));
  WARREN_EXPECT_OK(log_.Open());
  AppendUpTo(61);
  Retire();  // Stores the group's record.
  WARREN_EXPECT_OK(log_.Open());
  EXPECT_FALSE(Missing().empty());
  WARREN_EXPECT_OK(disk_.Rename(file + ".away", file));
  WARREN_EXPECT_OK(log_.Open());
  EXPECT_TRUE(Missing().empty());
  WARREN_EXPECT_OK(ReadFrom(2));
}

// The replacements are in a segment the first time, and in the store the second time.
TEST_F(LogEntryFilesTest, FileThatIsBackTakesThePlaceOfEmptyReplacements) {
  FillFiles();
  const std::string file = Files()[1];
  for (const bool retires : {false, true}) {
    WARREN_EXPECT_OK(disk_.Rename(file, file + ".away"));
    EXPECT_TRUE(absl::IsDataLoss(ReadFrom(2)));
    const base::IntervalSet lost = Missing();
    Restore(lost, /*bytes=*/0);
    WARREN_EXPECT_OK(disk_.Rename(file + ".away", file));
    if (retires) Retire();
    WARREN_EXPECT_OK(log_.Open());
    EXPECT_EQ(log_.Recovered(kStream)->returned, lost);
    Retire();
    WARREN_EXPECT_OK(log_.Open());
    WARREN_EXPECT_OK(ReadFrom(2));
  }
}

TEST_F(LogEntryFilesTest, OneReadFindsAllLossesOfATruncatedFile) {
  FillFiles();
  WARREN_EXPECT_OK(disk_.Cut(Files()[1], 3 * kPayloadBytes));
  EXPECT_THAT(ReadFrom(2), ::warren::testing::StatusIs(absl::StatusCode::kDataLoss,
                                                       ::testing::HasSubstr("damaged")));
  EXPECT_GT(Missing().size(), 1u);
  Restore(Missing());
  WARREN_EXPECT_OK(ReadFrom(2));
}

TEST_F(LogEntryFilesTest, RestoredEntryReplacesTheDamagedOne) {
  FillFiles();
  for (const uint64_t offset : {5000u, 9000u}) {  // The second repair does not repeat the first.
    WARREN_EXPECT_OK(disk_.Flip(Files()[0], offset, 1));
    EXPECT_TRUE(absl::IsDataLoss(ReadFrom(2)));
    EXPECT_EQ(Missing().size(), 1u);
    Restore(Missing());
    Retire();
    Restart();
    WARREN_EXPECT_OK(ReadFrom(2));
  }
}

TEST_F(LogEntryFilesTest, CompletelyReplacedFileIsRemoved) {
  FillFiles();
  const std::string damaged = Files()[1];
  WARREN_EXPECT_OK(disk_.Cut(damaged, 0));
  EXPECT_TRUE(absl::IsDataLoss(ReadFrom(2)));
  Restore(Missing());
  Retire();
  EXPECT_THAT(Files(), ::testing::Not(::testing::Contains(damaged)));
  WARREN_EXPECT_OK(ReadFrom(2));
}

TEST_F(LogEntryFilesTest, EntriesOfAnInstalledSnapshotMayArriveInAnyOrder) {
  last_ = 41;
  Write install = log_.MakeWrite(kStream);
  install.install = SnapshotFrom(2);
  WARREN_EXPECT_OK(log_->Submit(std::move(install)));
  for (const uint64_t first : {32u, 12u, 2u, 22u}) {
    base::IntervalSet some;
    some.InsertRange(first, first + 9);
    Restore(some);
  }
  Retire();
  EXPECT_EQ(log_->GetStats().user_bytes_moved, 0u);
  Restart();
  WARREN_EXPECT_OK(ReadFrom(2));
}

TEST_F(LogEntryFilesTest, RetirementContinuesAfterTheDiskWasFull) {
  AppendUpTo(60);
  KeepFrom(2);
  disk_.FailNext(DiskOperation::kWrite, absl::ResourceExhaustedError("full"), "/streams/");
  disk_.FailNext(DiskOperation::kWrite, absl::ResourceExhaustedError("full"), "move.tmp");
  for (int attempt = 0; attempt < 3; ++attempt) {
    Retire();
    log_.clock.Advance(absl::Seconds(2));
  }
  WARREN_EXPECT_OK(log_->failure());
  EXPECT_LT(log_->GetStats().entry_file_bytes_written, 59 * (kPayloadBytes + 60));
  EXPECT_GT(log_->GetStats().entry_file_bytes_written, 59 * kPayloadBytes);
  Restart();
  WARREN_EXPECT_OK(ReadFrom(2));
}

TEST_F(LogEntryFilesTest, NeighbouringFramesAreReadTogether) {
  AppendUpTo(11, 100);
  const uint64_t before = disk_.CountOf(DiskOperation::kRead);
  WARREN_EXPECT_OK(ReadFrom(2, 100));
  EXPECT_EQ(disk_.CountOf(DiskOperation::kRead) - before, 1u);
}

}  // namespace
}  // namespace warren::log
