#include "standby/take_over.h"

#include "gtest/gtest.h"

#include "replication/session/queue_entry.h"

namespace warren::standby {
namespace {

class TakeOverTest : public ::testing::Test {
 protected:
  static queue::Time Second(uint64_t second) { return queue::Time(second * queue::kSecond); }
  static queue::Stamp StampOf(uint64_t session, uint64_t number) {
    return {queue::SessionId(session), queue::SessionEpoch(1), queue::SessionNumber(number), {}};
  }

  // In the fifth second. A publish must have one message.
  static raft::Entry Held(uint64_t index, const queue::Command& command) {
    const base::BytesChain content;
    const replication::SealedPayload payload =
        std::holds_alternative<queue::Publish>(command)
            ? replication::PackContents(command, {&content, 1})
            : replication::PackCommand(command);
    return {.id = {Index(index), {}},
            .time = raft::LogTime(Second(5).value()),
            .payload = payload.bytes};
  }

  void Apply(const queue::Command& command, queue::Time time = Second(1)) {
    machine_.Apply(machine_.applied() + 1, time, command, effects_);
  }
  void Attach(uint64_t session) {
    Apply(queue::AttachSession{queue::SessionId(session), queue::SessionEpoch(1), {}});
  }
  void Consume(uint64_t session, bool auto_settle) {
    Apply(queue::AttachConsumer{.stamp = StampOf(session, 1),
                                .consumer = queue::ConsumerNumber(1),
                                .auto_settle = auto_settle,
                                .prefetch = 1,
                                .timeout = 0});
  }
  void TakeOver(const std::vector<raft::Entry>& held, queue::Time now) {
    for (const TakeOverStep& step : PlanTakeOver(machine_, held, queue::SessionId(99), now))
      Apply(step.command, step.time);
  }

  queue::Machine machine_{queue::QueueConfig()};
  queue::Effects effects_;
};

TEST_F(TakeOverTest, LeasedMessagesReturnWithoutCounting) {
  queue::QueueConfig config;
  config.delivery_limit = 0;
  Apply(queue::Configure{config});
  Attach(1);
  Consume(1, /*auto_settle=*/false);
  Apply(queue::Publish{StampOf(1, 2), std::vector<queue::NewMessage>(2)});
  Apply(queue::Get{StampOf(1, 3)});
  ASSERT_EQ(machine_.GetCounts().leased, 2u);

  TakeOver({}, Second(2));

  EXPECT_EQ(machine_.GetCounts().ready, 2u);
  EXPECT_EQ(machine_.GetCounts().sessions, 0u);
  EXPECT_EQ(machine_.config(), config);
}

TEST_F(TakeOverTest, WaitingConsumerWithoutAcknowledgementsGetsNothing) {
  queue::QueueConfig config;
  config.single_active_consumer = true;
  Apply(queue::Configure{config});
  Attach(1);
  Attach(2);
  Consume(1, /*auto_settle=*/false);
  Consume(2, /*auto_settle=*/true);
  Apply(queue::Publish{StampOf(1, 2), std::vector<queue::NewMessage>(3)});

  TakeOver({}, Second(2));

  EXPECT_EQ(machine_.GetCounts().ready, 3u);
}

TEST_F(TakeOverTest, HeldMessageKeepsItsDelayAndAHeldPurgeIsUndone) {
  Attach(1);
  Apply(queue::Publish{StampOf(1, 1), std::vector<queue::NewMessage>(1)});
  queue::Publish publish{StampOf(1, 2), std::vector<queue::NewMessage>(1)};
  publish.messages[0].delay = 60 * queue::kSecond;

  TakeOver({Held(3, publish), Held(4, queue::Purge{true})}, Second(20));

  EXPECT_EQ(machine_.GetCounts().ready, 1u);
  EXPECT_EQ(machine_.NextDeadline(), Second(65));
}

TEST_F(TakeOverTest, LengthLimitDropsNeitherReturnedNorAddedMessages) {
  queue::QueueConfig config;
  config.max_length = 1;
  Apply(queue::Configure{config});
  Attach(1);
  Consume(1, /*auto_settle=*/false);
  Apply(queue::Publish{StampOf(1, 2), std::vector<queue::NewMessage>(2)});

  TakeOver({Held(5, queue::Publish{StampOf(1, 3), std::vector<queue::NewMessage>(1)})}, Second(9));

  EXPECT_EQ(machine_.GetCounts().ready, 3u);
}

TEST_F(TakeOverTest, HeldConfigurationAppliesToLaterMessages) {
  queue::QueueConfig config;
  config.message_ttl = queue::kSecond;
  Apply(queue::Configure{config});
  Attach(1);

  TakeOver({Held(3, queue::Configure{}),
            Held(4, queue::Publish{StampOf(1, 1), std::vector<queue::NewMessage>(1)})},
           Second(60));

  EXPECT_EQ(machine_.GetCounts().ready, 1u);
  EXPECT_EQ(machine_.config(), queue::QueueConfig());
}

TEST_F(TakeOverTest, RefusedMessageDoesNotMakeTheConfirmedOneADuplicate) {
  queue::QueueConfig config;
  config.max_length_bytes = 10;
  config.overflow = queue::Overflow::kRejectPublish;
  config.deduplication.emplace();
  Apply(queue::Configure{config});
  Attach(1);
  const auto publish = [](uint64_t number, uint32_t size) {
    queue::Publish one{StampOf(1, number), std::vector<queue::NewMessage>(1)};
    one.messages[0].size = size;
    one.messages[0].deduplication_id = base::Bytes::Copy("same");
    return one;
  };

  TakeOver({Held(3, publish(1, 100)), Held(4, publish(2, 7))}, Second(9));

  EXPECT_EQ(machine_.GetCounts().ready_bytes, 107u);
}

TEST_F(TakeOverTest, TimeOfAnUnusedQueueBeginsAgain) {
  queue::QueueConfig config;
  config.expires = 60 * queue::kSecond;
  Apply(queue::Configure{config});

  TakeOver({}, Second(1000));

  EXPECT_EQ(machine_.NextDeadline(), Second(1060));
}

}  // namespace
}  // namespace warren::standby
