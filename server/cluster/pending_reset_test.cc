#include "server/cluster/pending_reset.h"

#include <filesystem>
#include <fstream>
#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "replication/host/identity.h"
#include "replication/log/disk/posix_file_system.h"
#include "tests/support/status_matchers.h"

namespace warren::server {
namespace {

using ::testing::UnorderedElementsAre;
using ::warren::testing::IsOk;
using ::warren::testing::StatusIs;

constexpr replication::NodeId kOld{7};
constexpr replication::NodeId kNew{8};

class PendingResetTest : public ::testing::Test {
 protected:
  PendingResetTest()
      : folder_(std::filesystem::path(::testing::TempDir()) /
                ::testing::UnitTest::GetInstance()->current_test_info()->name()) {
    std::filesystem::remove_all(folder_);
    std::filesystem::create_directories(folder_ / "log");
    config_.node.data_dir = folder_.string();
    config_.node.name = "n";
  }
  ~PendingResetTest() override { std::filesystem::remove_all(folder_); }

  void Put(const std::string& name) const { std::ofstream(folder_ / name) << "something"; }
  void BeNode(replication::NodeId node) {
    log::PosixFileSystem files;
    ASSERT_THAT(replication::OpenIdentity(&files, config_.node.data_dir,
                                          {.cluster = "c", .name = "n", .node = node},
                                          [] { return uint64_t{0}; }),
                IsOk());
  }
  bool Has(const std::string& name) const { return std::filesystem::exists(folder_ / name); }
  auto Begin() {
    return CompleteReset(
        config_,
        {.clock = &clock_, .log = {}, .random = nullptr, .leave_timeout = absl::ZeroDuration()});
  }

  const std::filesystem::path folder_;
  Config config_;
  base::SystemClock clock_;
};

Formation Joined() {
  return {.cluster = "other",
          .node = kNew,
          .founds = false,
          .peers = {{.node = kOld, .name = "a", .address = "a:1"},
                    {.node = kNew, .name = "n", .address = "[::1]:2"}}};
}

TEST_F(PendingResetTest, LoadReturnsTheSavedState) {
  const PendingReset written{.becomes = Joined(),
                             .old_peers = {{.node = kNew, .name = "b", .address = "b:1"}},
                             .old_node = kOld};
  ASSERT_THAT(SavePendingReset(config_.node.data_dir, written), IsOk());
  const auto read = LoadPendingReset(config_.node.data_dir);
  ASSERT_THAT(read, IsOk());
  ASSERT_TRUE(read->has_value());
  EXPECT_EQ((*read)->becomes.cluster, "other");
  EXPECT_EQ((*read)->becomes.node, kNew);
  EXPECT_FALSE((*read)->becomes.founds);
  EXPECT_EQ((*read)->becomes.peers, written.becomes.peers);
  EXPECT_EQ((*read)->old_peers, written.old_peers);
  EXPECT_EQ((*read)->old_node, kOld);
}

TEST_F(PendingResetTest, DamagedFileStopsTheStart) {
  Put("fresh-start");
  EXPECT_THAT(Begin(), StatusIs(absl::StatusCode::kDataLoss));
}

TEST_F(PendingResetTest, NodeWithoutAResetRemainsUnchanged) {
  BeNode(kOld);
  const auto begun = Begin();
  ASSERT_THAT(begun, IsOk());
  EXPECT_FALSE(begun->has_value());
  EXPECT_TRUE(Has("identity"));
}

TEST_F(PendingResetTest, ResetDeletesOnlyTheOldNodesData) {
  BeNode(kOld);
  for (const char* const name : {"peers", "reserve", "own_definitions", "log/1", "own.pem"}) {
    Put(name);
  }
  ASSERT_THAT(SavePendingReset(config_.node.data_dir, {.becomes = Joined()}), IsOk());
  const auto begun = Begin();
  ASSERT_THAT(begun, IsOk());
  ASSERT_TRUE(begun->has_value());
  EXPECT_EQ((*begun)->node, kNew);
  std::vector<std::string> left;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(folder_)) {
    left.push_back(entry.path().filename());
  }
  EXPECT_THAT(left, UnorderedElementsAre("fresh-start", "log", "own.pem"));
}

// The process was stopped after the reset and before the new node served clients.
TEST_F(PendingResetTest, DataOfTheNewNodeIsKept) {
  BeNode(kNew);
  Put("log/1");
  ASSERT_THAT(SavePendingReset(config_.node.data_dir, {.becomes = Joined()}), IsOk());
  const auto begun = Begin();
  ASSERT_THAT(begun, IsOk());
  ASSERT_TRUE(begun->has_value());
  EXPECT_EQ((*begun)->peers, Joined().peers);
  EXPECT_TRUE(Has("log/1"));
}

// The other nodes may need this node's vote before they can remove it.
TEST_F(PendingResetTest, NodeThatCannotLeaveItsClusterContinues) {
  BeNode(kOld);
  ASSERT_THAT(
      SavePendingReset(config_.node.data_dir,
                       {.becomes = Joined(),
                        .old_peers = {{.node = kNew, .name = "b", .address = "127.0.0.1:1"}},
                        .old_node = kOld}),
      IsOk());
  const auto begun = Begin();
  ASSERT_THAT(begun, IsOk());
  EXPECT_FALSE(begun->has_value());
  EXPECT_TRUE(Has("identity"));
}

}  // namespace
}  // namespace warren::server
