#include "standby/copy.h"

#include "gtest/gtest.h"

#include "replication/session/queue_replica.h"
#include "replication/session/testing/fake_group.h"
#include "tests/support/status_matchers.h"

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

  replication::FakeGroup group_;
  replication::QueueReplica machine_{{}, &group_, {}};
  Copy copy_;
};

TEST_F(CopyTest, FailoverKeepsTheEntriesBeforeTheFirstHeldSnapshot) {
  ASSERT_TRUE(Store(1, Piece::Kind::kSnapshot, 3));
  ASSERT_TRUE(Store(2, Piece::Kind::kEntries, 4));
  ASSERT_TRUE(Store(3, Piece::Kind::kSnapshot, 9));
  EXPECT_EQ(copy_.kept(), Index());

  WARREN_ASSERT_OK_AND_ASSIGN(const auto held, copy_.TakeOver(RoundNumber(1), &machine_));

  EXPECT_EQ(copy_.applied(), Index(3));
  EXPECT_EQ(copy_.kept(), Index(4));
  ASSERT_EQ(held.size(), 1u);
  EXPECT_EQ(held[0].id.index, Index(4));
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

TEST_F(CopyTest, DamagedSnapshotIsAnErrorAndStaysHeld) {
  Piece piece = Next(Piece::Kind::kSnapshot, {Index(3), Index(3)});
  piece.state = "damaged";
  ASSERT_TRUE(copy_.Store(RoundNumber(1), piece));
  EXPECT_FALSE(copy_.Release(RoundNumber(1), &machine_).ok());
  EXPECT_EQ(copy_.applied(), Index());
}

}  // namespace
}  // namespace warren::standby
