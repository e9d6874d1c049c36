#include <algorithm>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "broker/topology/testing/changes.h"
#include "broker/topology/topology.h"

namespace warren::broker {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::UnorderedElementsAre;

std::vector<std::string> Route(const std::shared_ptr<const Topology>& topology,
                               std::string_view exchange, std::vector<std::string_view> keys,
                               cluster::NodeId node = {}) {
  const VhostView& vhost = *topology->FindVhost("/");
  RouteBuffer buffer;
  topology->Route(vhost, *vhost.FindExchange(exchange),
                  {.keys = keys, .properties = nullptr, .random = 0, .local_node = node}, &buffer);
  std::vector<std::string> names;
  for (const QueuePointer* queue : buffer.queues()) names.push_back((*queue)->name);
  return names;
}

TEST(RouteTest, DefaultExchangeFindsQueuesByName) {
  Changes changes;
  changes.Queue("a");
  changes.Queue("b");
  changes.Queue("");
  const auto topology = changes.ToTopology();
  EXPECT_THAT(Route(topology, "", {"a"}), ElementsAre("a"));
  EXPECT_THAT(Route(topology, "", {"c"}), IsEmpty());
  // Keys of CC and BCC.
  EXPECT_THAT(Route(topology, "", {"a", "b", "a", "c"}), ElementsAre("a", "b"));
}

TEST(RouteTest, BindingsLeadToQueuesAndExchanges) {
  Changes changes;
  changes.Exchange("first", "direct");
  changes.Exchange("second", "fanout");
  for (const char* queue : {"a", "b", "c"}) changes.Queue(queue);
  changes.Bind("first", "a", "key");
  changes.BindExchange("first", "second", "key");
  changes.Bind("second", "a", "");
  changes.Bind("second", "b", "");
  const auto topology = changes.ToTopology();
  EXPECT_THAT(Route(topology, "first", {"key"}), UnorderedElementsAre("a", "b"));
  EXPECT_THAT(Route(topology, "first", {"other"}), IsEmpty());
}

TEST(RouteTest, ExchangeCyclesEnd) {
  Changes changes;
  for (const char* exchange : {"x", "y", "z"}) changes.Exchange(exchange, "fanout");
  changes.Queue("q");
  changes.BindExchange("x", "y", "");
  changes.BindExchange("y", "z", "");
  changes.BindExchange("z", "x", "");
  changes.BindExchange("z", "z", "");
  changes.Bind("z", "q", "");
  const auto topology = changes.ToTopology();
  for (const char* exchange : {"x", "y", "z"}) {
    EXPECT_THAT(Route(topology, exchange, {"key"}), ElementsAre("q"));
  }
}

cluster::Exchange WithAlternate(std::string name, std::string alternate) {
  cluster::Exchange exchange = Changes::ExchangeOf(std::move(name), "direct", {});
  exchange.alternate = std::move(alternate);
  return exchange;
}

TEST(RouteTest, AlternateExchangeGetsUnmatchedMessages) {
  Changes changes;
  changes.Exchange(WithAlternate("main", "lost"));
  changes.Exchange("lost", "fanout");
  changes.Queue("a");
  changes.Queue("dead-end");
  changes.Bind("main", "a", "key");
  changes.Bind("lost", "dead-end", "");
  const auto topology = changes.ToTopology();
  EXPECT_THAT(Route(topology, "main", {"key"}), ElementsAre("a"));
  EXPECT_THAT(Route(topology, "main", {"other"}), ElementsAre("dead-end"));
  EXPECT_THAT(Route(topology, "main", {"other", "key"}), ElementsAre("a"));
}

TEST(RouteTest, EachExchangeOfAChainHasItsOwnAlternate) {
  Changes changes;
  changes.Exchange("source", "fanout");
  changes.Exchange(WithAlternate("inner", "lost"));
  changes.Exchange("lost", "fanout");
  changes.Queue("a");
  changes.Queue("b");
  changes.Bind("source", "a", "");
  changes.BindExchange("source", "inner", "");
  changes.Bind("lost", "b", "");
  EXPECT_THAT(Route(changes.ToTopology(), "source", {"key"}), UnorderedElementsAre("a", "b"));
}

TEST(RouteTest, AlreadyFoundDestinationCountsAsAMatch) {
  Changes changes;
  changes.Exchange("source", "fanout");
  changes.Exchange(WithAlternate("inner", "lost"));
  changes.Exchange("lost", "fanout");
  changes.Queue("a");
  changes.Queue("b");
  changes.Bind("source", "a", "");
  changes.BindExchange("source", "inner", "");
  changes.Bind("inner", "a", "key");
  changes.Bind("lost", "b", "");
  EXPECT_THAT(Route(changes.ToTopology(), "source", {"key"}), ElementsAre("a"));
}

TEST(RouteTest, AlternatesMayBeCyclicMissingOrTheDefaultExchange) {
  Changes changes;
  changes.Exchange(WithAlternate("x", "y"));
  changes.Exchange(WithAlternate("y", "x"));
  changes.Exchange(WithAlternate("alone", "missing"));
  changes.Exchange(WithAlternate("by-name", ""));
  changes.Queue("q");
  const auto topology = changes.ToTopology();
  EXPECT_THAT(Route(topology, "x", {"q"}), IsEmpty());
  EXPECT_THAT(Route(topology, "alone", {"q"}), IsEmpty());
  EXPECT_THAT(Route(topology, "by-name", {"q"}), IsEmpty());
}

// Each exchange needs few steps, but a message that passes all of them needs many.
TEST(RouteTest, TooExpensiveMessageIsNotRouted) {
  constexpr int kExchanges = 100;
  Changes changes;
  changes.Queue("q");
  for (int i = 0; i < kExchanges; ++i) changes.Exchange("x" + std::to_string(i), "direct");
  for (int i = 0; i < kExchanges; ++i) {
    const std::string exchange = "x" + std::to_string(i);
    changes.Bind(exchange, "q", "key");
    changes.BindExchange(exchange, "x" + std::to_string(i + 1), "key");
  }
  const auto topology = changes.ToTopology();
  const VhostView& vhost = *topology->FindVhost("/");
  const std::vector<std::string_view> keys(50, "key");
  RouteBuffer buffer;
  const auto route = [&](uint64_t steps_max) {
    topology->Route(vhost, *vhost.FindExchange("x0"), {.keys = keys, .steps_max = steps_max},
                    &buffer);
  };
  route(5'000);
  EXPECT_TRUE(buffer.IsExhausted());
  EXPECT_TRUE(buffer.queues().empty());
  EXPECT_LT(buffer.steps(), 5'200u);
  route(kRouteStepsMax);
  EXPECT_FALSE(buffer.IsExhausted());
  EXPECT_EQ(buffer.queues().size(), 1u);
}

TEST(RouteTest, LocalRandomSelectsLocalQueues) {
  const cluster::NodeId here(1);
  const cluster::NodeId there(2);
  Changes changes;
  changes.Exchange("x", "x-local-random");
  for (const char* name : {"near", "far"}) {
    cluster::Queue queue = Changes::QueueOf(name);
    queue.members = {queue.name == "near" ? here : there};
    changes.Queue(std::move(queue));
    changes.Bind("x", name, "");
  }
  const auto topology = changes.ToTopology();
  EXPECT_THAT(Route(topology, "x", {"key"}, here), ElementsAre("near"));
  EXPECT_THAT(Route(topology, "x", {"key"}, there), ElementsAre("far"));
  EXPECT_THAT(Route(topology, "x", {"key"}, cluster::NodeId(3)), IsEmpty());
}

TEST(RouteTest, DelayedExchangesRouteByTheirDelayedType) {
  Changes changes;
  changes.Exchange("x", "x-delayed-message", {{"x-delayed-type", "topic"}});
  changes.Queue("q");
  changes.Bind("x", "q", "a.*");
  const auto topology = changes.ToTopology();
  EXPECT_THAT(Route(topology, "x", {"a.b"}), ElementsAre("q"));
  const ExchangeView* exchange = topology->FindVhost("/")->FindExchange("x");
  EXPECT_TRUE(exchange->delays());
  EXPECT_EQ(exchange->kind(), ExchangeKind::kTopic);
}

TEST(RouteTest, DelayedExchangesDelayMessagesFromBindings) {
  Changes changes;
  changes.Exchange("x", "fanout");
  changes.Exchange("late", "x-delayed-message", {{"x-delayed-type", "fanout"}});
  changes.Queue("now");
  changes.Queue("later");
  changes.Bind("x", "now", "");
  changes.BindExchange("x", "late", "");
  changes.Bind("late", "later", "");
  const auto topology = changes.ToTopology();
  const VhostView* vhost = topology->FindVhost("/");
  RouteBuffer buffer;
  topology->Route(*vhost, *vhost->FindExchange("x"), {.keys = {}, .stops_at_delays = true},
                  &buffer);
  ASSERT_EQ(buffer.queues().size(), 1u);
  EXPECT_EQ((*buffer.queues()[0])->name, "now");
  ASSERT_EQ(buffer.delaying().size(), 1u);
  EXPECT_EQ(buffer.delaying()[0]->record().name, "late");
  topology->Route(*vhost, *vhost->FindExchange("x"), {}, &buffer);
  EXPECT_EQ(buffer.queues().size(), 2u);
  EXPECT_TRUE(buffer.delaying().empty());
}

}  // namespace
}  // namespace warren::broker
