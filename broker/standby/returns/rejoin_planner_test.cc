#include "broker/standby/returns/rejoin_planner.h"

#include <optional>
#include <string>

#include "gtest/gtest.h"

namespace warren::broker {
namespace {

using raft::Index;

// At the take-over, the entries up to 50 here had the same messages as those up to 20 there.
std::string RejoinSaves(standby::LogVerdict here, standby::LogVerdict there) {
  RejoinPlan::Queue queue;
  JudgeRejoin({standby::History(Index(50)), here}, {standby::History(Index(20)), there},
              standby::PlantedBug::kNone, &queue);
  return "after " + std::to_string(queue.after.value()) + (queue.doubt.empty() ? "" : ", in doubt");
}

TEST(JudgeRejoinTest, SavesTheEntriesAfterTheLastOneThatBothLogsStillHave) {
  EXPECT_EQ(RejoinSaves({Index(50)}, {Index(20)}), "after 50");
  EXPECT_EQ(RejoinSaves({Index(7)}, {Index(20)}), "after 7");
}

TEST(JudgeRejoinTest, ADeletionAtTheOtherSiteIsNoLoss) {
  EXPECT_EQ(RejoinSaves({Index(50)}, {.is_gone = true}), "after 50");
  EXPECT_EQ(RejoinSaves({Index(50)}, {Index()}), "after 0");
}

TEST(JudgeRejoinTest, SavesAllAndSaysSoWithoutProof) {
  EXPECT_EQ(RejoinSaves({}, {Index(20)}), "after 0, in doubt");
  EXPECT_EQ(RejoinSaves({Index(50)}, {}), "after 0, in doubt");
  EXPECT_EQ(RejoinSaves({Index(50)}, {Index(19)}), "after 0, in doubt");
}

}  // namespace
}  // namespace warren::broker
