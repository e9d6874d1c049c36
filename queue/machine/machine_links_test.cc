// Consumers of links: their returns, and their replacement.
#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "queue/testing/machine_fixture.h"

namespace warren::queue {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using testing::kAnna;
using testing::kBob;
using testing::MachineFixture;

testing::ConsumerOptions OfLink(uint64_t link, uint64_t connection) {
  return {.prefetch = 2, .link = LinkClaim{LinkId(link), ConnectionNumber(connection)}};
}

TEST(MachineLinksTest, ReturnsNeverReachTheDeliveryLimit) {
  QueueConfig config;
  config.delivery_limit = 0;
  MachineFixture queue(config);
  queue.PublishMany(2);
  queue.Attach(kAnna, OfLink(1, 1));
  queue.Fail(kAnna, {1});
  queue.Detach(kAnna.session);
  queue.Attach(kBob, OfLink(1, 1));
  queue.Advance(*config.consumer_timeout);
  EXPECT_THAT(queue.Ready(), ElementsAre(1, 2));
}

TEST(MachineLinksTest, ANewConnectionGetsTheMessagesOfASuspectedOneWithoutDelay) {
  QueueConfig config;
  config.delayed_retry = DelayedRetry::kAll;
  config.delayed_retry_min = kSecond;
  config.single_active_consumer = true;
  MachineFixture queue(config);
  queue.PublishMany(3);
  queue.Attach(kAnna, OfLink(1, 1));
  queue.Suspect(kAnna.session);
  queue.Restore();
  queue.Attach(kBob, OfLink(1, 1));  // The same number, but in another session.
  EXPECT_TRUE(queue.Reported(ConsumerEventKind::kTimedOut, kAnna));
  EXPECT_THAT(queue.Holds(kBob), ElementsAre(1, 2));
}

TEST(MachineLinksTest, AnExclusiveConsumerIsReplaced) {
  MachineFixture queue;
  testing::ConsumerOptions options = OfLink(1, 1);
  options.exclusive = true;
  queue.Attach(kAnna, options);
  queue.Attach(kBob, options);
  EXPECT_TRUE(queue.Reported(ConsumerEventKind::kAttached, kBob));
}

TEST(MachineLinksTest, OtherLinksAndTheSameConnectionKeepTheirMessages) {
  constexpr ConsumerId kSecondOfAnna{kAnna.session, ConsumerNumber(2)};
  MachineFixture queue;
  queue.PublishMany(2);
  queue.Attach(kAnna, OfLink(1, 1));
  queue.Attach(kSecondOfAnna, OfLink(1, 1));
  queue.Attach(kBob, OfLink(2, 1));
  EXPECT_THAT(queue.Holds(kAnna), ElementsAre(1, 2));
  EXPECT_THAT(queue.Holds(kBob), IsEmpty());
}

}  // namespace
}  // namespace warren::queue
