#include "replication/log/round_queue.h"

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace warren::log::round_queue_test {
namespace {

TEST(RoundQueueTest, RoundThatWasPutBackAcceptsNoMoreWritesAndStaysFirst) {
  RoundQueue rounds(1 << 20);
  rounds.ContinueAt(FrameNo(7));
  EXPECT_EQ(rounds.Open().number, FrameNo(7));
  EXPECT_EQ(rounds.Open().number, FrameNo(7));
  EXPECT_TRUE(rounds.Lingers());
  rounds.PutBack(rounds.Take());
  EXPECT_FALSE(rounds.Lingers());
  EXPECT_EQ(rounds.Open().number, FrameNo(8));
  EXPECT_EQ(rounds.Take()->number, FrameNo(7));
}

TEST(RoundQueueTest, LargeWriteIsPendingUntilItsFrameIsSynced) {
  RoundQueue rounds(1 << 20);
  rounds.ContinueAt(FrameNo(1));
  rounds.OnLargeWrite(rounds.Open(), 0);
  const std::unique_ptr<Round> round = rounds.Take();
  EXPECT_TRUE(rounds.HasLargeWrite());
  rounds.OnSynced(*round);
  EXPECT_FALSE(rounds.HasLargeWrite());
}

TEST(RoundQueueTest, NumberIsReturnedOnlyIfNoLaterOneIsInUse) {
  RoundQueue rounds(1 << 20);
  rounds.ContinueAt(FrameNo(1));
  rounds.ReturnNumber(rounds.TakeNumber());
  const FrameNo seal = rounds.TakeNumber();
  EXPECT_EQ(seal, FrameNo(1));
  rounds.Open();
  rounds.ReturnNumber(seal);
  EXPECT_EQ(rounds.latest(), FrameNo(2));
}

}  // namespace
}  // namespace warren::log::round_queue_test
