#include "replication/host/group/promotions.h"

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace warren::replication::promotions_test {
namespace {

class PromotionsTest : public ::testing::Test {
 protected:
  PromotionsTest() { leader_.membership.voters.Insert(raft::NodeId(1)); }
  raft::ProgressView& AddLearner(uint64_t node, uint64_t match) {
    promotions_.learners().Insert(raft::NodeId(node));
    leader_.peers.push_back({.node = raft::NodeId(node), .progress = {}});
    leader_.peers.back().progress.learner = true;
    leader_.peers.back().progress.match = raft::Index(match);
    return leader_.peers.back().progress;
  }
  size_t Promoted() const {
    const auto change = promotions_.Next(leader_, raft::Index(100));
    return change ? change->changes.size() : 0;
  }

  raft::Status leader_;
  Promotions promotions_;
};

TEST_F(PromotionsTest, LearnerMustBeNearAndRememberItsVotes) {
  raft::ProgressView& learner = AddLearner(2, 35);
  EXPECT_EQ(Promoted(), 0u);
  learner.match = raft::Index(36);
  EXPECT_EQ(Promoted(), 1u);
  learner.amnesiac = true;
  EXPECT_EQ(Promoted(), 0u);
}

TEST_F(PromotionsTest, LearnersWaitForEachOtherAndRespectTheMaximum) {
  promotions_.SetLimits(3, 3);
  AddLearner(2, 100);
  EXPECT_EQ(Promoted(), 0u);
  AddLearner(3, 100);
  AddLearner(4, 100);
  EXPECT_EQ(Promoted(), 2u);
  EXPECT_TRUE(promotions_.SetLimits(0, 1));
  EXPECT_EQ(Promoted(), 0u);
}

}  // namespace
}  // namespace warren::replication::promotions_test
