#include "standby/copy.h"

#include "gtest/gtest.h"

#include "standby/copied_queue.h"

namespace warren::standby {
namespace {

class CopyTest : public ::testing::Test {
 protected:
  static Round RoundNumber(uint64_t number) { return {Generation(1), number}; }

  // The piece has the entry at `to.through`, which is the only live one.
  Piece Next(Piece::Kind kind, Position to) const {
    Piece piece{GroupId(1), kind, copy_.position(), to};
    piece.entries.push_back({.id = {to.through, raft::Term(1)}, .time = {}, .payload = {}});
    piece.live.Insert(to.through.value());
    piece.state = replication::QueueReplica::InitialState({});
    return piece;
  }
  bool Store(uint64_t round, Piece::Kind kind, uint64_t through) {
    return copy_.Store(RoundNumber(round), Next(kind, {Index(through), Index(through)}));
  }

  CopiedQueue machine_;
  Copy copy_;
};

TEST_F(CopyTest, FailoverKeepsTheEntriesBeforeTheFirstHeldSnapshot) {
  ASSERT_TRUE(Store(1, Piece::Kind::kSnapshot, 3));
  ASSERT_TRUE(Store(2, Piece::Kind::kEntries, 4));
  ASSERT_TRUE(Store(3, Piece::Kind::kSnapshot, 9));
  EXPECT_EQ(copy_.kept(), Index(4));

  const std::vector<raft::Entry> held = copy_.TakeOver(RoundNumber(1), &machine_);

  EXPECT_EQ(copy_.applied(), Index(3));
  EXPECT_EQ(copy_.kept(), Index(4));
  ASSERT_EQ(held.size(), 1u);
  EXPECT_EQ(held[0].id.index, Index(4));
}

TEST_F(CopyTest, RemovalsStayHeldUnlessASnapshotFollowsThem) {
  const auto is_removal = [](const raft::Entry& entry) { return entry.id.index.value() % 5 == 0; };
  ASSERT_TRUE(Store(1, Piece::Kind::kSnapshot, 3));
  ASSERT_TRUE(Store(2, Piece::Kind::kEntries, 4));
  ASSERT_TRUE(Store(4, Piece::Kind::kEntries, 5));
  ASSERT_TRUE(Store(6, Piece::Kind::kSnapshot, 9));
  ASSERT_TRUE(Store(8, Piece::Kind::kEntries, 10));

  EXPECT_EQ(copy_.RoundBeforeRemovals(RoundNumber(2), is_removal), RoundNumber(2));
  EXPECT_EQ(copy_.RoundBeforeRemovals(RoundNumber(5), is_removal), RoundNumber(3));
  EXPECT_EQ(copy_.RoundBeforeRemovals(RoundNumber(6), is_removal), RoundNumber(6));
  EXPECT_EQ(copy_.RoundBeforeRemovals(RoundNumber(9), is_removal), RoundNumber(7));
}

TEST_F(CopyTest, FormerQueueKeepsItsOwnStateUntilACutReleasesASnapshot) {
  copy_ = Copy(Copy::OfOwnQueue(Index(50), History(Index(5))));
  ASSERT_TRUE(copy_.position().IsOfPredecessor());
  ASSERT_TRUE(Store(2, Piece::Kind::kSnapshot, 9));

  copy_.TakeOver(RoundNumber(1), &machine_);
  EXPECT_EQ(Copy(copy_.TakeImage()).own_through(), Index(50));
  EXPECT_EQ(copy_.kept(), Index(5));

  copy_.TakeOver(RoundNumber(2), &machine_);
  EXPECT_EQ(copy_.own_through(), Index());
  EXPECT_EQ(copy_.kept(), Index(9));
}

TEST_F(CopyTest, ContentsThatWereConsumedDuringTheCatchUpAreFreed) {
  for (uint64_t index = 1; index <= 10; ++index) {
    const Position to{Index(index), Index(index + 5)};
    ASSERT_TRUE(copy_.Store(RoundNumber(1), Next(Piece::Kind::kContents, to)));
  }
  EXPECT_EQ(copy_.ahead().size(), 1u);
}

TEST_F(CopyTest, RefusesRepeatedPiecesAndEarlierGenerations) {
  const Piece first = Next(Piece::Kind::kSnapshot, {Index(3), Index(3)});
  EXPECT_TRUE(copy_.Store(RoundNumber(1), first));
  EXPECT_FALSE(copy_.Store(RoundNumber(1), first));
  copy_.Open(Generation(2));
  EXPECT_FALSE(Store(2, Piece::Kind::kEntries, 4));
}

TEST_F(CopyTest, DamagedSnapshotIsAnErrorAndAsksForAnother) {
  Piece piece = Next(Piece::Kind::kSnapshot, {Index(3), Index(3)});
  piece.state = "damaged";
  ASSERT_TRUE(copy_.Store(RoundNumber(1), piece));
  EXPECT_FALSE(copy_.Release(RoundNumber(1), &machine_).ok());
  EXPECT_EQ(copy_.applied(), Index());
  EXPECT_FALSE(copy_.position().IsComplete());
}

TEST_F(CopyTest, DifferentDigestIsAnErrorAndAsksForASnapshot) {
  ASSERT_TRUE(Store(1, Piece::Kind::kSnapshot, 3));
  ASSERT_TRUE(copy_.Release(RoundNumber(1), &machine_).ok());
  for (const uint64_t round : {2u, 3u}) {
    Piece piece = Next(Piece::Kind::kEntries, {Index(round + 2), Index(round + 2)});
    piece.digest = machine_.Digest() + (round - 2);
    ASSERT_TRUE(copy_.Store(RoundNumber(round), piece));
  }
  EXPECT_TRUE(copy_.Release(RoundNumber(2), &machine_).ok());
  EXPECT_EQ(copy_.Release(RoundNumber(3), &machine_).code(), absl::StatusCode::kDataLoss);
  EXPECT_EQ(copy_.position().through, Index(5));
  EXPECT_FALSE(copy_.position().IsComplete());
}

TEST_F(CopyTest, RestartForgetsEverythingButTheGeneration) {
  ASSERT_TRUE(Store(1, Piece::Kind::kSnapshot, 8));
  ASSERT_TRUE(copy_.Release(RoundNumber(1), &machine_).ok());
  ASSERT_TRUE(Store(2, Piece::Kind::kEntries, 9));
  Piece piece = Next(Piece::Kind::kSnapshot, {Index(4), Index(4), raft::Term(2)});
  piece.from = {};
  piece.restarts = true;

  EXPECT_FALSE(copy_.Store({Generation(0), 3}, piece));
  ASSERT_TRUE(copy_.Store(RoundNumber(3), piece));

  EXPECT_EQ(copy_.generation(), Generation(1));
  EXPECT_EQ(copy_.applied(), Index());
  EXPECT_EQ(copy_.ahead().Last(), 4u);
  EXPECT_FALSE(copy_.HoldsUpTo(RoundNumber(2)));
}

TEST_F(CopyTest, FailoverBeforeTheFirstCutUsesTheFirstSnapshot) {
  ASSERT_TRUE(Store(2, Piece::Kind::kSnapshot, 3));
  ASSERT_TRUE(Store(3, Piece::Kind::kEntries, 4));
  Copy restored(copy_.TakeImage());
  EXPECT_EQ(restored.TakeOver(RoundNumber(1), &machine_).size(), 1u);
  EXPECT_EQ(restored.applied(), Index(3));
}

}  // namespace
}  // namespace warren::standby
