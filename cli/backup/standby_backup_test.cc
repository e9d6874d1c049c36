#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <filesystem>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"

#include "base/coding.h"
#include "cli/backup/crypto.h"
#include "cli/backup/recorder.h"
#include "cli/backup/verify.h"
#include "cluster/catalog/codec/codec.h"
#include "standby/copied_queue.h"

namespace warren::backup {
namespace {

// The standby has one copy. It has a state, and holds a later snapshot of round 5.
class StandbyBackupTest : public ::testing::Test {
 protected:
  enum class Cuts : bool { kOfOlderNode, kExact };

  void TearDown() override { std::filesystem::remove_all(folder_); }

  static standby::Definitions DefinitionsOfCopy() {
    cluster::DeclareQueue declare;
    declare.vhost = "/";
    declare.name = "q";
    declare.members = {raft::NodeId(1)};
    declare.copy_of = {.source = kCopy, .origin = cluster::kOriginOfCopiedCopy};
    const cluster::Batch batch{{cluster::PutVhost{"/", {}, {}, {}, {}, {}}, declare}};
    return {.is_first = true, .steps = base::Bytes::Adopt(cluster::EncodeCommand(batch))};
  }

  static standby::Piece SnapshotOfCopy() {
    const raft::Index own(3);
    const raft::Index later(9);
    const std::string empty = standby::CopiedQueue().State();
    standby::CopyImage image{.applied = own, .machine = empty};
    image.copy = {.generation = kGeneration,
                  .position = {later, later},
                  .applied = raft::Index(1),
                  .held = {{.round = {kGeneration, 5}, .through = later, .state = empty}}};
    return {.queue = kCopy,
            .kind = standby::Piece::Kind::kSnapshot,
            .from = {},
            .to = {own, own},
            .state = std::string(standby::Encode(image).Flatten().view())};
  }

  void Send(Recorder& recorder, std::vector<standby::Item> items, uint64_t round) const {
    const standby::Message batch = standby::Batch{
        .now = now_, .items = std::move(items), .standby_cut = standby::Round{kGeneration, round}};
    EXPECT_EQ(recorder.OnFrame(standby::Compress(standby::Encode(batch).Flatten().view())).status(),
              absl::OkStatus());
  }

  // Returns the queues for which `backup --keep 1` fails.
  std::vector<std::string> BackUp(Cuts cuts, uint64_t round) {
    now_ = now_ + 1'000'000;
    RecorderOptions options{.retention = {.series = 1}};
    options.on_stored = [this](raft::LogTime cut) { reported_ = cut; };
    Recorder recorder(&archive_, options);
    EXPECT_TRUE(recorder.OnConnected("one", /*has_histories=*/true, cuts == Cuts::kExact).ok());
    Send(recorder,
         {DefinitionsOfCopy(), SnapshotOfCopy(), standby::RoundEnd(),
          standby::RoundEnd{.is_safe = true, .time = now_}},
         round);
    return recorder.IncompleteQueues();
  }

  Verdict Verified() const {
    return Verify(archive_, [](const std::string&) {}).value();
  }

  static constexpr raft::GroupId kCopy{100};
  static constexpr standby::Generation kGeneration{1};
  const std::string folder_ =
      absl::StrCat(::testing::TempDir(), "standby-", *base::Reader(RandomBytes(8)).Fixed64());
  Archive archive_{OpenDirectory(folder_), base::Secret("key")};
  raft::LogTime now_{1'000'000'000};
  raft::LogTime reported_;
};

TEST_F(StandbyBackupTest, AHeldSnapshotFromAnOlderNodeFailsTheBackupAndDoesNotCountForTheAge) {
  EXPECT_THAT(BackUp(Cuts::kOfOlderNode, 5), ::testing::IsEmpty());
  const raft::LogTime complete = now_;
  EXPECT_THAT(BackUp(Cuts::kOfOlderNode, 4), ::testing::ElementsAre("queue 'q' in vhost '/'"));
  EXPECT_EQ(reported_, complete);
  EXPECT_THAT(*archive_.ListSeries(), ::testing::ElementsAre(1, 2));
  EXPECT_EQ(Verified().last_cut, complete);
}

TEST_F(StandbyBackupTest, ASnapshotAfterAnExactCutIsNoGap) {
  EXPECT_THAT(BackUp(Cuts::kExact, 4), ::testing::IsEmpty());
  EXPECT_EQ(reported_, now_);
  EXPECT_EQ(Verified().last_cut, now_);
}

TEST_F(StandbyBackupTest, AFollowerWarnsWheneverItsIncompleteQueuesChange) {
  std::vector<std::string> warnings;
  RecorderOptions options{.follows = true};
  options.warn = [&warnings](const std::string& text) { warnings.push_back(text); };
  Recorder recorder(&archive_, options);
  ASSERT_TRUE(recorder.OnConnected("one", /*has_histories=*/true, /*has_exact_cuts=*/true).ok());
  const standby::RoundEnd complete{.is_safe = true, .time = now_};
  const standby::RoundEnd lacking{.is_safe = true, .time = now_, .incomplete = {kCopy}};
  Send(recorder, {DefinitionsOfCopy(), SnapshotOfCopy(), standby::RoundEnd(), complete}, 5);
  for (const standby::RoundEnd& cut : {lacking, lacking, complete}) Send(recorder, {cut}, 5);
  EXPECT_THAT(warnings,
              ::testing::ElementsAre("the backup continues without queue 'q' in vhost '/'",
                                     "the backup has all queues again"));
}

}  // namespace
}  // namespace warren::backup
