#include "broker/queues/session_handles.h"

#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "broker/queues/handles_test_support.h"
#include "tests/support/status_matchers.h"

namespace warren::broker {
namespace {

using replication::ConsumerNumber;
using replication::Durability;
using replication::GroupId;
using replication::NodeId;
using replication::PublishOutcome;
using replication::Shard;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::warren::testing::IsOk;

TEST_F(SessionHandlesTest, PublishersGetTheirOutcomesAndConsumersAllMessages) {
  std::shared_ptr<QueueHandle> handle;
  On([&](Shard&) {
    handle = handles_->Open(queue_);
    EXPECT_EQ(handle.get(), handles_->Open(queue_).get());
    for (uint64_t i = 0; i < 300; ++i) {
      EXPECT_TRUE(Publish(*handle, a_, i, "a"));
      if (i % 3 == 0) {
        EXPECT_TRUE(Publish(*handle, b_, i / 3, "b"));
      }
    }
    handle->Consume(&a_, {.auto_settle = true, .prefetch = 1000});
  });
  EXPECT_TRUE(Await([&] { return a_.bodies.size() == 400; }));
  EXPECT_TRUE(Await([&] { return a_.confirmed == 300 && b_.confirmed == 100; }));
  On([&](Shard&) { handle.reset(); });
}

TEST_F(SessionHandlesTest, MessagesOfAnAbandonedConsumerAreReturned) {
  std::shared_ptr<QueueHandle> handle;
  On([&](Shard&) {
    handle = handles_->Open(queue_);
    for (uint64_t i = 0; i < 10; ++i) Publish(*handle, a_, i, "m");
    const ConsumerNumber number = handle->Consume(&a_, {.prefetch = 5});
    handle->Abandon(number);  // Before the first delivery: no messages are reported.
    handle->Consume(&b_, {.prefetch = 100});
  });
  EXPECT_TRUE(Await([&] { return b_.bodies.size() == 10; }));
  On([&](Shard&) {
    EXPECT_THAT(a_.bodies, IsEmpty());
    EXPECT_THAT(a_.ends, IsEmpty());
    handle.reset();
  });
}

TEST_F(SessionHandlesTest, CancelledConsumerMaySettleHeldMessages) {
  std::shared_ptr<QueueHandle> handle;
  ConsumerNumber number;
  On([&](Shard&) {
    handle = handles_->Open(queue_);
    Publish(*handle, a_, 1, "m");
    number = handle->Consume(&a_, {.prefetch = 5});
  });
  EXPECT_TRUE(Await([&] { return a_.bodies.size() == 1; }));
  On([&](Shard&) { handle->Cancel(number); });
  EXPECT_TRUE(Await([&] { return a_.ends.size() == 1; }));
  On([&](Shard&) {
    EXPECT_THAT(a_.ends, ElementsAre(ConsumerEnd::kCancelled));
    handle->Settle(number, queue::Verdict::kSettle, {.first = a_.keys[0], .last = a_.keys[0]});
    handle->Get(&b_, true);
  });
  EXPECT_TRUE(Await([&] { return b_.gots == 1; }));
  On([&](Shard&) {
    EXPECT_THAT(b_.bodies, IsEmpty());
    handle.reset();
  });
}

TEST_F(SessionHandlesTest, GetsAreAnsweredInOrder) {
  std::shared_ptr<QueueHandle> handle;
  On([&](Shard&) {
    handle = handles_->Open(queue_);
    Publish(*handle, a_, 1, "first");
    Publish(*handle, a_, 2, "second");
    handle->Get(&a_, false);
    handle->Get(&b_, false);
    handle->Forget(static_cast<QueueGetter*>(&a_));
  });
  EXPECT_TRUE(Await([&] { return b_.gots == 1; }));
  On([&](Shard&) {
    EXPECT_EQ(a_.gots, 0);
    EXPECT_THAT(b_.bodies, ElementsAre("second"));
    EXPECT_EQ(b_.left, 0u);
    handle->Get(&a_, true);
  });
  EXPECT_TRUE(Await([&] { return a_.gots == 1; }));
  On([&](Shard&) {
    EXPECT_THAT(a_.bodies, ElementsAre("first"));
    handle.reset();
  });
}

TEST_F(SessionHandlesTest, DeletedQueueEndsConsumersAndRefusesMessages) {
  std::shared_ptr<QueueHandle> handle;
  On([&](Shard&) {
    handle = handles_->Open(queue_);
    handle->Consume(&a_, {.prefetch = 5});
  });
  EXPECT_TRUE(Await([&] { return a_.attached == 1; }));
  ASSERT_THAT(cluster_[1].DeleteQueue(GroupId(kGroup), {NodeId(1)}), IsOk());
  EXPECT_TRUE(Await([&] { return a_.ends.size() == 1; }));
  On([&](Shard&) {
    EXPECT_THAT(a_.ends, ElementsAre(ConsumerEnd::kQueueGone));
    EXPECT_TRUE(handle->IsGone());
    EXPECT_TRUE(Publish(*handle, b_, 1, "m"));
    b_.calling = true;
    handle->Consume(&b_, {});
    handle->Get(&b_, true);
    const ConsumerNumber abandoned = handle->Consume(&a_, {});
    handle->Abandon(abandoned);
    b_.calling = false;
  });
  EXPECT_TRUE(Await([&] { return b_.refused == 1 && b_.gots == 1 && b_.ends.size() == 1; }));
  On([&](Shard&) {
    EXPECT_TRUE(b_.got_gone);
    EXPECT_EQ(a_.ends.size(), 1u);
    handle.reset();
  });
}

TEST_F(SessionHandlesTest, FastPublisherIsNotifiedWhenThereIsSpace) {
  QueueHandleConfig config;
  config.session.unresolved_messages_max = 10;
  Begin(config);
  std::shared_ptr<QueueHandle> handle;
  On([&](Shard&) {
    handle = handles_->Open(queue_);
    for (uint64_t i = 0; i < 10; ++i) EXPECT_TRUE(Publish(*handle, a_, i, "m"));
    EXPECT_FALSE(Publish(*handle, a_, 10, "m"));
    EXPECT_FALSE(Publish(*handle, a_, 10, "m"));
    EXPECT_FALSE(Publish(*handle, b_, 0, "m"));
    handle->Forget(static_cast<QueuePublisher*>(&b_));
  });
  EXPECT_TRUE(Await([&] { return a_.rooms > 0 && a_.confirmed == 10; }));
  On([&](Shard&) {
    EXPECT_EQ(a_.rooms, 1);
    EXPECT_EQ(b_.rooms, 0);
    handle.reset();
  });
}

TEST_F(SessionHandlesTest, OversizedMessageIsRefused) {
  QueueHandleConfig config;
  config.session.message_bytes_max = 100;
  Begin(config);
  std::shared_ptr<QueueHandle> handle;
  On([&](Shard&) {
    handle = handles_->Open(queue_);
    EXPECT_TRUE(Publish(*handle, a_, 1, std::string(101, 'x')));
    EXPECT_TRUE(Publish(*handle, a_, 2, std::string(100, 'x')));
  });
  EXPECT_TRUE(Await([&] { return a_.confirmed == 1 && a_.refused == 1; }));
  On([&](Shard&) { handle.reset(); });
}

TEST_F(SessionHandlesTest, IdleHandleEndsAndCanBeReopened) {
  QueueHandleConfig config;
  config.idle_max = absl::ZeroDuration();
  Begin(config);
  On([&](Shard&) {
    Publish(*handles_->Open(queue_), a_, 1, "m");
    EXPECT_EQ(handles_->handles(), 1u);
    handles_->Tick();  // The published message has no outcome yet.
    EXPECT_EQ(handles_->handles(), 1u);
  });
  EXPECT_TRUE(Await([&] {
    handles_->Tick();
    return handles_->handles() == 0;
  }));
  On([&](Shard&) {
    EXPECT_EQ(a_.confirmed, 1u);
    handles_->Open(queue_)->Get(&b_, true);
  });
  EXPECT_TRUE(Await([&] { return b_.gots == 1; }));
  EXPECT_THAT(b_.bodies, ElementsAre("m"));
}

// A session that is opened while the shard processes events is flushed too.
TEST_F(SessionHandlesTest, CallbackMayOpenAHandle) {
  ASSERT_THAT(cluster_.Declare(kGroup + 1, {}, {}, Durability::kInMemory), IsOk());
  auto other = std::make_shared<cluster::Queue>(*queue_);
  other->group = GroupId(kGroup + 1);
  class Forwarder final : public QueuePublisher {
   public:
    Forwarder(SessionHandles* handles, std::shared_ptr<const cluster::Queue> queue)
        : handles_(handles), queue_(std::move(queue)) {}
    void OnOutcome(QueueHandle& handle, PublishTicket ticket, PublishTicket, PublishOutcome::Kind,
                   queue::Refusal) override {
      outcomes.push_back(ticket.value());
      if (handle.queue()->group == queue_->group) return;
      handles_->Open(queue_)->Publish(this, PublishTicket(2), {}, {});
    }
    void OnRoom(QueueHandle&) override {}
    std::vector<uint64_t> outcomes;

   private:
    SessionHandles* const handles_;
    const std::shared_ptr<const cluster::Queue> queue_;
  };
  Forwarder forwarder(handles_.get(), other);
  std::shared_ptr<QueueHandle> handle;
  On([&](Shard&) {
    handle = handles_->Open(queue_);
    handle->Publish(&forwarder, PublishTicket(1), {}, {});
  });
  EXPECT_TRUE(Await([&] { return forwarder.outcomes.size() == 2; }));
  On([&](Shard&) { handle.reset(); });
}

}  // namespace
}  // namespace warren::broker
