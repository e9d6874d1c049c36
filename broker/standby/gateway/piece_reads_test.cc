#include "broker/standby/gateway/piece_reads.h"

#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace warren::broker::piece_reads_test {
namespace {

constexpr auto kLane = standby::Lane::kOrdinary;

TEST(PieceReadsTest, EachPendingReadReservesTheLargestRecentPiece) {
  PieceReads reads;
  const PieceReads::Reading reading{raft::GroupId(1), raft::NodeId(1), {}};
  reads.OnPiece(reading, 1000, 5, {});
  reads.Add(1, reading);
  EXPECT_FALSE(reads.HasRoom(kLane, 0, 1000));
  EXPECT_TRUE(reads.HasRoom(standby::Lane::kUrgent, 0, 1000));
  EXPECT_TRUE(reads.Take(1).has_value());
  EXPECT_FALSE(reads.Take(1).has_value());
  EXPECT_TRUE(reads.HasRoom(kLane, 0, 1000));
  EXPECT_EQ(reads.UnreadBytes(), 5u);
}

TEST(PieceReadsTest, OnlyASlowReadOfALiveNodeLengthensTheTimeout) {
  PieceReads reads;
  const auto ends_after = [&reads](int seconds, bool is_alive) {
    reads.Take(1);
    reads.Add(1, {raft::GroupId(1), raft::NodeId(1), {}});
    reads.EndLate(
        base::MonotonicTime() + absl::Seconds(seconds),
        [is_alive](raft::NodeId) { return is_alive; }, [](raft::GroupId) {});
    return !reads.IsReading(kLane);
  };
  EXPECT_TRUE(ends_after(0, /*is_alive=*/false));
  EXPECT_TRUE(ends_after(3, /*is_alive=*/true));
  EXPECT_FALSE(ends_after(3, /*is_alive=*/true));
}

}  // namespace
}  // namespace warren::broker::piece_reads_test
