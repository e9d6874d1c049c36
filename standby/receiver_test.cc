#include "standby/receiver.h"

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace warren::standby {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

Piece FirstPieceOf(uint64_t queue) {
  return {GroupId(queue), Piece::Kind::kSnapshot, {}, {Index(1), Index(1)}};
}

TEST(ReceiverTest, CutWaitsUntilTheNextRoundIsDurable) {
  Receiver receiver(Generation(1), {});
  const Round first = *receiver.OnPiece(FirstPieceOf(1));
  receiver.OnRoundEnd({.is_safe = false});
  const Round second = *receiver.OnPiece(FirstPieceOf(2));
  receiver.OnRoundEnd({.is_safe = true, .time = raft::LogTime(7)});

  receiver.OnStored(first);
  EXPECT_FALSE(receiver.cut());
  receiver.OnStored(second);

  ASSERT_TRUE(receiver.cut());
  EXPECT_EQ(receiver.cut()->round, first);
  EXPECT_EQ(receiver.cut()->time, raft::LogTime(7));
  EXPECT_THAT(receiver.OnRecorded(*receiver.cut()).changed, ElementsAre(GroupId(1)));
}

TEST(ReceiverTest, DeletionWaitsLikeAnyRemoval) {
  Receiver receiver(Generation(2), {{GroupId(1), {}}});
  receiver.OnDeletion({GroupId(1)});
  receiver.OnRoundEnd({.is_safe = true});
  const Receiver::Releases first = receiver.OnRecorded(*receiver.cut());
  EXPECT_THAT(first.changed, ElementsAre(GroupId(1))) << "it may hold an earlier generation";
  EXPECT_THAT(first.deleted, IsEmpty());

  receiver.OnRoundEnd({.is_safe = true});
  EXPECT_THAT(receiver.OnRecorded(*receiver.cut()).deleted, ElementsAre(GroupId(1)));
}

TEST(ReceiverTest, RefusesAPieceThatDoesNotContinueItsQueue) {
  Receiver receiver(Generation(1), {});
  EXPECT_TRUE(receiver.OnPiece(FirstPieceOf(1)));
  EXPECT_FALSE(receiver.OnPiece(FirstPieceOf(1)));
}

}  // namespace
}  // namespace warren::standby
