#include "queue/messages/delivery_counts.h"

#include "gtest/gtest.h"

namespace warren::queue::delivery_counts_test {
namespace {

KeyRange Range(uint64_t first, uint64_t last) { return {OrderKey(first), OrderKey(last)}; }

TEST(DeliveryCountMapTest, CountsAreZeroInitially) {
  const DeliveryCountMap counts;
  EXPECT_EQ(counts.Of(OrderKey(1)), DeliveryCounts());
  EXPECT_EQ(counts.FirstPiece(Range(1, 9)).keys, Range(1, 9));
}

TEST(DeliveryCountMapTest, AReturnCountsAsAcquiredAndAFailureAsBoth) {
  DeliveryCountMap counts;
  counts.Count(Range(1, 3), /*failed=*/false);
  counts.Count(Range(2, 2), /*failed=*/true);
  EXPECT_EQ(counts.Of(OrderKey(1)), (DeliveryCounts{1, 0}));
  EXPECT_EQ(counts.Of(OrderKey(2)), (DeliveryCounts{2, 1}));
  EXPECT_EQ(counts.Of(OrderKey(3)), (DeliveryCounts{1, 0}));
  EXPECT_EQ(counts.Of(OrderKey(4)), DeliveryCounts());
  counts.CheckInvariants();
}

TEST(DeliveryCountMapTest, PiecesEndWhereCountsChange) {
  DeliveryCountMap counts;
  counts.Count(Range(3, 4), true);
  DeliveryCountMap::Piece piece = counts.FirstPiece(Range(1, 9));
  EXPECT_EQ(piece.keys, Range(1, 2));
  EXPECT_EQ(piece.tries, DeliveryCounts());
  piece = counts.FirstPiece(Range(3, 9));
  EXPECT_EQ(piece.keys, Range(3, 4));
  EXPECT_EQ(piece.tries, (DeliveryCounts{1, 1}));
  piece = counts.FirstPiece(Range(5, 9));
  EXPECT_EQ(piece.keys, Range(5, 9));
  EXPECT_EQ(piece.tries, DeliveryCounts());
}

TEST(DeliveryCountMapTest, PiecesAreNoLongerThanAsked) {
  DeliveryCountMap counts;
  counts.Count(Range(1, 9), true);
  EXPECT_EQ(counts.FirstPiece(Range(4, 6)).keys, Range(4, 6));
}

TEST(DeliveryCountMapTest, CountingOverSeveralPiecesCountsEach) {
  DeliveryCountMap counts;
  counts.Count(Range(2, 3), true);
  counts.Count(Range(6, 6), false);
  counts.Count(Range(1, 7), false);
  EXPECT_EQ(counts.Of(OrderKey(1)), (DeliveryCounts{1, 0}));
  EXPECT_EQ(counts.Of(OrderKey(3)), (DeliveryCounts{2, 1}));
  EXPECT_EQ(counts.Of(OrderKey(5)), (DeliveryCounts{1, 0}));
  EXPECT_EQ(counts.Of(OrderKey(6)), (DeliveryCounts{2, 0}));
  EXPECT_EQ(counts.Of(OrderKey(8)), DeliveryCounts());
  counts.CheckInvariants();
}

TEST(DeliveryCountMapTest, ForgettingARangeKeepsItsNeighbours) {
  DeliveryCountMap counts;
  counts.Count(Range(1, 9), true);
  counts.Forget(Range(4, 6));
  EXPECT_EQ(counts.Of(OrderKey(3)), (DeliveryCounts{1, 1}));
  EXPECT_EQ(counts.Of(OrderKey(5)), DeliveryCounts());
  EXPECT_EQ(counts.Of(OrderKey(7)), (DeliveryCounts{1, 1}));
  counts.Forget(Range(1, 100));
  EXPECT_EQ(counts.Of(OrderKey(9)), DeliveryCounts());
  counts.CheckInvariants();
}

TEST(DeliveryCountMapTest, CountsSaturate) {
  DeliveryCountMap counts;
  counts.Put(Range(1, 1), {UINT32_MAX, UINT32_MAX});
  counts.Count(Range(1, 1), true);
  EXPECT_EQ(counts.Of(OrderKey(1)), (DeliveryCounts{UINT32_MAX, UINT32_MAX}));
}

}  // namespace
}  // namespace warren::queue::delivery_counts_test
