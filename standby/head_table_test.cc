#include "standby/head_table.h"

#include "gtest/gtest.h"

namespace warren::standby {
namespace {

constexpr GroupId kGroup(1);

NodeReport Unchanged(uint64_t node) { return {.node = raft::NodeId(node)}; }

NodeReport InTerm(uint64_t node, uint64_t term, std::optional<uint64_t> leads_at = std::nullopt) {
  const ReplicaState state{.term = raft::Term(term),
                           .leads = leads_at.has_value(),
                           .applied = Index(leads_at.value_or(0)),
                           .voters = {raft::NodeId(1), raft::NodeId(2), raft::NodeId(3)}};
  return {.node = raft::NodeId(node), .replicas = {{kGroup, state}}};
}

class HeadTableTest : public ::testing::Test {
 protected:
  HeadTableTest() { Poll({InTerm(1, 1, 7), InTerm(2, 1), InTerm(3, 1)}); }
  size_t Poll(const std::vector<NodeReport>& reports) { return table_.Update(reports).size(); }

  HeadTable table_;
};

TEST_F(HeadTableTest, IdleQueueKeepsItsHeadWithoutWork) {
  EXPECT_EQ(Poll({Unchanged(1), Unchanged(2), Unchanged(3)}), 0u);
  EXPECT_EQ(table_.Find(kGroup)->index, Index(7));
}

TEST_F(HeadTableTest, LeaderNeedsAMajorityInTheSamePoll) {
  EXPECT_GT(Poll({Unchanged(1)}), 0u);
  EXPECT_FALSE(table_.Find(kGroup));
  Poll({Unchanged(1), Unchanged(3)});
  EXPECT_TRUE(table_.Find(kGroup));
}

TEST_F(HeadTableTest, ReplacedLeaderDoesNotCount) {
  Poll({Unchanged(1), InTerm(2, 2)});
  EXPECT_FALSE(table_.Find(kGroup));
  Poll({Unchanged(1), Unchanged(2), InTerm(3, 2, 9)});
  EXPECT_EQ(table_.Find(kGroup)->leader, raft::NodeId(3));
}

TEST_F(HeadTableTest, WholeReportReplacesTheEarlierOnes) {
  EXPECT_GT(Poll({{.node = raft::NodeId(1), .is_whole = true}, Unchanged(2), Unchanged(3)}), 0u);
  EXPECT_FALSE(table_.Find(kGroup));
}

}  // namespace
}  // namespace warren::standby
