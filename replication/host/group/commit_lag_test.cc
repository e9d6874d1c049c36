#include "replication/host/group/commit_lag.h"

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace warren::replication::commit_lag_test {
namespace {

TEST(CommitLagTest, ReplicaStaysOutdatedUntilItHasAllAnnouncedEntries) {
  const auto at = [](uint64_t index) { return raft::EntryId{raft::Index(index), raft::Term(2)}; };
  const auto after = [](int seconds) { return base::MonotonicTime() + absl::Seconds(seconds); };
  raft::Message append;
  append.term = raft::Term(2);
  append.commit = raft::Index(9);
  CommitLag lag;
  EXPECT_EQ(lag.OnAnnounced(append, at(5), after(1)), absl::ZeroDuration());
  EXPECT_EQ(lag.OnAnnounced(append, at(5), after(7)), absl::Seconds(6));
  lag.BecomeOutdated();
  EXPECT_EQ(lag.OnAnnounced(append, at(8), after(8)), absl::ZeroDuration());
  EXPECT_TRUE(lag.IsOutdated(at(8)));
  EXPECT_FALSE(lag.IsOutdated(at(9)));
}

}  // namespace
}  // namespace warren::replication::commit_lag_test
