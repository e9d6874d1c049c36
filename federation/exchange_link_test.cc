#include "federation/exchange_link.h"

#include <algorithm>
#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "base/rng.h"
#include "federation/testing/test_cluster.h"

namespace warren::federation {
namespace {

using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;
using testing::TestCluster;

class ExchangeLinkTest : public ::testing::Test {
 protected:
  ExchangeLinkTest() {
    for (TestCluster* const cluster : {&east_, &west_}) cluster->DeclareExchange("x");
    west_.DeclareQueue("q");
  }
  void Run() { TestCluster::Run({&east_, &west_}); }
  void Publish(std::string_view key, const amqp::Properties& properties = {}) {
    east_.client->Publish(1, "x", key, "body", properties);
    Run();
  }
  bool HasQueue(const std::string& name) {
    return east_.server.directory.Find("/", name) != nullptr;
  }
  bool HasExchange(const std::string& name) {
    return east_.server.directory.catalog().state().FindExchange("/", name) != nullptr;
  }

  TestCluster east_{"east"};
  TestCluster west_{"west"};
};

TEST_F(ExchangeLinkTest, CopiesMessagesThatMatchLocalBindings) {
  west_.Bind("x", "q", "a.*");
  const auto& link = west_.LinkExchange(&east_, "x", {});
  ASSERT_TRUE(link.run->is_running) << link.run->failure.value_or(absl::OkStatus());
  amqp::Properties properties;
  properties.headers = amqp::Table{{"h", 1}};
  properties.user_id = "guest";
  Publish("a.b", properties);
  Publish("b.b");
  const auto message = west_.Get("q");
  ASSERT_TRUE(message);
  EXPECT_EQ(message->exchange, "x");
  EXPECT_EQ(message->routing_key, "a.b");
  EXPECT_EQ(message->body, "body");
  EXPECT_EQ(message->properties.user_id, std::nullopt);
  EXPECT_EQ(
      message->properties.headers->ToText(),
      "{h: 1, x-received-from: [{uri: \"amqp://source\", exchange: \"x\", redelivered: false, "
      "cluster-name: \"east\", vhost: \"/\"}]}");
  EXPECT_FALSE(west_.Get("q"));
  EXPECT_EQ(east_.server.Ready("federation: x -> west"), 0u);
}

TEST_F(ExchangeLinkTest, TheRateIsLimited) {
  west_.Bind("x", "q", "#");
  Upstream upstream;
  upstream.rate_limit = 20;
  west_.LinkExchange(&east_, "x", upstream);
  for (int i = 0; i < 50; ++i) east_.client->Publish(1, "x", "k", "body");
  Run();
  EXPECT_LE(west_.server.Ready("q"), 3U);
  for (int i = 0; i < 100; ++i) TestCluster::Pass({&east_, &west_}, absl::Milliseconds(10));
  EXPECT_GE(west_.server.Ready("q"), 18U);
  EXPECT_LE(west_.server.Ready("q"), 24U);
}

// The rate limit wakes the link during its set-up, when the internal exchange may not exist yet.
TEST_F(ExchangeLinkTest, ALinkWithARateLimitAndABacklogConnectsAgain) {
  west_.Bind("x", "q", "#");
  west_.latency = absl::Milliseconds(10);
  Upstream upstream;
  upstream.rate_limit = 1000;
  for (int connection = 0; connection < 4; ++connection) {
    const auto& link = west_.LinkExchange(&east_, "x", upstream);
    ASSERT_TRUE(link.run->is_running) << link.run->failure.value_or(absl::OkStatus());
    west_.incoming.clear();
    for (int i = 0; i < 300; ++i) east_.client->Publish(1, "x", "k", "body");
  }
}

TEST_F(ExchangeLinkTest, UpstreamBindingIsRemovedWithTheLastLocalOne) {
  west_.DeclareQueue("r");
  west_.LinkExchange(&east_, "x", {});
  Run();
  EXPECT_THAT(east_.BindingsFrom("x"), IsEmpty());
  west_.Bind("x", "q", "k");
  west_.Bind("x", "r", "k");
  Run();
  EXPECT_THAT(east_.BindingsFrom("x"), SizeIs(1));
  const auto unbind = [this](const char* queue) {
    west_.client->Call<amqp::QueueUnbindOk>(
        1, amqp::QueueUnbind{.queue = queue, .exchange = "x", .routing_key = "k"});
    Run();
  };
  unbind("q");
  EXPECT_THAT(east_.BindingsFrom("x"), SizeIs(1));
  unbind("r");
  EXPECT_THAT(east_.BindingsFrom("x"), IsEmpty());
}

TEST_F(ExchangeLinkTest, BindingsToExchangesArePropagated) {
  west_.DeclareExchange("inner");
  west_.Bind("inner", "q", "#");
  west_.client->Call<amqp::ExchangeBindOk>(
      1, amqp::ExchangeBind{.destination = "inner", .source = "x", .routing_key = "k"});
  west_.LinkExchange(&east_, "x", {});
  Publish("k");
  EXPECT_EQ(west_.server.Ready("q"), 1u);
}

TEST_F(ExchangeLinkTest, ANewLinkDeliversWaitingMessagesAndReplacesBindings) {
  west_.Bind("x", "q", "old");
  west_.Bind("x", "q", "kept");
  west_.LinkExchange(&east_, "x", {});
  EXPECT_TRUE(HasExchange("federation: x -> west A"));
  west_.incoming.clear();
  east_.client->Publish(1, "x", "kept", "1");
  EXPECT_EQ(east_.server.Ready("federation: x -> west"), 1u);
  west_.client->Call<amqp::QueueUnbindOk>(
      1, amqp::QueueUnbind{.queue = "q", .exchange = "x", .routing_key = "old"});
  const auto& link = west_.LinkExchange(&east_, "x", {});
  ASSERT_TRUE(link.run->is_running);
  EXPECT_FALSE(HasExchange("federation: x -> west A"));
  EXPECT_TRUE(HasExchange("federation: x -> west B"));
  EXPECT_THAT(east_.BindingsFrom("x"), SizeIs(1));
  Run();
  EXPECT_EQ(west_.server.Ready("q"), 1u);
}

// The exchange B works, and an interrupted set-up has left the exchange A without bindings.
class InterruptedSetUpTest : public ExchangeLinkTest {
 protected:
  InterruptedSetUpTest() {
    west_.Bind("x", "q", "old");
    for (int connection = 0; connection < 2; ++connection) {
      west_.LinkExchange(&east_, "x", {});
      west_.incoming.clear();
    }
    east_.DeclareExchange("federation: x -> west A");
  }
};

TEST_F(InterruptedSetUpTest, ASecondFailureKeepsTheBindings) {
  east_.server.backend.Forbid(broker::Right::kRead, "x");
  EXPECT_FALSE(west_.LinkExchange(&east_, "x", {}).run->is_running);
  Publish("old");
  EXPECT_EQ(east_.server.Ready("federation: x -> west") + west_.server.Ready("q"), 1u);
}

TEST_F(InterruptedSetUpTest, TheNextSetUpRemovesOutdatedBindings) {
  west_.Bind("x", "q", "new");
  west_.client->Call<amqp::QueueUnbindOk>(
      1, amqp::QueueUnbind{.queue = "q", .exchange = "x", .routing_key = "old"});
  const auto& link = west_.LinkExchange(&east_, "x", {});
  ASSERT_TRUE(link.run->is_running);
  TestCluster::Pass({&east_, &west_}, absl::Minutes(3));
  ASSERT_THAT(east_.BindingsFrom("x"), SizeIs(1));
  EXPECT_EQ(east_.BindingsFrom("x").front()->key, "new");
  EXPECT_FALSE(HasExchange("federation: x -> west B"));
  Publish("new");
  EXPECT_EQ(west_.server.Ready("q"), 1u);
}

// The interrupted set-up has bound both exchanges, and its deletion of one of them is on its way.
class LateDeletionTest : public InterruptedSetUpTest,
                         public ::testing::WithParamInterface<const char*> {};
INSTANTIATE_TEST_SUITE_P(Suffixes, LateDeletionTest, ::testing::Values("A", "B"));

TEST_P(LateDeletionTest, LosesNoMessage) {
  const std::string a = "federation: x -> west A";
  east_.Bind(a, "federation: x -> west", "#");
  east_.client->Call<amqp::ExchangeBindOk>(
      1, amqp::ExchangeBind{.destination = a, .source = "x", .routing_key = "old"});
  ASSERT_TRUE(west_.LinkExchange(&east_, "x", {}).run->is_running);
  TestCluster::Pass({&east_, &west_}, absl::Seconds(30));
  const std::string late = std::string("federation: x -> west ") + GetParam();
  east_.client->Call<amqp::ExchangeDeleteOk>(1, amqp::ExchangeDelete{.exchange = late});
  Publish("old");
  EXPECT_EQ(east_.server.Ready("federation: x -> west") + west_.server.Ready("q"), 1u);
}

TEST_F(ExchangeLinkTest, EachMessageArrivesOnceWhateverFails) {
  constexpr int kSteps = 3000;
  west_.Bind("x", "q", "#");
  west_.LinkExchange(&east_, "x", {});
  std::vector<std::string> sent;
  std::vector<std::string> arrived;
  base::Rng random(1);
  for (int step = 0; step < kSteps || (arrived.size() < sent.size() && step < 2 * kSteps); ++step) {
    links::testing::TestRun& run = *west_.incoming.front().run;
    const links::End end = random.Below(2) == 0 ? links::End::kSource : links::End::kDestination;
    const uint64_t choice = step < kSteps ? random.Below(10) : 0;  // No more faults in the end.
    if (choice <= 1) {
      run.Pass(absl::Seconds(1));
      while (const auto message = west_.Get("q")) arrived.push_back(message->body);
    } else if (choice <= 5) {
      east_.client->Publish(1, "x", "k", sent.emplace_back(std::to_string(sent.size())));
    } else if (choice <= 7) {
      run.Step(end);
    } else if (choice == 8) {
      run.Cut(end);
    }
    if (choice != 9 && !run.IsOver()) continue;
    west_.incoming.clear();  // Another node takes the link over.
    west_.LinkExchange(&east_, "x", {});
  }
  EXPECT_GT(sent.size(), 1000U);
  std::sort(sent.begin(), sent.end());
  std::sort(arrived.begin(), arrived.end());
  EXPECT_EQ(arrived, sent);
}

TEST_F(ExchangeLinkTest, DeletionRemovesWhatTheLinkHasDeclared) {
  west_.Bind("x", "q", "k");
  west_.LinkExchange(&east_, "x", {});
  west_.incoming.clear();  // The connection is lost; nothing was removed.
  EXPECT_TRUE(HasQueue("federation: x -> west"));
  EXPECT_TRUE(HasExchange("federation: x -> west A"));
  for (int time = 0; time < 2; ++time) {  // The second time, there is nothing left to remove.
    const auto& removal = west_.RemoveExchangeLink(&east_, "x");
    Run();
    EXPECT_TRUE(removal.run->is_finished);
    EXPECT_FALSE(HasQueue("federation: x -> west"));
    EXPECT_FALSE(HasExchange("federation: x -> west A"));
    EXPECT_FALSE(HasExchange("federation: x -> west B"));
    EXPECT_THAT(east_.BindingsFrom("x"), IsEmpty());
  }
}

TEST_F(ExchangeLinkTest, DeclaresMissingUpstreamObjects) {
  west_.DeclareExchange("new");
  west_.DeclareQueue("n");
  west_.Bind("new", "n", "#");
  Upstream upstream;
  upstream.expires_ms = 60'000;
  upstream.message_ttl_ms = 5000;
  upstream.queue_type = cluster::QueueType::kClassic;
  const auto& link = west_.LinkExchange(&east_, "new", upstream);
  ASSERT_TRUE(link.run->is_running) << link.run->failure.value_or(absl::OkStatus());
  const auto queue = east_.server.directory.Find("/", "federation: new -> west");
  ASSERT_NE(queue, nullptr);
  EXPECT_EQ(queue->type, cluster::QueueType::kClassic);
  EXPECT_EQ(queue->config.message_ttl, 5 * queue::kSecond);
  east_.client->Publish(1, "new", "k", "body");
  Run();
  EXPECT_EQ(west_.server.Ready("n"), 1u);
}

TEST_F(ExchangeLinkTest, AnExistingQueueKeepsItsSettings) {
  Upstream classic;
  classic.queue_type = cluster::QueueType::kClassic;  // As RabbitMQ declares it.
  west_.LinkExchange(&east_, "x", classic);
  west_.incoming.clear();
  EXPECT_TRUE(west_.LinkExchange(&east_, "x", {}).run->is_running);
}

TEST_F(ExchangeLinkTest, ARefusedDeclarationFailsTheLink) {
  east_.server.backend.Forbid(broker::Right::kConfigure, "federation: x -> west");
  const auto& link = west_.LinkExchange(&east_, "x", {});
  EXPECT_FALSE(link.run->is_running);
  ASSERT_TRUE(link.run->failure);
  EXPECT_THAT(link.run->failure->ToString(), HasSubstr("cannot declare the upstream queue"));
}

TEST_F(ExchangeLinkTest, TheUpstreamQueueHasNoDeliveryLimit) {
  west_.LinkExchange(&east_, "x", {});
  EXPECT_EQ(east_.server.directory.Find("/", "federation: x -> west")->config.delivery_limit,
            std::nullopt);
}

TEST_F(ExchangeLinkTest, WarrenReportsTheDeletionOfTheUpstreamExchangeAtOnce) {
  auto& link = west_.LinkExchange(&east_, "x", {});
  east_.client->Call<amqp::ExchangeDeleteOk>(1, amqp::ExchangeDelete{.exchange = "x"});
  east_.DeclareExchange("x");
  Run();
  EXPECT_TRUE(link.run->IsOver());  // The next attempt binds it.
}

TEST_F(ExchangeLinkTest, ARemovedUpstreamBindingIsRestoredWithinASecond) {
  west_.Bind("x", "q", "k");
  auto& link = west_.LinkExchange(&east_, "x", {});
  TestCluster::Pass({&west_}, absl::Seconds(10));
  const auto binding = east_.BindingsFrom("x").at(0);
  east_.client->Call<amqp::ExchangeUnbindOk>(
      1, amqp::ExchangeUnbind{.destination = binding->destination,
                              .source = "x",
                              .routing_key = "k",
                              .arguments = amqp::TableView(binding->arguments.bytes())});
  ASSERT_THAT(east_.BindingsFrom("x"), IsEmpty());
  Run();
  TestCluster::Pass({&west_}, absl::Seconds(1));
  Publish("k");
  EXPECT_EQ(west_.server.Ready("q"), 1u);
  EXPECT_FALSE(link.run->failure);
}

// The internal exchange is deleted with its last binding.
TEST_F(ExchangeLinkTest, UnbindingTheUpstreamQueueFailsTheLinkWithinASecond) {
  auto& link = west_.LinkExchange(&east_, "x", {});
  TestCluster::Pass({&west_}, absl::Seconds(10));
  east_.client->Call<amqp::QueueUnbindOk>(
      1,
      amqp::QueueUnbind{.queue = "federation: x -> west", .exchange = "federation: x -> west A"});
  Run();
  TestCluster::Pass({&west_}, absl::Seconds(1));
  EXPECT_TRUE(link.run->failure);  // The next attempt declares and binds it.
}

TEST_F(ExchangeLinkTest, BindsAgainWithinSecondsAtOtherBrokers) {
  links::testing::ImitateRabbitMq(&east_.server);
  west_.Bind("x", "q", "k");
  auto& link = west_.LinkExchange(&east_, "x", {});
  east_.client->Call<amqp::ExchangeDeleteOk>(1, amqp::ExchangeDelete{.exchange = "x"});
  east_.DeclareExchange("x");
  EXPECT_THAT(east_.BindingsFrom("x"), IsEmpty());
  TestCluster::Pass({&west_}, absl::Seconds(4));
  EXPECT_FALSE(link.run->failure);
  EXPECT_THAT(east_.BindingsFrom("x"), SizeIs(1));
  EXPECT_EQ(link.run->backlog(), 0u);
  east_.client->Call<amqp::ExchangeDeleteOk>(1, amqp::ExchangeDelete{.exchange = "x"});
  TestCluster::Pass({&west_}, absl::Seconds(4));
  EXPECT_TRUE(link.run->failure);  // The next attempt declares it.
}

TEST_F(ExchangeLinkTest, AFullQueueGivesOtherQueuesNoCopies) {
  links::testing::ImitateRabbitMq(&east_.server);
  const std::string arguments =
      amqp::EncodeTable({{"x-max-length", 1}, {"x-overflow", "reject-publish"}});
  west_.client->Call<amqp::QueueDeclareOk>(
      1, amqp::QueueDeclare{
             .queue = "full", .durable = true, .arguments = amqp::TableView(arguments)});
  for (const char* const queue : {"q", "full"}) west_.Bind("x", queue, "k");
  auto& link = west_.LinkExchange(&east_, "x", {});
  for (int i = 0; i < 3; ++i) Publish("k");
  for (int i = 0; i < 130; ++i) link.run->Pass(absl::Seconds(1));
  EXPECT_THAT(link.run->status().last_error, HasSubstr("'full'"));
  for (int i = 0; i < 3; ++i) {
    EXPECT_TRUE(west_.Get("full"));
    link.run->Pass(absl::Seconds(1));
  }
  EXPECT_EQ(west_.server.Ready("q"), 3u);
  EXPECT_EQ(link.run->counters().settled, 3u);
}

TEST_F(ExchangeLinkTest, ARefusedMessageFollowsAChangedBinding) {
  const std::string arguments =
      amqp::EncodeTable({{"x-max-length", 0}, {"x-overflow", "reject-publish"}});
  west_.client->Call<amqp::QueueDeclareOk>(
      1, amqp::QueueDeclare{
             .queue = "full", .durable = true, .arguments = amqp::TableView(arguments)});
  west_.Bind("x", "full", "k");
  auto& link = west_.LinkExchange(&east_, "x", {});
  Publish("k");
  west_.Bind("x", "q", "k");
  west_.client->Call<amqp::QueueDeleteOk>(1, amqp::QueueDelete{.queue = "full"});
  for (int i = 0; i < 2; ++i) link.run->Pass(absl::Seconds(1));
  EXPECT_EQ(west_.server.Ready("q"), 1u);
  EXPECT_EQ(link.run->counters().settled, 1u);
}

TEST_F(ExchangeLinkTest, TheQueueOfAFormerClusterNameIsEmptiedAndDeleted) {
  west_.Bind("x", "q", "k");
  west_.LinkExchange(&east_, "x", {});
  west_.incoming.clear();
  east_.client->Publish(1, "x", "k", "body");
  const auto& retirement = west_.RetireExchangeLink(&east_, "x");
  EXPECT_THAT(east_.BindingsFrom("x"), IsEmpty());
  for (int i = 0; i < 3; ++i) retirement.run->Pass(absl::Seconds(1));
  EXPECT_TRUE(retirement.run->is_finished);
  EXPECT_EQ(west_.server.Ready("q"), 1u);
  EXPECT_FALSE(HasQueue("federation: x -> west"));
}

TEST_F(ExchangeLinkTest, AQueueThatAnotherClusterUsesIsNotRetired) {
  west_.Bind("x", "q", "k");
  west_.LinkExchange(&east_, "x", {});
  EXPECT_FALSE(west_.RetireExchangeLink(&east_, "x").run->is_finished);
  EXPECT_EQ(east_.BindingsFrom("x").size(), 1u);
}

TEST_F(ExchangeLinkTest, ClustersWithTheSameNameAreReported) {
  auto& link = west_.LinkExchange(&east_, "x", {});
  link.run->Pass(absl::Seconds(4));  // Until its first check.
  TestCluster twin("west");
  twin.DeclareExchange("x");
  twin.LinkExchange(&east_, "x",
                    {});  // Its set-up deletes the internal exchange of the first link.
  link.run->Run();
  link.run->Pass(absl::Seconds(1));
  ASSERT_TRUE(link.run->failure);
  EXPECT_THAT(link.run->failure->ToString(), HasSubstr("does another cluster have the same name?"));
}

TEST_F(ExchangeLinkTest, AnotherConsumerOfTheUpstreamQueueIsReported) {
  auto& link = west_.LinkExchange(&east_, "x", {});
  east_.client->Call<amqp::BasicConsumeOk>(
      1, amqp::BasicConsume{.queue = "federation: x -> west", .consumer_tag = "other"});
  const auto pass = [&link](int seconds) {
    for (int i = 0; i < seconds; ++i) link.run->Pass(absl::Seconds(1));
  };
  pass(10);
  EXPECT_EQ(link.run->logic().Problem(), "");
  pass(20);
  EXPECT_THAT(link.run->logic().Problem(), HasSubstr("does another cluster have the same name?"));
  east_.client->Call<amqp::BasicCancelOk>(1, amqp::BasicCancel{.consumer_tag = "other"});
  pass(10);
  EXPECT_EQ(link.run->logic().Problem(), "");
}

TEST_F(ExchangeLinkTest, ServersWithoutTheExchangeTypeGetAFanout) {
  const auto features = std::make_shared<UpstreamFeatures>();
  features->lacks_exchange_type = true;
  west_.Bind("x", "q", "k");
  west_.LinkExchange(&east_, "x", {}, features);
  const amqp::Table hop = {{"cluster-name", "west"}, {"vhost", "/"}};
  amqp::Properties been_here;
  been_here.headers = amqp::Table{{"x-received-from", amqp::Array{hop}}};
  Publish("k", been_here);
  Publish("k");
  EXPECT_EQ(west_.server.Ready("q"), 1u);  // The link has dropped `been_here`.
  EXPECT_EQ(east_.server.Ready("federation: x -> west"), 0u);
}

// Three clusters that are linked in a ring, a tree or a mesh.
class FederationRingTest : public ::testing::Test {
 protected:
  // Links must be destroyed before the clusters that they refer to.
  ~FederationRingTest() override {
    for (TestCluster* const cluster : all_) cluster->incoming.clear();
  }
  void Link(const std::vector<std::pair<TestCluster*, TestCluster*>>& pairs, uint16_t hops_max) {
    for (TestCluster* const cluster : all_) {
      cluster->DeclareExchange("x");
      cluster->DeclareQueue("q");
      cluster->Bind("x", "q", "#");
    }
    for (const auto& [from, to] : pairs) {
      Upstream upstream;
      upstream.hops_max = hops_max;
      ASSERT_TRUE(to->LinkExchange(from, "x", upstream).run->is_running);
    }
    TestCluster::Run(all_);
  }
  // How many copies of a message each cluster gets.
  std::vector<uint64_t> Copies() {
    a_.client->Publish(1, "x", "k", "body");
    TestCluster::Run(all_);
    std::vector<uint64_t> copies;
    for (TestCluster* const cluster : all_) copies.push_back(cluster->server.Ready("q"));
    return copies;
  }

