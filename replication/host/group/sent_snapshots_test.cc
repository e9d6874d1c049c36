#include "replication/host/group/sent_snapshots.h"

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace warren::replication::sent_snapshots_test {
namespace {

TEST(SentSnapshotsTest, EachTimeoutDoublesTheNextUntilAllMembersAreCurrent) {
  constexpr raft::NodeId kPeer(2);
  SentSnapshots sent;
  const auto is_late_after = [&](int seconds) {
    sent.Add(kPeer, {});
    return sent.TakeLate(base::MonotonicTime() + absl::Seconds(seconds), absl::Seconds(1)).size() ==
           1;
  };
  EXPECT_FALSE(is_late_after(4));
  EXPECT_TRUE(is_late_after(5));
  EXPECT_FALSE(sent.Remove(kPeer));
  sent.DoubleTimeout();
  EXPECT_FALSE(is_late_after(9));
  EXPECT_TRUE(is_late_after(10));
  sent.Clear();
  EXPECT_TRUE(is_late_after(5));
}

}  // namespace
}  // namespace warren::replication::sent_snapshots_test
