#include "replication/host/group/leadership.h"

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace warren::replication::leadership_test {
namespace {

TEST(LeadershipTest, ServesOnlyWhenTheEntriesOfEarlierTermsAreApplied) {
  Leadership lead;
  lead.BeginTerm(raft::Term(3), raft::Index(10));
  EXPECT_FALSE(lead.BeginServing(raft::Index(9)));
  EXPECT_TRUE(lead.BeginServing(raft::Index(10)));
  EXPECT_FALSE(lead.BeginServing(raft::Index(11)));
  EXPECT_TRUE(lead.StopServing());
  EXPECT_FALSE(lead.StopServing());
}

TEST(LeadershipTest, CommitTimeIsThatOfTheFirstPendingProposal) {
  base::ManualClock clock;
  Leadership lead;
  for (const uint64_t index : {5u, 6u}) {
    lead.OnProposed(raft::Index(index), clock.Now());
    clock.Advance(absl::Seconds(1));
  }
  lead.OnApplied(raft::Index(4), clock);
  EXPECT_EQ(lead.commit_time(), absl::ZeroDuration());
  lead.OnApplied(raft::Index(6), clock);
  EXPECT_EQ(lead.commit_time(), absl::Seconds(2));
}

}  // namespace
}  // namespace warren::replication::leadership_test
