#include "broker/broker.h"

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "broker/access/principal.h"
#include "broker/local_client.h"
#include "broker/ports/link_extensions.h"
#include "protocols/amqp091/testing/node_client.h"
#include "replication/log/disk/testing/temp_dir.h"
#include "replication/testing/test_cluster.h"
#include "tests/support/status_matchers.h"

namespace warren::broker {
namespace {

using ::testing::HasSubstr;
using testing::NodeClient;
using ::warren::testing::IsOk;

class BrokerTest : public ::testing::Test {
 protected:
  BrokerTest() {
    config_.first_users.push_back(
        {.name = "guest", .password = base::Secret("guest"), .tags = {"administrator"}});
    config_.alarms.disk_free_absolute = 0;
    config_.alarms.memory_relative = 0;
  }
  ~BrokerTest() override { Stop(); }

  void Start(uint32_t protocol_max = replication::kProtocolMax) {
    replication::NodeConfig node;
    node.protocol_max = protocol_max;
    node.directory = directory_.File("node");
    node.cluster = "test";
    node.name = "node-1";
    node.shards = 2;
    node.log.segment_bytes = 8 << 20;
    node.log.disk_free_min = 0;
    node.log.reserve_bytes = 1 << 20;
    auto opened = Broker::Open(config_, std::move(node), {});
    ASSERT_THAT(opened.status(), IsOk());
    broker_ = *std::move(opened);
  }
  void Stop() {
    clients_.clear();
    broker_.reset();
  }
  NodeClient& Connect(NodeClient::Options options = {}) {
    clients_.push_back(std::make_unique<NodeClient>(broker_.get(), options));
    EXPECT_TRUE(clients_.back()->Open());
    return *clients_.back();
  }
  static void Declare(NodeClient& client, std::string_view name, amqp::Table arguments = {},
                      bool exclusive = false, bool auto_delete = false) {
    const std::string encoded = amqp::EncodeTable(arguments);
    amqp::QueueDeclare declare;
    declare.queue = name;
    declare.durable = true;
    declare.exclusive = exclusive;
    declare.auto_delete = auto_delete;
    declare.arguments = amqp::TableView(encoded);
    client.Call<amqp::QueueDeclareOk>(declare);
  }
  static void Consume(NodeClient& client, std::string_view queue, bool no_ack = true) {
    amqp::BasicConsume consume;
    consume.queue = queue;
    consume.consumer_tag = "c";
    consume.no_ack = no_ack;
    client.Call<amqp::BasicConsumeOk>(consume);
  }
  static bool Await(const std::function<bool()>& holds) {
    return replication::TestCluster::Await(holds);
  }
  uint64_t Queues() { return broker_->Collect().queues; }

