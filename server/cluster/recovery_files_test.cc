#include "server/cluster/recovery_files.h"

#include <fstream>

#include "gtest/gtest.h"

#include "replication/log/disk/testing/temp_dir.h"

namespace warren::server {
namespace {

class RecoveryFilesTest : public ::testing::Test {
 protected:
  using Stored = cluster::RecoveryWatch::Stored;

  void SetUp() override {
    ASSERT_TRUE(SaveRecoveryFiles(directory_.path(), node_, {}, stored_).ok());
  }
  void Damage(const char* name) { std::ofstream(directory_.File(name), std::ios::app) << "x"; }

  log::TempDir directory_;
  const raft::NodeId node_{7};
  const Stored stored_{
      .own = cluster::RecoveryRecord{.cluster = "x", .lost = {{raft::NodeId(1), "a", "a:1"}}},
      .superseded_by = cluster::RecoveryRecord{.cluster = "x",
                                               .members = {{raft::NodeId(1), "a", "a:1"}},
                                               .lost = {{node_, "b", "b:1"}},
                                               .kept = {raft::NodeId(1)}}};
};

TEST_F(RecoveryFilesTest, OnlyTheSameNodeReadsThem) {
  EXPECT_EQ(LoadRecoveryFiles(directory_.path(), node_).value(), stored_);
  EXPECT_EQ(LoadRecoveryFiles(directory_.path(), raft::NodeId(8)).value(), Stored());
}

TEST_F(RecoveryFilesTest, DamageNeverLetsASupersededNodeServe) {
  Damage(kRecoveredFile);
  EXPECT_EQ(LoadRecoveryFiles(directory_.path(), node_).value(),
            Stored{.superseded_by = stored_.superseded_by});
  Damage(kSupersededFile);
  EXPECT_TRUE(absl::IsDataLoss(LoadRecoveryFiles(directory_.path(), node_).status()));
}

}  // namespace
}  // namespace warren::server
