#include "replication/liveness/sent_beats.h"

#include "gtest/gtest.h"

namespace warren::replication::sent_beats_test {
namespace {

MonotonicTime At(int64_t milliseconds) { return MonotonicTime(absl::Milliseconds(milliseconds)); }

constexpr absl::Duration kLease = absl::Milliseconds(800);
constexpr MonotonicTime kLater{absl::Seconds(5)};

TEST(LivenessSentBeatsTest, NumbersAreDenseAndUnacknowledgedAtFirst) {
  SentBeats beats;
  for (uint64_t number = 1; number <= 3; ++number) EXPECT_EQ(beats.Send(At(1), kLease), number);
  EXPECT_EQ(beats.acknowledged_until(), kLongAgo);
}

TEST(LivenessSentBeatsTest, AcknowledgementCountsFromTheSendTime) {
  SentBeats beats;
  for (const int64_t at : {10, 20, 30}) beats.Send(At(at), kLease);
  beats.Acknowledge(2, kLater);
  EXPECT_EQ(beats.acknowledged_until(), At(20) + kLease);
  beats.Acknowledge(3, kLater);
  EXPECT_EQ(beats.acknowledged_until(), At(30) + kLease);
}

TEST(LivenessSentBeatsTest, LateAndRepeatedAcknowledgementsHaveNoEffect) {
  SentBeats beats;
  for (const int64_t at : {10, 20, 30}) beats.Send(At(at), kLease);
  beats.Acknowledge(2, kLater);
  beats.Acknowledge(1, kLater);
  beats.Acknowledge(2, kLater);
  EXPECT_EQ(beats.acknowledged_until(), At(20) + kLease);
}

TEST(LivenessSentBeatsTest, UnsentNumbersCannotBeAcknowledged) {
  SentBeats beats;
  beats.Send(At(10), kLease);
  for (const uint64_t number : {uint64_t{0}, uint64_t{2}, UINT64_MAX})
    beats.Acknowledge(number, kLater);
  EXPECT_EQ(beats.acknowledged_until(), kLongAgo);
  beats.Acknowledge(1, kLater);  // The invalid acknowledgements had no effect.
  EXPECT_EQ(beats.acknowledged_until(), At(10) + kLease);
}

TEST(LivenessSentBeatsTest, OnlyTheNewestBeatsAreRemembered) {
  SentBeats beats;
  constexpr uint64_t kSent = SentBeats::kRememberedMax + 1;
  for (uint64_t i = 1; i <= kSent; ++i) beats.Send(At(static_cast<int64_t>(i)), kLease);
  beats.Acknowledge(1, kLater);
  EXPECT_EQ(beats.acknowledged_until(), kLongAgo);
  beats.Acknowledge(2, kLater);
  EXPECT_EQ(beats.acknowledged_until(), At(2) + kLease);
}

TEST(LivenessSentBeatsTest, RestartOfThePeerResetsAcknowledgements) {
  SentBeats beats;
  beats.Send(At(10), kLease);
  beats.Acknowledge(1, kLater);
  beats.ForgetAcknowledgements();
  EXPECT_EQ(beats.acknowledged_until(), kLongAgo);
  EXPECT_EQ(beats.Send(At(20), kLease), 2u);
  beats.Acknowledge(2, kLater);
  EXPECT_EQ(beats.acknowledged_until(), At(20) + kLease);
}

TEST(LivenessSentBeatsTest, ShorterLeaseDoesNotEndALongerOne) {
  SentBeats beats;
  beats.Send(At(10), 4 * kLease);
  beats.Send(At(20), kLease);
  beats.Acknowledge(1, At(30));
  beats.Acknowledge(2, At(40));
  EXPECT_EQ(beats.acknowledged_until(), At(10) + 4 * kLease);
}

TEST(LivenessSentBeatsTest, GapsBetweenAnswersAreDelaysUnlessTheStreamBroke) {
  SentBeats beats;
  beats.Send(At(0), kLease);
  beats.Acknowledge(1, At(10));
  beats.Send(At(2000), kLease);
  const SentBeats::Delay delay = beats.Acknowledge(2, At(2010)).value();
  EXPECT_EQ(delay.round_trip, absl::Milliseconds(10));
  EXPECT_EQ(delay.waited, absl::Milliseconds(2010));
  beats.ForgetUnacknowledged();
  beats.Send(At(9000), kLease);
  EXPECT_EQ(beats.Acknowledge(3, At(9010)).value().waited, absl::Milliseconds(10));
}

}  // namespace
}  // namespace warren::replication::sent_beats_test