  log::TempDir directory_;
  BrokerConfig config_;
  std::unique_ptr<Broker> broker_;
  std::vector<std::unique_ptr<NodeClient>> clients_;
};

TEST_F(BrokerTest, MessageIsDeliveredOnAnotherShardAndSurvivesARestart) {
  Start();
  NodeClient& publisher = Connect({.shard = 0});
  Declare(publisher, "q");
  publisher.Call<amqp::ConfirmSelectOk>(amqp::ConfirmSelect{});
  publisher.Publish("", "q", "kept");
  EXPECT_EQ(publisher.Expect<amqp::BasicAck>().delivery_tag, 1u);
  Stop();
  Start();
  NodeClient& consumer = Connect({.shard = 1});
  Consume(consumer, "q");
  EXPECT_EQ(consumer.Expect<amqp::BasicDeliver>().routing_key, "q");
  EXPECT_EQ(consumer.TakeContent().body, "kept");
  EXPECT_TRUE(Await([&] { return broker_->Collect().of_queues.ready == 0; }));
}

// The queue "in" has two messages. Acknowledgements wait for ever, unless something sends them.
class WaitingAcknowledgementTest : public BrokerTest {
 protected:
  void SetUp() override {
    config_.handles.session.settle_delay = absl::Hours(1);
    config_.handles.idle_max = absl::Hours(1);
    Start();
    client_ = &Connect();
    Declare(*client_, "in", {{"x-queue-type", "quorum"}, {"x-consumer-timeout", 1'000'000'000}});
    for (int i = 0; i < 2; ++i) client_->Publish("", "in", "m");
    ASSERT_TRUE(Await([&] { return Sums().ready == 2; }));
  }
  QueueSums Sums() { return broker_->Collect().of_queues; }

  NodeClient* client_ = nullptr;
};

TEST_F(WaitingAcknowledgementTest, GetWithoutAcknowledgementRemovesTheMessageBeforeItsAnswer) {
  client_->Call<amqp::BasicGetOk>(amqp::BasicGet{.queue = "in", .no_ack = true});
  EXPECT_EQ(Sums().ready, 1u);
  EXPECT_EQ(Sums().unacknowledged, 0u);
}

TEST_F(WaitingAcknowledgementTest, PublishSendsThoseOfItsOwnChannel) {
  Declare(*client_, "out");
  client_->Call<amqp::BasicGetOk>(amqp::BasicGet{.queue = "in"});
  client_->TakeContent();
  client_->Send(1, amqp::BasicAck{.delivery_tag = 1});
  client_->Publish("", "out", "result");
  EXPECT_TRUE(Await([&] { return Sums().unacknowledged == 0; }));
}

TEST_F(WaitingAcknowledgementTest, PublishSendsThoseOfAllChannelsAndQueues) {
  Declare(*client_, "other", {{"x-queue-type", "quorum"}, {"x-consumer-timeout", 1'000'000'000}});
  client_->Publish("", "other", "m");
  uint16_t channel = 1;
  for (const char* const queue : {"in", "other"}) {
    client_->Send(++channel, amqp::ChannelOpen{});
    client_->Expect<amqp::ChannelOpenOk>();
    client_->Send(channel, amqp::BasicGet{.queue = queue});
    client_->Expect<amqp::BasicGetOk>();
    client_->TakeContent();
    client_->Send(channel, amqp::BasicAck{.delivery_tag = 1});
  }
  client_->Call<amqp::BasicQosOk>(amqp::BasicQos{});
  ASSERT_EQ(Sums().unacknowledged, 2u);
  client_->Publish("", "nowhere", "result");
  EXPECT_TRUE(Await([&] { return Sums().unacknowledged == 0; }));
}

TEST_F(WaitingAcknowledgementTest, LocalClientClosesAfterTheQueueHasRemovedItsMessages) {
  LocalClient local(broker_.get(), Peer(), NodePrincipal(), "/");
  std::optional<LocalClient::Received> message;
  ASSERT_FALSE(local.Get("in", &message).has_value());
  ASSERT_TRUE(message.has_value());
  local.Acknowledge(message->delivery_tag);
  ASSERT_TRUE(local.Get("missing", &message).has_value());  // A refusal changes nothing.
  local.Close();
  EXPECT_EQ(Sums().unacknowledged, 0u);
  EXPECT_EQ(Sums().ready, 1u);
}

TEST_F(BrokerTest, UnknownUsersAreRefused) {
  Start();
  NodeClient stranger(broker_.get(), {.password = "wrong"});
  EXPECT_FALSE(stranger.Open());
  NodeClient far(broker_.get(), {.is_remote = true});
  EXPECT_FALSE(far.Open());
  Connect();
  const Totals totals = broker_->Collect();
  EXPECT_EQ(totals.counters.logins_accepted, 1u);
  EXPECT_EQ(totals.counters.logins_refused, 2u);
  ASSERT_THAT(broker_->PutAdministrator("root", base::Secret("secret")), IsOk());
  Connect({.user = "root", .password = "secret", .is_remote = true});
  std::vector<ConnectionRow> rows = broker_->ListConnections();
  EXPECT_EQ(std::count_if(rows.begin(), rows.end(),
                          [](const ConnectionRow& row) { return row.user == "root"; }),
            1);
}

TEST_F(BrokerTest, FullNodeRefusesConnections) {
  config_.limits.connections_max = 1;
  Start();
  Connect();
  {
    NodeClient second(broker_.get(), {.shard = 1});
    EXPECT_FALSE(second.Open());  // The client gets the reason.
    EXPECT_EQ(second.Expect<amqp::ConnectionClose>().reply_code, 530);
  }
  const Counters counters = broker_->Collect().counters;
  EXPECT_EQ(counters.connections_opened, 1u);
  EXPECT_EQ(counters.connections_closed, 0u);
  EXPECT_EQ(counters.channels_opened, 1u);
  clients_.clear();
  Connect({.shard = 1});
}

// A declaration may be carried out late, because it was sent to the catalog again.
TEST_F(BrokerTest, AnExclusiveQueueThatIsDeclaredAfterTheEndOfItsConnectionIsDeleted) {
  Start();
  NodeClient& client = Connect();
  const auto declare = [this](const char* name, uint64_t connection) {
    const replication::NodeIdentity& self = broker_->node().identity();
    cluster::DeclareQueue command;
    command.vhost = "/";
    command.name = name;
    command.members = {self.node};
    command.exclusive = cluster::ExclusiveOwner{
        .node = self.node, .incarnation = self.incarnation, .connection = connection};
    return broker_->Submit(command);
  };
  const uint64_t connection = broker_->ListConnections().front().id;
  ASSERT_THAT(declare("of a client", connection), IsOk());
  ASSERT_THAT(declare("of no client", connection + 100), IsOk());
  EXPECT_TRUE(Await([&] { return Queues() == 1; }));
  client.Disconnect();
  EXPECT_TRUE(Await([&] { return Queues() == 0; }));
}

TEST_F(BrokerTest, ExclusiveQueuesEndWithTheirConnection) {
  Start();
  NodeClient& client = Connect();
  Declare(client, "mine", {}, true);
  EXPECT_EQ(Queues(), 1u);
  client.Disconnect();
  EXPECT_TRUE(Await([&] { return Queues() == 0; }));
}

TEST_F(BrokerTest, AutoDeleteQueuesEndWithTheirLastConsumer) {
  Start();
  NodeClient& client = Connect();
  Declare(client, "q", {}, false, true);
  Consume(client, "q");
  EXPECT_EQ(Queues(), 1u);
  amqp::BasicCancel cancel;
  cancel.consumer_tag = "c";
  client.Call<amqp::BasicCancelOk>(cancel);
  EXPECT_TRUE(Await([&] { return Queues() == 0; }));
}

TEST_F(BrokerTest, ConsumersAreNotifiedOfADeletedQueue) {
  Start();
  NodeClient& consumer = Connect({.shard = 0});
  Declare(consumer, "q");
  Consume(consumer, "q");
  NodeClient& other = Connect({.shard = 1});
  amqp::QueueDelete gone;
  gone.queue = "q";
  other.Call<amqp::QueueDeleteOk>(gone);
  EXPECT_EQ(consumer.Expect<amqp::BasicCancel>().consumer_tag, "c");
}

TEST_F(BrokerTest, DeadLettersAreRouted) {
  Start();
  NodeClient& client = Connect();
  Declare(client, "target");
  Declare(client, "source",
          {{"x-dead-letter-exchange", ""},
           {"x-dead-letter-routing-key", "target"},
           {"x-message-ttl", int64_t{1}}});
  amqp::Properties properties;
  properties.headers = {{"mine", 1}, {"CC", amqp::Array{"nobody"}}};
  properties.expiration = "5000";
  client.Publish("", "source", "dies", properties);
  Consume(client, "target");
  EXPECT_EQ(client.Expect<amqp::BasicDeliver>().routing_key, "target");
  const NodeClient::Content dead = client.TakeContent();
  EXPECT_EQ(dead.body, "dies");
  EXPECT_FALSE(dead.properties.expiration.has_value());
  const amqp::Table& headers = *dead.properties.headers;
  EXPECT_EQ(headers.Find("CC"), nullptr);
  EXPECT_EQ(*headers.Find("x-first-death-reason"), amqp::Value("expired"));
  const amqp::Table& death = *headers.Find("x-death")->AsArray()->at(0).AsTable();
  EXPECT_EQ(*death.Find("queue"), amqp::Value("source"));
  EXPECT_EQ(*death.Find("original-expiration"), amqp::Value("5000"));
  EXPECT_EQ(*death.Find("routing-keys"), amqp::Value(amqp::Array{"source", "nobody"}));
}

TEST_F(BrokerTest, AtLeastOnceDeadLettersWaitForTheirExchange) {
  Start();
  NodeClient& client = Connect();
  Declare(client, "target");
  Declare(client, "source",
          {{"x-queue-type", "quorum"},
           {"x-dead-letter-exchange", "later"},
           {"x-dead-letter-routing-key", "k"},
           {"x-dead-letter-strategy", "at-least-once"},
           {"x-overflow", "reject-publish"},
           {"x-message-ttl", int64_t{1}}});
  client.Publish("", "source", "waits");
  EXPECT_TRUE(Await([&] { return broker_->Collect().counters.dead_letters_unroutable > 0; }));
  EXPECT_EQ(broker_->Collect().of_queues.dead_letters, 1u);
  amqp::ExchangeDeclare declare;
  declare.exchange = "later";
  declare.type = "fanout";
  client.Call<amqp::ExchangeDeclareOk>(declare);
  amqp::QueueBind bind;
  bind.queue = "target";
  bind.exchange = "later";
  client.Call<amqp::QueueBindOk>(bind);
  Consume(client, "target");
  client.Expect<amqp::BasicDeliver>();
  EXPECT_EQ(client.TakeContent().body, "waits");
  EXPECT_TRUE(Await([&] { return broker_->Collect().of_queues.dead_letters == 0; }));
}

TEST_F(BrokerTest, AutomaticDeadLetterCyclesEnd) {
  Start();
  NodeClient& client = Connect();
  Declare(client, "q",
          {{"x-dead-letter-exchange", ""},
           {"x-dead-letter-routing-key", "q"},
           {"x-message-ttl", int64_t{1}}});
  client.Publish("", "q", "turns");
  EXPECT_TRUE(Await([&] { return broker_->Collect().counters.dead_letters_unroutable == 1; }));
  EXPECT_EQ(broker_->losses().deaths().classic[1].Sum(), 1u);
}

TEST_F(BrokerTest, RepliesReachAnotherShard) {
  Start();
  NodeClient& asks = Connect({.shard = 0});
  NodeClient& answers = Connect({.shard = 1});
  Declare(answers, "service");
  Consume(answers, "service");
  Consume(asks, "amq.rabbitmq.reply-to");
  amqp::Properties properties;
  properties.reply_to = "amq.rabbitmq.reply-to";
  asks.Publish("", "service", "question", properties);
  answers.Expect<amqp::BasicDeliver>();
  const NodeClient::Content question = answers.TakeContent();
  answers.Publish("", *question.properties.reply_to, "answer");
  asks.Expect<amqp::BasicDeliver>();
  EXPECT_EQ(asks.TakeContent().body, "answer");
}

TEST_F(BrokerTest, AlarmBlocksPublishersUntilItEnds) {
  config_.alarms.memory_absolute = 1;
  config_.alarms.interval = absl::ZeroDuration();
  Start();
  NodeClient& client = Connect();
  Declare(client, "q");
  client.Publish("", "q", "before");
  const auto tick = [&] {
    for (replication::ShardNo no = 0; no < 2; ++no) {
      broker_->node().Do(no, [&](replication::Shard&) { broker_->on(no).Tick(); });
    }
  };
  tick();
  EXPECT_EQ(client.Expect<amqp::ConnectionBlocked>().reason, "low on memory");
  EXPECT_TRUE(broker_->Collect().alarms.memory);
}

TEST_F(BrokerTest, DeletingAUserClosesItsConnections) {
  Start();
  ASSERT_THAT(broker_->PutAdministrator("root", base::Secret("secret")), IsOk());
  NodeClient& client = Connect({.shard = 1, .user = "root", .password = "secret"});
  ASSERT_THAT(broker_->Submit(cluster::DeleteUser{.name = "root"}), IsOk());
  const auto close = client.Expect<amqp::ConnectionClose>();
  EXPECT_EQ(close.reply_code, 320);
  EXPECT_EQ(close.reply_text, "CONNECTION_FORCED - user 'root' was deleted");
}

TEST_F(BrokerTest, StoppingTheNodeIsAnnounced) {
  Start();
  NodeClient& client = Connect();
  EXPECT_TRUE(broker_->IsReady());
  broker_->Stop(absl::ZeroDuration());
  EXPECT_FALSE(broker_->IsReady());
  const auto close = client.Expect<amqp::ConnectionClose>();
  EXPECT_EQ(close.reply_code, 320);
  const NodeClient late(broker_.get(), {});
  EXPECT_TRUE(late.IsRefused());
  client.Send(0, amqp::ConnectionCloseOk{});
  EXPECT_TRUE(client.AwaitOver());
  client.Disconnect();
  broker_->Stop(absl::Minutes(1));
}

TEST_F(BrokerTest, LaterBoundQueueGetsTheExchangesHistory) {
  Start();
  NodeClient& client = Connect();
  const std::string arguments = amqp::EncodeTable({{"x-recent-history-length", int64_t{2}}});
  amqp::ExchangeDeclare declare;
  declare.exchange = "recent";
  declare.type = "x-recent-history";
  declare.arguments = amqp::TableView(arguments);
  client.Call<amqp::ExchangeDeclareOk>(declare);
  for (const char* body : {"1", "2", "3"}) client.Publish("recent", "", body);
  Declare(client, "q");
  amqp::QueueBind bind;
  bind.queue = "q";
  bind.exchange = "recent";
  client.Call<amqp::QueueBindOk>(bind);
  Consume(client, "q");
  for (const char* body : {"2", "3"}) {
    client.Expect<amqp::BasicDeliver>();
    EXPECT_EQ(client.TakeContent().body, body);
  }
}

TEST_F(BrokerTest, TotalsIncludeAllShards) {
  Start();
  for (replication::ShardNo shard = 0; shard < 2; ++shard) {
    NodeClient& client = Connect({.shard = shard});
    Declare(client, shard == 0 ? "a" : "b");
    client.Publish("", shard == 0 ? "a" : "b", "12345");
  }
  EXPECT_TRUE(Await([&] { return broker_->Collect().of_queues.ready == 2; }));
  const Totals totals = broker_->Collect();
  EXPECT_EQ(totals.of_queues.ready_bytes, 10u);
  EXPECT_EQ(totals.connections, 2u);
  EXPECT_EQ(totals.channels, 2u);
  EXPECT_EQ(totals.counters.published, 2u);
  EXPECT_EQ(totals.counters.queues_created, 2u);
  EXPECT_EQ(broker_->ListQueues().size(), 2u);
}

TEST_F(BrokerTest, DeletedQueuesAreCounted) {
  Start();
  const auto deleted = [this] { return broker_->Collect().counters.queues_deleted; };
  NodeClient& client = Connect();
  Declare(client, "exclusive", {}, true);
  Declare(client, "unused", {}, false, true);
  Consume(client, "unused");
  client.Disconnect();
  EXPECT_TRUE(Await([&] { return deleted() == 2; })) << deleted();
  Declare(Connect(), "plain");
  ASSERT_THAT(broker_->Submit(cluster::DeleteVhost{.name = "/"}), IsOk());
  EXPECT_TRUE(Await([&] { return deleted() == 3; })) << deleted();
}

TEST_F(BrokerTest, ALinkMovesBetweenShardsAndLeavesItsAutoDeleteQueue) {
  Start();
  ASSERT_TRUE(Await([&] { return SupportsLinks(*broker_->topology()); }));
  NodeClient& client = Connect();
  Declare(client, "q", {}, false, true);
  client.Call<amqp::ExchangeDeclareOk>(amqp::ExchangeDeclare{.exchange = "x", .type = "fanout"});
  client.Publish("", "q", "held");
  const std::string arguments = amqp::EncodeTable(
      {{std::string(kLinkArgument), "link"}, {std::string(kLinkExchangeArgument), "x"}});
  const auto start_link = [&](replication::ShardNo shard) -> NodeClient& {
    NodeClient& link = Connect({.shard = shard});
    link.Call<amqp::BasicConsumeOk>(
        amqp::BasicConsume{.queue = "q", .arguments = amqp::TableView(arguments)});
    link.Expect<amqp::BasicDeliver>();
    link.TakeContent();
    return link;
  };
  NodeClient& old = start_link(0);
  NodeClient& next = start_link(1);
  old.Expect<amqp::BasicCancel>();
  old.Send(1, amqp::BasicAck{.delivery_tag = 1});
  client.Call<amqp::ExchangeDeleteOk>(amqp::ExchangeDelete{.exchange = "x"});
  next.Expect<amqp::BasicCancel>();
  next.Disconnect();
  EXPECT_TRUE(Await([&] { return broker_->Collect().of_queues.ready == 1; }));
  start_link(0);
}

TEST_F(BrokerTest, LinksAreAnnouncedOnlyWithTheProtocolThatSupportsThem) {
  for (const uint32_t protocol : {2u, 3u}) {
    Start(protocol);
    ASSERT_TRUE(Await([&] { return broker_->topology()->settings().protocol == protocol; }));
    {
      NodeClient client(broker_.get(), {});
      client.SendBytes(amqp::kProtocolHeader);
      const amqp::TableView properties = client.Expect<amqp::ConnectionStart>().server_properties;
      EXPECT_EQ(properties.bytes().find(kLinksCapability) != std::string_view::npos, protocol == 3);
    }
    Stop();
  }
}

}  // namespace
}  // namespace warren::broker
