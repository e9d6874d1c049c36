#include "links/stream_position.h"

#include "gtest/gtest.h"

namespace warren::links {
namespace {

constexpr absl::Time kFirstConsume = absl::FromUnixSeconds(1000);

TEST(StreamPositionTest, AnAttemptBeginsAtTheOldestUnsettledMessage) {
  const amqp::Value first("first");
  StreamPosition position;
  position.Begin("log", &first);
  EXPECT_EQ(position.OnConsume(kFirstConsume), std::nullopt);
  position.OnDelivered(1, 40);
  position.OnDelivered(2, 42);
  position.OnDelivered(3, 43);
  position.OnSettled(1);
  position.OnSettled(3);
  EXPECT_EQ(position.OnConsume(kFirstConsume), amqp::Value(int64_t{44}));
  for (int attempt = 0; attempt < 2; ++attempt) {
    position.Begin("log", &first);
    EXPECT_EQ(position.OnConsume(kFirstConsume), amqp::Value(int64_t{42}));
  }
  position.ForgetOffsets();
  EXPECT_EQ(position.OnConsume(kFirstConsume), std::nullopt);
}

TEST(StreamPositionTest, WithoutAnOffsetALinkContinuesAtTheTimeOfItsStart) {
  StreamPosition position;
  position.Begin("log", nullptr);
  EXPECT_EQ(position.OnConsume(kFirstConsume), std::nullopt);
  position.Begin("log", nullptr);
  EXPECT_EQ(position.OnConsume(kFirstConsume + absl::Hours(1)), amqp::Value(amqp::Timestamp{995}));
  position.OnDelivered(1, 40);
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
  position.OnDelivered(1, 40);
  position.ForgetOffsets();
  EXPECT_EQ(position.OnConsume(kFirstConsume), amqp::Value("first"));
}

TEST(StreamPositionTest, AnotherServerIsOfferedAnOffsetOnlyInsteadOfItsEnd) {
  for (const amqp::Value& start : {amqp::Value("next"), amqp::Value("first")}) {
    StreamPosition position;
    position.Begin("log", &start);
    position.OnDelivered(1, 40);
    position.OnOtherLogin(/*has_same_server=*/false);
    position.OnOtherLogin(/*has_same_server=*/true);
    EXPECT_EQ(position.OnConsume(kFirstConsume), std::nullopt);
    EXPECT_EQ(position.handed_over() == amqp::Value(int64_t{40}), start == amqp::Value("next"));
  }
}

TEST(StreamPositionTest, AnotherStreamHasNoPosition) {
  StreamPosition position;
  position.Begin("log", nullptr);
  position.OnConsume(kFirstConsume);
  position.OnDelivered(1, 40);
  position.Begin("other", nullptr);
  EXPECT_TRUE(position.empty());
}

}  // namespace
}  // namespace warren::links
