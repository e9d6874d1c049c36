#include "cli/backup/retention.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <filesystem>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"

#include "base/clock.h"
#include "base/coding.h"
#include "cli/backup/crypto.h"
#include "cli/backup/earlier_series.h"
#include "cli/backup/recorder.h"

namespace warren::backup {
namespace {

// The cluster has no queues.
class RetentionTest : public ::testing::Test {
 protected:
  void TearDown() override { std::filesystem::remove_all(folder_); }

  void Pass(absl::Duration time) {
    now_ = now_ + static_cast<uint64_t>(absl::ToInt64Microseconds(time));
  }

  void Send(Recorder& recorder, standby::Batch batch) const {
    batch.now = now_;
    const standby::Message message = std::move(batch);
    EXPECT_TRUE(
        recorder.OnFrame(standby::Compress(standby::Encode(message).Flatten().view())).ok());
  }

  // Returns the series that stay.
  std::vector<uint64_t> BackUp(Retention retention, const standby::History& catalog = {}) {
    Pass(absl::Seconds(1));
    Recorder recorder(&archive_, {.retention = retention});
    EXPECT_TRUE(recorder.OnConnected("one", /*has_histories=*/true).ok());
    Send(recorder, {.items = {standby::SourceState{.catalog = catalog},
                              standby::RoundEnd{.is_safe = true, .time = now_}}});
    return *archive_.ListSeries();
  }

  const std::string folder_ =
      absl::StrCat(::testing::TempDir(), "retention-", *base::Reader(RandomBytes(8)).Fixed64());
  Archive archive_{OpenDirectory(folder_), base::Secret("key")};
  raft::LogTime now_{static_cast<uint64_t>(absl::ToUnixMicros(base::SystemClock().WallNow()))};
};

TEST_F(RetentionTest, AClusterWhoseClockIsAheadDeletesNothing) {
  const Retention day{.age_us = uint64_t{86'400} * 1'000'000};
  for (int i = 0; i < 2; ++i) BackUp(day);
  Pass(absl::Hours(24) * 365);
  EXPECT_THAT(BackUp(day), ::testing::ElementsAre(1, 2, 3));
}

TEST_F(RetentionTest, ASeriesThatLacksAQueueOrAFileDoesNotCount) {
  const Retention two{.series = 2};
  BackUp(two);
  Recorder recorder(&archive_, {});
  ASSERT_TRUE(recorder.OnConnected("one", /*has_histories=*/true).ok());
  for (int i = 0; i < 2; ++i) {
    Pass(absl::Minutes(1));
    Send(recorder, {.items = {standby::RoundEnd{
                        .is_safe = true, .time = now_, .incomplete = {raft::GroupId(100)}}}});
  }
  EXPECT_THAT(BackUp(two), ::testing::ElementsAre(1, 2, 3));
  std::filesystem::remove(archive_.PathOf(3, 1));
  EXPECT_THAT(BackUp(two), ::testing::ElementsAre(1, 2, 3, 4));
  EXPECT_THAT(BackUp(two), ::testing::ElementsAre(4, 5));
}

TEST_F(RetentionTest, TheSeriesOfAFollowerStaysUntilItStopsOrIsSilentForADay) {
  const Retention one{.series = 1};
  const auto cut = [this](Recorder& recorder) {
    Pass(absl::Minutes(2));
    Send(recorder, {.items = {standby::RoundEnd{.is_safe = true, .time = now_}}});
  };
  Recorder follower(&archive_, {.follows = true});
  ASSERT_TRUE(follower.OnConnected("one", /*has_histories=*/true).ok());
  cut(follower);
  EXPECT_THAT(BackUp(one), ::testing::ElementsAre(1, 2));
  cut(follower);
  EXPECT_THAT(BackUp(one), ::testing::ElementsAre(1, 3));
  ASSERT_TRUE(follower.Flush().ok());
  ASSERT_TRUE(follower.Release().ok());
  EXPECT_THAT(BackUp(one), ::testing::ElementsAre(4));

  Recorder killed(&archive_, {.follows = true});
  ASSERT_TRUE(killed.OnConnected("one", /*has_histories=*/true).ok());
  cut(killed);  // It continues series 4, and marks it with its first file.
  cut(killed);
  EXPECT_THAT(BackUp(one), ::testing::ElementsAre(4, 5));
  Pass(absl::Hours(24));
  EXPECT_THAT(BackUp(one), ::testing::ElementsAre(6));
}

TEST_F(RetentionTest, ACatalogWithoutBranchesProvesOnlyItsLength) {
  const Retention one{.series = 1};
  BackUp(one, standby::History(raft::Index(10)));
  EXPECT_THAT(BackUp(one, standby::History(raft::Index(20))), ::testing::ElementsAre(2));
  EXPECT_THAT(BackUp(one, standby::History(raft::Index(15))), ::testing::ElementsAre(2, 3));
  standby::History elected(raft::Index(12));
  elected.Append({.id = {raft::Index(13), raft::Term(2)}, .time = now_, .payload = {}}, true);
  elected.SetLast(raft::Index(30));
  EXPECT_THAT(BackUp(one, elected), ::testing::ElementsAre(2, 3, 4));
  EXPECT_THAT(BackUp(one, elected), ::testing::ElementsAre(2, 3, 5));
}

TEST_F(RetentionTest, AnUnreadablePredecessorIsNotSkipped) {
  BackUp({});
  Manifest next = *archive_.ReadManifest(1);
  next.series = 2;
  const std::string manifest = archive_.PathOf(1, 0);
  std::filesystem::remove(manifest);
  EXPECT_TRUE(EarlierSeries::Before(next, archive_).ok());
  std::filesystem::create_symlink(manifest, manifest);  // A loop, so even root cannot read it.
  EXPECT_TRUE(absl::IsUnavailable(EarlierSeries::Before(next, archive_).status()));
}

TEST_F(RetentionTest, AnUnreadableOlderSeriesIsComparedByItsIndex) {
  const raft::GroupId queue(100);
  for (int i = 0; i < 2; ++i) BackUp({});
  Manifest first = *archive_.ReadManifest(1);
  first.positions[queue] = {};
  ASSERT_TRUE(archive_.WriteIndex(first).ok());
  Manifest next = *archive_.ReadManifest(2);
  next.series = 3;
  const std::string manifest = archive_.PathOf(1, 0);
  std::filesystem::remove(manifest);
  std::filesystem::create_symlink(manifest, manifest);
  EarlierSeries earlier = EarlierSeries::Before(next, archive_).value();
  earlier.Compare(standby::SourceState{.lost = {queue}});
  EXPECT_THAT(earlier.TakeLost(), ::testing::ElementsAre(1));
  ASSERT_TRUE(archive_.RemoveFromIndex(1).ok());
  EXPECT_TRUE(absl::IsUnavailable(EarlierSeries::Before(next, archive_).status()));
}

TEST_F(RetentionTest, AStandbyThatDoesNotFollowAddsNoRestorableTime) {
  Recorder recorder(&archive_, {.follows = true});
  ASSERT_TRUE(recorder.OnConnected("one", /*has_histories=*/true).ok());
  const raft::LogTime cut = now_;
  for (int i = 0; i < 2; ++i) {
    Send(recorder, {.items = {standby::RoundEnd{.is_safe = true, .time = cut}},
                    .standby_cut = standby::Round()});
    Pass(absl::Hours(1));
  }
  EXPECT_EQ(archive_.ReadManifest(1)->last, cut);
}

}  // namespace
}  // namespace warren::backup
