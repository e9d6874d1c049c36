#include "broker/clients/queue_access.h"

#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "broker/testing/in_memory_broker.h"
#include "protocols/amqp091/testing/test_client.h"

namespace warren::broker::queue_access_test {
namespace {

using ::testing::ElementsAre;

// A publisher of a protocol in which each has its own link.
class Link final : public Publisher::Listener {
 public:
  Link(QueueAccess* access, Counters* counters, std::string queue)
      : queue_(std::move(queue)), publisher_(access->SenderFor(counters), this) {}
  ~Link() override { publisher_.Stop(); }

  // Returns whether the next message may follow at once.
  bool Publish() {
    const base::BytesChain body(base::Bytes::Copy("body"));
    EXPECT_FALSE(publisher_.Publish(
        {.exchange = "", .routing_key = queue_, .properties = {"\0\0", 2}, .body = body}));
    return publisher_.state() == Publisher::State::kReady;
  }

  int told_of_room = 0;

 private:
  void OnRoom() override { ++told_of_room; }
  void OnHeldBack(std::vector<QueuePointer>) override { ADD_FAILURE() << "there is no standby"; }
  void OnAccessDecided() override { ADD_FAILURE() << "the backend answers at once"; }
  void FlushLater() override {}

  const std::string queue_;
  Publisher publisher_;
};

// A session of a client, and the queues "one" and "two".
class QueueAccessTest : public ::testing::Test, public QueueAccess::Listener {
 protected:
  QueueAccessTest() {
    for (const char* const name : {"one", "two"}) {
      cluster::DeclareQueue declare;
      declare.vhost = "/";
      declare.name = name;
      declare.members = {cluster::NodeId(1)};
      broker_.Apply(declare);
    }
  }
  void Use(const char* queue, QueueUse::Kind kind) {
    uses_.push_back({.queue = broker_.directory.Find("/", queue).get(), .kind = kind});
  }
  void Forbid(Right right, const char* queue) {
    broker_.backend.Forbid(right, queue);
    broker_.ChangeTopology();
  }

  std::vector<QueueUse> ListUses() const override { return uses_; }
  void OnRevoked(const std::vector<QueueUse>& uses) override {
    for (const QueueUse& use : uses) revoked_.push_back(use.queue->name);
  }
  bool IsOpening() const override { return is_opening_; }

  testing::InMemoryBroker broker_;
  testing::TestClient client_{&broker_};
  const bool is_open_ = client_.Open();
  QueueAccess access_{&client_.connection(), 9, this};
  std::vector<QueueUse> uses_;
  std::vector<std::string> revoked_;
  bool is_opening_ = false;
};

TEST_F(QueueAccessTest, OnePublisherWaitsForRoomWhileTheOtherContinues) {
  broker_.handles.SetRoom(3);
  Link first(&access_, &broker_.counters, "one");
  Link second(&access_, &broker_.counters, "two");
  for (int i = 0; i < 3; ++i) ASSERT_TRUE(first.Publish());
  ASSERT_FALSE(first.Publish());

  for (int i = 0; i < 3; ++i) EXPECT_TRUE(second.Publish());
  EXPECT_EQ(first.told_of_room, 0);

  broker_.Run();
  EXPECT_EQ(first.told_of_room, 1);
  EXPECT_EQ(second.told_of_room, 0);
  EXPECT_EQ(broker_.Ready("one"), 4u);
  EXPECT_EQ(broker_.Ready("two"), 3u);
}

TEST_F(QueueAccessTest, EachUseNeedsItsOwnRight) {
  Use("one", QueueUse::Kind::kReading);
  Use("two", QueueUse::Kind::kWriting);
  Forbid(Right::kWrite, "one");
  Forbid(Right::kRead, "two");
  access_.CheckUses();
  EXPECT_THAT(revoked_, ElementsAre());
  Forbid(Right::kWrite, "two");
  access_.CheckUses();
  EXPECT_THAT(revoked_, ElementsAre("two"));
}

TEST_F(QueueAccessTest, UseThatWasBeingOpenedDuringAChangeIsCheckedAfterwards) {
  is_opening_ = true;
  Forbid(Right::kRead, "one");
  access_.CheckUses();
  Use("one", QueueUse::Kind::kReading);
  is_opening_ = false;
  access_.OnOpened();
  broker_.Run();
  EXPECT_THAT(revoked_, ElementsAre("one"));
}

TEST_F(QueueAccessTest, RefusalPrecedesTheSearchForAStream) {
  Forbid(Right::kRead, "missing");
  EXPECT_TRUE(access_.OpenStream("missing", QueueUse::Kind::kReading, nullptr)->is_refused);
  const auto no_stream = access_.OpenStream("one", QueueUse::Kind::kReading, nullptr);
  EXPECT_FALSE(no_stream->is_refused);
  EXPECT_EQ(no_stream->handle, nullptr);
}

}  // namespace
}  // namespace warren::broker::queue_access_test