  TestCluster a_{"a"}, b_{"b"}, c_{"c"};
  const std::vector<TestCluster*> all_ = {&a_, &b_, &c_};
};

TEST_F(FederationRingTest, ARingDeliversOneCopyToEachCluster) {
  Link({{&a_, &b_}, {&b_, &c_}, {&c_, &a_}}, 2);
  EXPECT_THAT(Copies(), ::testing::ElementsAre(1, 1, 1));
}

TEST_F(FederationRingTest, HopsAreLimited) {
  Link({{&a_, &b_}, {&b_, &c_}, {&c_, &a_}}, 1);
  EXPECT_THAT(Copies(), ::testing::ElementsAre(1, 1, 0));
}

TEST_F(FederationRingTest, ATreeDeliversToAllLeaves) {
  Link({{&a_, &b_}, {&a_, &c_}}, 1);
  EXPECT_THAT(Copies(), ::testing::ElementsAre(1, 1, 1));
}

TEST_F(FederationRingTest, AFullMeshDeliversOneCopy) {
  Link({{&a_, &b_}, {&a_, &c_}, {&b_, &a_}, {&b_, &c_}, {&c_, &a_}, {&c_, &b_}}, 1);
  EXPECT_THAT(Copies(), ::testing::ElementsAre(1, 1, 1));
}

TEST_F(FederationRingTest, MessagesOfTwoUpstreamsAreNotTakenForDuplicates) {
  Link({{&a_, &c_}, {&b_, &c_}}, 1);
  b_.client->Publish(1, "x", "k", "body");
  EXPECT_THAT(Copies(), ::testing::ElementsAre(1, 1, 2));
}

}  // namespace
}  // namespace warren::federation
