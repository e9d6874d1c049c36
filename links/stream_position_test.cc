#include "links/stream_position.h"

#include <string>

#include "gtest/gtest.h"

namespace warren::links {
namespace {

using Finding = StreamPosition::Finding;

constexpr absl::Time kFirstConsume = absl::FromUnixSeconds(1000);

StreamPosition::Message At(int64_t offset, std::string_view body = "m", std::string_view id = "") {
  return {.offset = offset, .digest = StreamPosition::DigestOf(id, body)};
}

TEST(StreamPositionTest, AnAttemptBeginsAtTheOldestUnsettledMessage) {
  const amqp::Value first("first");
  StreamPosition position;
  position.Begin("log", &first);
  EXPECT_EQ(position.OnConsume(kFirstConsume), std::nullopt);
  position.OnDelivered(1, At(40), kFirstConsume);
  position.OnDelivered(2, At(42), kFirstConsume);
  position.OnDelivered(3, At(43), kFirstConsume);
  position.OnSettled(1);
  position.OnSettled(3);
  EXPECT_EQ(position.OnConsume(kFirstConsume), amqp::Value(int64_t{44}));
  for (int attempt = 0; attempt < 2; ++attempt) {
    position.Begin("log", &first);
    EXPECT_EQ(position.OnConsume(kFirstConsume), amqp::Value(int64_t{42}));
    EXPECT_EQ(position.Check(At(42)), Finding::kNew);
    EXPECT_EQ(position.Check(At(43)), Finding::kAfterGap);
  }
  position.ForgetOffsets();
  EXPECT_EQ(position.OnConsume(kFirstConsume), std::nullopt);
}

TEST(StreamPositionTest, TheLatestMessageShowsWhetherTheStreamIsTheSame) {
  StreamPosition position;
  position.Begin("log", nullptr);
  position.OnDelivered(1, At(40), kFirstConsume);
  position.OnSettled(1);
  position.Begin("log", nullptr);
  EXPECT_EQ(position.OnConsume(kFirstConsume), amqp::Value(int64_t{40}));
  EXPECT_EQ(position.Check(At(40)), Finding::kSettled);
  EXPECT_EQ(position.Check(At(40, "m", "other id")), Finding::kReplaced);
  EXPECT_EQ(position.Check(At(40, "other")), Finding::kReplaced);
  EXPECT_EQ(position.Check(At(39)), Finding::kReplaced);
  EXPECT_EQ(position.Check(At(41)), Finding::kNew);
  EXPECT_EQ(position.Check(At(42)), Finding::kAfterGap);
  position.OnDelivered(1, At(40), kFirstConsume);
  EXPECT_EQ(position.Check(At(45)), Finding::kNew);
}

TEST(StreamPositionTest, MessagesThatDifferOnlyInTheMiddleAreNotTheSame) {
  const std::string envelope(1000, 'x');
  EXPECT_NE(At(1, envelope + "order 1" + envelope), At(1, envelope + "order 2" + envelope));
}

TEST(StreamPositionTest, WithoutAnOffsetALinkContinuesAtTheTimeOfItsStart) {
  StreamPosition position;
  position.Begin("log", nullptr);
  EXPECT_EQ(position.OnConsume(kFirstConsume), std::nullopt);
  position.Begin("log", nullptr);
  EXPECT_EQ(position.OnConsume(kFirstConsume + absl::Hours(1)), amqp::Value(amqp::Timestamp{995}));
  position.OnDelivered(1, At(40), kFirstConsume);
  position.ForgetOffsets();
  EXPECT_EQ(position.OnConsume(kFirstConsume + absl::Hours(2)), amqp::Value(amqp::Timestamp{995}));
}

TEST(StreamPositionTest, AnAgeCountsFromTheFirstConsumer) {
  const amqp::Value age("100s");
  StreamPosition position;
  position.Begin("log", &age);
  EXPECT_EQ(position.OnConsume(kFirstConsume), std::nullopt);
  EXPECT_EQ(position.OnConsume(kFirstConsume + absl::Hours(1)), amqp::Value(amqp::Timestamp{895}));
}

TEST(StreamPositionTest, ANumberDoesNotApplyToTheSuccessorOfAStream) {
  const amqp::Value number(int64_t{40});
  StreamPosition position;
  position.Begin("log", &number);
  EXPECT_EQ(position.FindStartAtWarren(), std::nullopt);
  position.OnDelivered(1, At(40), kFirstConsume);
  EXPECT_EQ(position.FindStartAtWarren(), amqp::Value("first"));
  position.ForgetOffsets();
  EXPECT_EQ(position.OnConsume(kFirstConsume), amqp::Value("first"));
}

TEST(StreamPositionTest, AnotherServerIsAskedForTheKnownMessageOnlyInsteadOfItsEnd) {
  for (const amqp::Value& start : {amqp::Value("next"), amqp::Value("first")}) {
    StreamPosition position;
    position.Begin("log", &start);
    position.OnDelivered(1, At(40), kFirstConsume);
    position.OnSettled(1);
    position.OnOtherLogin(/*has_same_server=*/false);
    position.OnOtherLogin(/*has_same_server=*/true);
    position.Begin("log", &start);
    EXPECT_EQ(position.FindStartAtWarren(), start == amqp::Value("next")
                                                ? std::optional(amqp::Value(int64_t{40}))
                                                : std::nullopt);
  }
}

TEST(StreamPositionTest, ANumberDoesNotApplyToAnotherServer) {
  const amqp::Value number(int64_t{40});
  StreamPosition position;
  position.Begin("log", &number);
  position.OnDelivered(1, At(40), kFirstConsume);
  position.OnOtherLogin(/*has_same_server=*/false);
  EXPECT_EQ(position.FindStartAtWarren(), amqp::Value("first"));
}

TEST(StreamPositionTest, ALinkThatHadMovedNothingIsRewoundToItsStart) {
  const amqp::Value first("first");
  StreamPosition position;
  position.Begin("log", &first);
  position.OnRewound();
  position.Begin("log", &first);
  EXPECT_EQ(position.FindStartAtWarren(), first);
}

TEST(StreamPositionTest, ARestartRepeatsLittleAlsoAfterTheOffsetsWereForgotten) {
  const amqp::Value first("first");
  StreamPosition position;
  position.Begin("log", &first);
  position.OnRestart();
  EXPECT_EQ(position.FindLatestStart(position.state().stream).offset, first);
  position.OnConsuming(kFirstConsume);
  EXPECT_EQ(position.FindLatestStart(position.state().stream).offset, std::nullopt);
  EXPECT_EQ(position.FindLatestStart(position.state().stream).time,
            amqp::Value(amqp::Timestamp{995}));
  position.OnDelivered(1, At(40), kFirstConsume + absl::Seconds(500));
  position.OnSettled(1);
  position.ForgetOffsets();
  position.OnRestart();
  EXPECT_EQ(position.FindLatestStart(position.state().stream).offset, amqp::Value(int64_t{41}));
  EXPECT_EQ(position.FindLatestStart(position.state().stream).time,
            amqp::Value(amqp::Timestamp{1501}));
}

TEST(StreamPositionTest, ALinkThatSharesItsIdentityNeverTrustsALaterPosition) {
  StreamPosition position(StreamPosition::State{.shares_identity = true});
  position.Begin("log", nullptr);
  position.OnDelivered(1, At(40), kFirstConsume);
  position.Begin("log", nullptr);
  EXPECT_EQ(position.FindLatestStart(position.state().stream).offset, amqp::Value(int64_t{40}));
}

TEST(StreamPositionTest, AnotherStreamHasNoPosition) {
  StreamPosition position;
  position.Begin("log", nullptr);
  position.OnConsume(kFirstConsume);
  position.OnDelivered(1, At(40), kFirstConsume);
  position.Begin("other", nullptr);
  EXPECT_TRUE(position.empty());
}

}  // namespace
}  // namespace warren::links
