// The methods queue.* and exchange.*: names, permissions and answers.
#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "broker/testing/in_memory_broker.h"
#include "protocols/amqp091/testing/test_client.h"

namespace warren::broker::amqp091 {
namespace {

using ::testing::HasSubstr;
using testing::InMemoryBroker;
using ::testing::StartsWith;
using testing::TestClient;

class TopologyMethodsTest : public ::testing::Test {
 protected:
  TopologyMethodsTest() : client_(&broker_) {
    client_.Open();
    client_.OpenChannel(1);
  }
  // Returns the text with which the channel was closed, and opens the next one.
  template <typename MethodT>
  std::string Refused(const MethodT& method) {
    const auto close = client_.Call<amqp::ChannelClose>(1, method);
    const std::string text(close.reply_text);
    EXPECT_EQ((amqp::MethodId{close.class_id, close.method_id}), MethodT::kId);
    client_.Send(1, amqp::ChannelCloseOk{});
    client_.OpenChannel(1);
    return text;
  }
  void Declare(std::string_view queue) {
    client_.Call<amqp::QueueDeclareOk>(1, amqp::QueueDeclare{.queue = queue});
  }

  InMemoryBroker broker_;
  TestClient client_;
};

TEST_F(TopologyMethodsTest, DeclareReturnsTheQueuesCounts) {
  const auto made = client_.Call<amqp::QueueDeclareOk>(1, amqp::QueueDeclare{.queue = "q"});
  EXPECT_EQ(made.queue, "q");
  client_.Publish(1, "", "q", "x");
  const auto again = client_.Call<amqp::QueueDeclareOk>(1, amqp::QueueDeclare{.queue = "q"});
  EXPECT_EQ(again.message_count, 1u);
  client_.Call<amqp::BasicConsumeOk>(1, amqp::BasicConsume{.queue = "q"});
  client_.NextMessage();
  const auto passive =
      client_.Call<amqp::QueueDeclareOk>(1, amqp::QueueDeclare{.queue = "q", .passive = true});
  EXPECT_EQ(passive.message_count, 0u);
  EXPECT_EQ(passive.consumer_count, 1u);
}

TEST_F(TopologyMethodsTest, GeneratedQueueNamesAreUnpredictable) {
  const auto made = client_.Call<amqp::QueueDeclareOk>(1, amqp::QueueDeclare{.exclusive = true});
  EXPECT_THAT(std::string(made.queue), StartsWith("amq.gen-"));
  EXPECT_EQ(made.queue.size(), 8u + 22u);
  client_.Call<amqp::QueueBindOk>(1, amqp::QueueBind{.exchange = "amq.direct"});
  client_.Publish(1, "amq.direct", made.queue, "x");
  EXPECT_EQ(broker_.Ready(made.queue), 1u);
}

TEST_F(TopologyMethodsTest, EmptyNameMeansTheLastQueue) {
  EXPECT_EQ(Refused(amqp::QueuePurge{}), "NOT_FOUND - no previously declared queue");
  Declare("q");
  client_.Publish(1, "", "q", "x");
  EXPECT_EQ(client_.Call<amqp::QueuePurgeOk>(1, amqp::QueuePurge{}).message_count, 1u);
  client_.Call<amqp::QueueDeleteOk>(1, amqp::QueueDelete{});
  EXPECT_EQ(broker_.directory.Find("/", "q"), nullptr);
}

TEST_F(TopologyMethodsTest, NoWaitHasNoReply) {
  client_.Send(1, amqp::QueueDeclare{.queue = "q", .nowait = true});
  client_.Send(1, amqp::ExchangeDeclare{.exchange = "x", .type = "direct", .nowait = true});
  client_.Send(1, amqp::QueueBind{.queue = "q", .exchange = "x", .nowait = true});
  client_.Send(1, amqp::QueuePurge{.queue = "q", .nowait = true});
  client_.Send(1, amqp::ExchangeDelete{.exchange = "x", .nowait = true});
  client_.Send(1, amqp::QueueDelete{.queue = "q", .nowait = true});
  EXPECT_TRUE(client_.HearsNothing());
  EXPECT_EQ(broker_.directory.Find("/", "q"), nullptr);
}

TEST_F(TopologyMethodsTest, RedeclarationMustMatch) {
  Declare("q");
  EXPECT_THAT(Refused(amqp::QueueDeclare{.queue = "q", .durable = true}),
              StartsWith("PRECONDITION_FAILED - inequivalent arg 'durable' for queue 'q'"));
  client_.Call<amqp::ExchangeDeclareOk>(1,
                                        amqp::ExchangeDeclare{.exchange = "x", .type = "fanout"});
  EXPECT_THAT(Refused(amqp::ExchangeDeclare{.exchange = "x", .type = "direct"}),
              StartsWith("PRECONDITION_FAILED - inequivalent arg 'type' for exchange 'x'"));
}

TEST_F(TopologyMethodsTest, ReservedNamesAreRefused) {
  EXPECT_EQ(Refused(amqp::QueueDeclare{.queue = "amq.q"}),
            "ACCESS_REFUSED - queue name 'amq.q' contains reserved prefix 'amq.*'");
  EXPECT_EQ(Refused(amqp::ExchangeDeclare{.exchange = "amq.x", .type = "direct"}),
            "ACCESS_REFUSED - exchange name 'amq.x' contains reserved prefix 'amq.*'");
  client_.Call<amqp::ExchangeDeclareOk>(
      1, amqp::ExchangeDeclare{.exchange = "amq.direct", .type = "direct", .durable = true});
}

TEST_F(TopologyMethodsTest, DefaultExchangeCannotBeChanged) {
  Declare("q");
  const std::string text = "ACCESS_REFUSED - operation not permitted on the default exchange";
  EXPECT_EQ(Refused(amqp::QueueBind{.queue = "q", .routing_key = "k"}), text);
  EXPECT_EQ(Refused(amqp::QueueUnbind{.queue = "q", .routing_key = "q"}), text);
  EXPECT_EQ(Refused(amqp::ExchangeDeclare{.type = "direct"}), text);
  EXPECT_EQ(Refused(amqp::ExchangeDelete{}), text);
  EXPECT_EQ(Refused(amqp::ExchangeBind{.destination = "amq.direct", .source = ""}), text);
}

TEST_F(TopologyMethodsTest, ExclusiveQueueBelongsToItsConnection) {
  client_.Call<amqp::QueueDeclareOk>(1, amqp::QueueDeclare{.queue = "mine", .exclusive = true});
  TestClient other(&broker_);
  other.Open();
  for (int i = 0; i < 6; ++i) {
    other.OpenChannel(1);
    if (i == 0) other.Send(1, amqp::QueueDeclare{.queue = "mine", .exclusive = true});
    if (i == 1) other.Send(1, amqp::QueueDeclare{.queue = "mine", .passive = true});
    if (i == 2) other.Send(1, amqp::BasicConsume{.queue = "mine"});
    if (i == 3) other.Send(1, amqp::BasicGet{.queue = "mine"});
    if (i == 4) other.Send(1, amqp::QueueDelete{.queue = "mine"});
    if (i == 5) other.Send(1, amqp::QueueBind{.queue = "mine", .exchange = "amq.direct"});
    const auto close = other.Expect<amqp::ChannelClose>(1);
    EXPECT_EQ(close.reply_code, 405) << i;
    EXPECT_THAT(std::string(close.reply_text),
                StartsWith("RESOURCE_LOCKED - cannot obtain exclusive access to locked queue "
                           "'mine' in vhost '/'"));
    other.Send(1, amqp::ChannelCloseOk{});
  }
}

TEST_F(TopologyMethodsTest, QueueDeletionSupportsConditions) {
  Declare("q");
  client_.Publish(1, "", "q", "x");
  EXPECT_EQ(Refused(amqp::QueueDelete{.queue = "q", .if_empty = true}),
            "PRECONDITION_FAILED - queue 'q' in vhost '/' not empty");
  client_.Call<amqp::BasicConsumeOk>(1, amqp::BasicConsume{.queue = "q"});
  client_.NextMessage();
  EXPECT_EQ(Refused(amqp::QueueDelete{.queue = "q", .if_unused = true}),
            "PRECONDITION_FAILED - queue 'q' in vhost '/' in use");
  EXPECT_EQ(client_.Call<amqp::QueueDeleteOk>(1, amqp::QueueDelete{.queue = "q"}).message_count,
            1u);
  // Deleting a queue that does not exist succeeds.
  client_.Call<amqp::QueueDeleteOk>(1, amqp::QueueDelete{.queue = "q"});
}

TEST_F(TopologyMethodsTest, QueueOfAStoppedNodeIsNotFound) {
  client_.Call<amqp::QueueDeclareOk>(1, amqp::QueueDeclare{.queue = "q", .durable = true});
  broker_.TakeDown("q");
  const char* const text =
      "NOT_FOUND - home node of durable queue 'q' in vhost '/' is down or inaccessible";
  EXPECT_EQ(Refused(amqp::QueueDeclare{.queue = "q", .durable = true}), text);
  EXPECT_EQ(Refused(amqp::QueueDeclare{.queue = "q", .passive = true}), text);
  EXPECT_EQ(Refused(amqp::QueuePurge{.queue = "q"}), text);
  EXPECT_EQ(Refused(amqp::BasicConsume{.queue = "q"}), text);
  EXPECT_EQ(Refused(amqp::BasicGet{.queue = "q"}), text);
  // Commands that only change the record work while the queue is unreachable.
  client_.Call<amqp::QueueBindOk>(1, amqp::QueueBind{.queue = "q", .exchange = "amq.fanout"});
}

TEST_F(TopologyMethodsTest, BindsAndUnbindsQueuesAndExchanges) {
  Declare("q");
  client_.Call<amqp::ExchangeDeclareOk>(1,
                                        amqp::ExchangeDeclare{.exchange = "x", .type = "fanout"});
  client_.Call<amqp::ExchangeBindOk>(
      1, amqp::ExchangeBind{.destination = "x", .source = "amq.direct", .routing_key = "k"});
  client_.Call<amqp::QueueBindOk>(1, amqp::QueueBind{.queue = "q", .exchange = "x"});
  client_.Publish(1, "amq.direct", "k", "1");
  EXPECT_EQ(broker_.Ready("q"), 1u);
  client_.Call<amqp::ExchangeUnbindOk>(
      1, amqp::ExchangeUnbind{.destination = "x", .source = "amq.direct", .routing_key = "k"});
  client_.Publish(1, "amq.direct", "k", "2");
  EXPECT_EQ(broker_.Ready("q"), 1u);
  client_.Call<amqp::QueueUnbindOk>(1, amqp::QueueUnbind{.queue = "q", .exchange = "x"});
  EXPECT_THAT(Refused(amqp::QueueBind{.queue = "q", .exchange = "none"}),
              HasSubstr("NOT_FOUND - no exchange 'none' in vhost '/'"));
}

TEST_F(TopologyMethodsTest, AccessRequestHasNoEffect) {
  client_.Call<amqp::AccessRequestOk>(1, amqp::AccessRequest{.realm = "/data"});
}

TEST_F(TopologyMethodsTest, TransientQueuesCanBeForbidden) {
  broker_.config.permits_transient_queues = false;
  client_.Send(1, amqp::QueueDeclare{.queue = "t"});
  EXPECT_EQ(client_.Expect<amqp::ConnectionClose>(0).reply_code, 541);
}

// ---- Permissions ------------------------------------------------------------------------------

TEST_F(TopologyMethodsTest, EachMethodChecksItsPermission) {
  struct Case {
    Right right;
    std::string resource;
  };
  Declare("q");
  const std::string dead_letters = amqp::EncodeTable({{"x-dead-letter-exchange", "dlx"}});
  const std::string alternate = amqp::EncodeTable({{"alternate-exchange", "ae"}});
  const auto refused_without = [&](Right right, std::string resource, const auto& method) {
    InMemoryBroker broker;
    broker.backend.Forbid(right, resource);
    TestClient client(&broker);
    client.Open();
    client.OpenChannel(1);
    const auto close = client.Call<amqp::ChannelClose>(1, method);
    EXPECT_EQ(close.reply_code, 403) << method.kName;
    EXPECT_THAT(std::string(close.reply_text), HasSubstr(" access to "));
    EXPECT_EQ(broker.directory.asked(), 0u);
  };
  const auto dlx = amqp::QueueDeclare{.queue = "q", .arguments = amqp::TableView(dead_letters)};
  refused_without(Right::kConfigure, "q", amqp::QueueDeclare{.queue = "q"});
  refused_without(Right::kRead, "q", dlx);
  refused_without(Right::kWrite, "dlx", dlx);
  refused_without(Right::kConfigure, "q", amqp::QueueDelete{.queue = "q"});
  refused_without(Right::kRead, "q", amqp::QueuePurge{.queue = "q"});
  refused_without(Right::kWrite, "q", amqp::QueueBind{.queue = "q", .exchange = "amq.direct"});
  refused_without(Right::kRead, "amq.direct",
                  amqp::QueueBind{.queue = "q", .exchange = "amq.direct"});
  refused_without(Right::kWrite, "q", amqp::QueueUnbind{.queue = "q", .exchange = "amq.direct"});
  refused_without(Right::kRead, "amq.direct",
                  amqp::QueueUnbind{.queue = "q", .exchange = "amq.direct"});
  refused_without(Right::kRead, "q", amqp::BasicGet{.queue = "q"});
  refused_without(Right::kRead, "q", amqp::BasicConsume{.queue = "q"});
  refused_without(Right::kConfigure, "x", amqp::ExchangeDeclare{.exchange = "x", .type = "direct"});
  // CVE-2026-67241: permissions for the alternate exchange were not checked.
  refused_without(Right::kRead, "x",
                  amqp::ExchangeDeclare{
                      .exchange = "x", .type = "direct", .arguments = amqp::TableView(alternate)});
  refused_without(Right::kWrite, "ae",
                  amqp::ExchangeDeclare{
                      .exchange = "x", .type = "direct", .arguments = amqp::TableView(alternate)});
  refused_without(Right::kConfigure, "x", amqp::ExchangeDelete{.exchange = "x"});
  refused_without(Right::kWrite, "x",
                  amqp::ExchangeBind{.destination = "x", .source = "amq.direct"});
  refused_without(Right::kRead, "amq.direct",
                  amqp::ExchangeBind{.destination = "x", .source = "amq.direct"});
}

// CVE-2026-57221: no permission was required.
TEST_F(TopologyMethodsTest, PassiveDeclareNeedsAnyPermission) {
  Declare("q");
  const amqp::QueueDeclare look{.queue = "q", .passive = true};
  const amqp::ExchangeDeclare look_there{.exchange = "amq.topic", .passive = true};
  for (const char* name : {"q", "amq.topic"}) {
    broker_.backend.Forbid(Right::kRead, name);
    broker_.backend.Forbid(Right::kConfigure, name);
  }
  client_.Call<amqp::QueueDeclareOk>(1, look);
  client_.Call<amqp::ExchangeDeclareOk>(1, look_there);
  for (const char* name : {"q", "amq.topic"}) broker_.backend.Forbid(Right::kWrite, name);
  broker_.ChangeTopology();
  EXPECT_EQ(client_.Call<amqp::ChannelClose>(1, look).reply_text,
            "ACCESS_REFUSED - configure access to queue 'q' in vhost '/' refused for user 'guest'");
  client_.Send(1, amqp::ChannelCloseOk{});
  client_.OpenChannel(1);
  EXPECT_EQ(client_.Call<amqp::ChannelClose>(1, look_there).reply_code, 403);
}

TEST_F(TopologyMethodsTest, RedeclarationNeedsNoPermissionForItsTargets) {
  const std::string dead_letters = amqp::EncodeTable({{"x-dead-letter-exchange", "dlx"}});
  const amqp::QueueDeclare declare{.queue = "q", .arguments = amqp::TableView(dead_letters)};
  client_.Call<amqp::QueueDeclareOk>(1, declare);
  broker_.backend.Forbid(Right::kWrite, "dlx");
  broker_.ChangeTopology();
  client_.Call<amqp::QueueDeclareOk>(1, declare);
}

}  // namespace
}  // namespace warren::broker::amqp091
