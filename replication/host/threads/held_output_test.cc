#include "replication/host/threads/held_output.h"

#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "base/clock.h"

namespace warren::replication::held_output_test {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

class HeldOutputTest : public ::testing::Test {
 protected:
  std::optional<base::MonotonicTime> Hold(uint64_t to, const std::string& text, Haste haste) {
    base::BytesChain message(base::Bytes::Copy(text));
    return held_.Hold(NodeId(to), StreamClass::kData, message, haste);
  }
  base::MonotonicTime JoinRoundOfABusyNode() {
    for (int i = 0; i < 1000; ++i) {
      if (const auto round = held_.JoinRound(3)) return *round;
      clock_.Advance(absl::Milliseconds(1));
    }
    ADD_FAILURE() << "the node shares no round";
    return {};
  }

  base::ManualClock clock_;
  std::vector<std::string> calls_;
  HeldOutput held_{
      absl::Milliseconds(2),
      {.clock = &clock_,
       .queue =
           [this](NodeId, StreamClass, const base::BytesChain& message) {
             calls_.emplace_back(message.Flatten().view());
           },
       .flush = [this](NodeId to,
                       StreamClass) { calls_.push_back(absl::StrCat("flush ", to.value())); },
       .start_round = [this] { calls_.emplace_back("sync"); }}};
};

TEST_F(HeldOutputTest, IdleNodeHoldsNothing) {
  EXPECT_EQ(held_.JoinRound(3), std::nullopt);
  EXPECT_EQ(Hold(2, "commit", Haste::kWithNext), std::nullopt);
  EXPECT_EQ(held_.ReleaseDue(clock_.Now()), std::nullopt);
  EXPECT_THAT(calls_, IsEmpty());
}

TEST_F(HeldOutputTest, MessageRidesWithTheNextFrameOrLeavesAtItsDeadline) {
  held_.OnFrameSent();
  const base::MonotonicTime due = clock_.Now() + SharedRounds::kRideMax;
  EXPECT_EQ(Hold(2, "a", Haste::kWithNext), due);
  EXPECT_EQ(Hold(3, "b", Haste::kWithNext), due);
  EXPECT_EQ(Hold(2, "urgent", Haste::kNow), std::nullopt);
  EXPECT_EQ(held_.ReleaseDue(clock_.Now()), due);
  EXPECT_THAT(calls_, ElementsAre("a"));
  EXPECT_EQ(held_.ReleaseDue(due), std::nullopt);
  EXPECT_THAT(calls_, ElementsAre("a", "b", "flush 3"));
}

TEST_F(HeldOutputTest, RoundHasOneFrameForEachPeerAndOneSync) {
  const base::MonotonicTime round = JoinRoundOfABusyNode();
  for (const char* const text : {"a", "b"}) {
    for (const uint64_t to : {2u, 3u}) EXPECT_EQ(Hold(to, text, Haste::kWithRound), round);
  }
  EXPECT_EQ(held_.ReleaseDue(clock_.Now()), round);
  EXPECT_THAT(calls_, IsEmpty());
  for (int shard = 0; shard < 2; ++shard) EXPECT_EQ(held_.ReleaseDue(round), std::nullopt);
  EXPECT_THAT(calls_, ElementsAre("a", "b", "a", "b", "flush 2", "flush 3", "sync"));
}

TEST_F(HeldOutputTest, MessageThatHasMissedItsRoundDoesNotWait) {
  held_.ReleaseDue(JoinRoundOfABusyNode());
  EXPECT_EQ(Hold(2, "late", Haste::kWithRound), std::nullopt);
}

}  // namespace
}  // namespace warren::replication::held_output_test
