#include "federation/provider.h"

#include <utility>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "cluster/catalog/catalog.h"
#include "cluster/catalog/records/federation_name.h"
#include "cluster/parameters/upstream.h"
#include "federation/upstream_objects.h"

namespace warren::federation {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

class FederationProviderTest : public ::testing::Test {
 protected:
  FederationProviderTest() {
    cluster::PutVhost vhost;
    vhost.name = "v";
    Do(vhost);
    Put("up", R"({"uri": "amqp://u:secret@a", "max-hops": 2, "prefetch-count": 7})");
  }

  void Do(const cluster::Command& command) {
    std::vector<cluster::Change> changes;
    const cluster::Outcome outcome = catalog_.Apply(command, &changes);
    ASSERT_TRUE(outcome.ok()) << outcome.error->text;
    topology_ = topology_->With(changes);
  }
  void Put(std::string name, std::string value,
           std::string component = cluster::kUpstreamComponent) {
    cluster::PutParameter put;
    put.parameter.vhost = "v";
    put.parameter.component = std::move(component);
    put.parameter.name = std::move(name);
    put.parameter.value_json = std::move(value);
    Do(put);
  }
  void Federate(amqp::Table definition, std::string pattern = "^x") {
    cluster::PutPolicy put;
    put.policy = {.vhost = "v",
                  .name = "p",
                  .pattern = std::move(pattern),
                  .definition = std::move(definition)};
    Do(put);
  }
  void DeclareExchange(std::string name, bool internal = false) {
    cluster::DeclareExchange declare;
    declare.vhost = "v";
    declare.name = std::move(name);
    declare.type = "topic";
    declare.internal = internal;
    Do(declare);
  }
  void DeclareQueue(std::string name, amqp::Table arguments = {}) {
    cluster::DeclareQueue declare;
    declare.vhost = "v";
    declare.name = std::move(name);
    declare.arguments = std::move(arguments);
    declare.members = {cluster::NodeId(1)};
    Do(declare);
  }
  void Bind(std::string queue) {
    cluster::AddBinding add;
    add.binding.vhost = "v";
    add.binding.source = "x";
    add.binding.destination = std::move(queue);
    Do(add);
  }

  std::vector<links::LinkSpec> List() { return provider_.List(topology_); }
  std::vector<std::string> Names() {
    std::vector<std::string> names;
    for (const links::LinkSpec& spec : List()) names.push_back(spec.id.name);
    return names;
  }

  cluster::Catalog catalog_;
  std::shared_ptr<const broker::Topology> topology_ = broker::Topology::Empty();
  FederationProvider provider_{{.cluster_name = [](const broker::Topology&) { return "here"; },
                                .find_bindings =
                                    [this](const std::string& vhost, const std::string& exchange) {
                                      return catalog_.state().FindVhost(vhost)->bindings.FromSource(
                                          exchange);
                                    },
                                .observe_demand = {}}};
};

TEST_F(FederationProviderTest, APolicyLinksExchangesAndQueues) {
  DeclareExchange("x");
  DeclareExchange("other");
  DeclareQueue("x");
  EXPECT_THAT(List(), IsEmpty());
  Federate({{"federation-upstream", "up"}});
  EXPECT_THAT(Names(), ElementsAre("exchange/x/up/x", "queue/x/up/x"));

  const links::LinkSpec spec = List().front();
  const auto& data = dynamic_cast<const ExchangeLinkData&>(*spec.data);
  EXPECT_EQ(data.upstream.prefetch, 7);
  EXPECT_EQ(data.upstream.hops_max, 2);
  EXPECT_EQ(data.upstream.object, "x");
  EXPECT_EQ(data.cluster, "here");
  EXPECT_EQ(spec.source.uris.front().Reveal(), "amqp://u:secret@a");
  EXPECT_EQ(spec.source.vhost, "v");
  EXPECT_EQ(spec.revision.find("secret"), std::string::npos);
}

TEST_F(FederationProviderTest, SomeObjectsAreNeverFederated) {
  DeclareExchange("x-internal", true);
  DeclareQueue("x-federation", {{"x-internal-purpose", "federation"}});
  cluster::DeclareQueue exclusive;
  exclusive.vhost = "v";
  exclusive.name = "x-exclusive";
  exclusive.exclusive = cluster::ExclusiveOwner{
      .node = cluster::NodeId(1), .incarnation = cluster::Incarnation(1), .connection = 1};
  exclusive.members = {cluster::NodeId(1)};
  Do(exclusive);
  Federate({{"federation-upstream-set", "all"}}, "^x|^$");
  EXPECT_THAT(Names(), IsEmpty());
}

TEST_F(FederationProviderTest, UpstreamsAreChosenBySetOrPattern) {
  DeclareExchange("x");
  Put("down", R"({"uri": "amqp://b"})");
  Federate({{"federation-upstream-set", "all"}});
  EXPECT_THAT(Names(), ElementsAre("exchange/x/down/x", "exchange/x/up/x"));
  Federate({{"federation-upstream-pattern", "^d"}});
  EXPECT_THAT(Names(), ElementsAre("exchange/x/down/x"));
  Federate({{"federation-upstream-set", "s"}});
  EXPECT_THAT(Names(), IsEmpty());
  Put("s", R"([{"upstream": "up", "exchange": "y", "max-hops": 5}, {"upstream": "up"},
               {"upstream": "up"}, {"upstream": "missing"}])",
      cluster::kUpstreamSetComponent);
  EXPECT_THAT(Names(), ElementsAre("exchange/x/up/x", "exchange/x/up/y"));
  EXPECT_EQ(dynamic_cast<const FederationLink&>(*List()[1].data).upstream.hops_max, 5);
}

TEST_F(FederationProviderTest, OnlyBindingsChangeARunningLink) {
  DeclareExchange("x");
  DeclareQueue("q");
  Federate({{"federation-upstream", "up"}});
  const links::LinkSpec first = List().front();
  EXPECT_EQ(List().front().data, first.data);
  Bind("q");
  const links::LinkSpec bound = List().front();
  EXPECT_EQ(bound.revision, first.revision);
  EXPECT_NE(bound.data, first.data);
  EXPECT_EQ(dynamic_cast<const ExchangeLinkData&>(*bound.data).bindings.size(), 1u);
  Put("up", R"({"uri": "amqp://u:other@a", "max-hops": 2, "prefetch-count": 7})");
  EXPECT_NE(List().front().revision, first.revision);
}

TEST_F(FederationProviderTest, ARunningQueueLinkFollowsTheReplicas) {
  DeclareQueue("x", {{"x-queue-type", "quorum"}});
  Federate({{"federation-upstream", "up"}});
  const links::LinkSpec first = List().front();
  EXPECT_EQ(List().front().data, first.data);
  Do(cluster::PlaceQueue{.group = dynamic_cast<const QueueLinkData&>(*first.data).queue->group,
                         .members = {cluster::NodeId(2)}});
  const links::LinkSpec moved = List().front();
  EXPECT_EQ(moved.revision, first.revision);
  EXPECT_THAT(dynamic_cast<const QueueLinkData&>(*moved.data).queue->members,
              ElementsAre(cluster::NodeId(2)));
}

TEST_F(FederationProviderTest, OnlyExchangeLinksHaveUpstreamObjectsToRemove) {
  DeclareExchange("x");
  DeclareQueue("x");
  Federate({{"federation-upstream", "up"}});
  const std::vector<links::LinkSpec> specs = List();
  ASSERT_EQ(specs.size(), 2u);
  ASSERT_NE(specs[0].removal, nullptr);
  EXPECT_EQ(specs[0].removal->id, specs[0].id);
  EXPECT_EQ(specs[0].removal->source.uris.front().Reveal(), "amqp://u:secret@a");
  EXPECT_EQ(specs[1].removal, nullptr);
  Put("up", R"({"uri": "amqp://a", "resource-cleanup-mode": "never"})");
  EXPECT_EQ(List().front().removal, nullptr);
}

TEST_F(FederationProviderTest, AClusterThatHasReplacedAnotherUsesItsUpstreamQueues) {
  DeclareExchange("x");
  Federate({{"federation-upstream", "up"}});
  const links::LinkSpec before = List().front();
  Do(cluster::PutGlobalParameter{{cluster::kFederationNameParameter, R"("former")"}});
  const links::LinkSpec after = List().front();
  const auto& link = static_cast<const FederationLink&>(*after.data);
  EXPECT_EQ(UpstreamQueueName({.uri = "", .cluster = "", .vhost = "v", .object = "x"}, link),
            "federation: x -> former");
  EXPECT_EQ(link.cluster, "here");  // Other clusters put this name into the paths of messages.
  EXPECT_NE(after.revision, before.revision);
  EXPECT_NE(after.source_objects, before.source_objects);
}

TEST_F(FederationProviderTest, APausedLinkNeverDeletesTheUpstreamQueueOfAnotherCluster) {
  DeclareExchange("x");
  Federate({{"federation-upstream", "up"}});
  Put("up", R"({"uri": "amqp://a", "paused": true})");
  EXPECT_EQ(List().front().removal, nullptr);
  EXPECT_EQ(List().front().retirement, nullptr);
  Put("up", R"({"uri": "amqp://a"})");
  ASSERT_FALSE(List().front().is_paused);
  Put("up", R"({"uri": "amqp://a", "paused": true})");
  EXPECT_NE(List().front().removal, nullptr);
  // After a switchover, the other site uses this cluster's own name.
  for (const std::string& name : {List().front().source_objects, std::string("production")}) {
    Do(cluster::PutGlobalParameter{{cluster::kFederationNameParameter, '"' + name + '"'}});
    EXPECT_EQ(List().front().removal, nullptr) << name;
    EXPECT_EQ(List().front().retirement, nullptr) << name;
  }
}

TEST_F(FederationProviderTest, LinksWithinTheClusterHaveThePermissionsOfTheUpstreamsUser) {
  DeclareExchange("x");
  Federate({{"federation-upstream", "up"}});
  cluster::PutParameter put;
  put.parameter = {.vhost = "v",
                   .component = cluster::kUpstreamComponent,
                   .name = "up",
                   .value_json = R"({"uri": "amqp://", "max-hops": 2})",
                   .user = "ann"};
  Do(put);
  const links::LinkSpec spec = List().front();
  EXPECT_EQ(spec.source.user, "ann");
  EXPECT_EQ(spec.destination.user, "ann");
  cluster::PutUser ann;
  ann.name = "ann";
  ann.password.emplace();
  ann.tags = std::vector<std::string>{"administrator"};
  Do(ann);
  EXPECT_EQ(List().front().destination.user, "");
  put.parameter.user = "bob";
  Do(put);
  EXPECT_NE(List().front().revision, spec.revision);
}

TEST_F(FederationProviderTest, OperatorsPauseAndLimitTheLinksOfAnUpstream) {
  DeclareExchange("x");
  DeclareQueue("x");
  Federate({{"federation-upstream", "up"}});
  const std::string revision = List().front().revision;
  Put("up", R"({"uri": "amqp://u:secret@a", "paused": true, "rate-limit": 20})");
  ASSERT_EQ(List().size(), 2U);
  for (const links::LinkSpec& link : List()) {
    EXPECT_TRUE(link.is_paused);
    EXPECT_EQ(dynamic_cast<const FederationLink&>(*link.data).upstream.rate_limit, 20U);
  }
  EXPECT_NE(List().front().revision, revision);
}

TEST_F(FederationProviderTest, AnUpstreamForAllQueuesNeedsNoPolicyAndLinksNoExchanges) {
  DeclareExchange("x");
  DeclareQueue("q");
  DeclareQueue("x");
  Put("all", R"({"uri": "amqp://b", "all-queues": "on-demand"})");
  EXPECT_THAT(Names(), ElementsAre("queue/q/all/q", "queue/x/all/x"));
  Federate({{"federation-upstream-set", "all"}});
  EXPECT_THAT(Names(),
              ElementsAre("exchange/x/up/x", "queue/q/all/q", "queue/x/all/x", "queue/x/up/x"));
}

TEST_F(FederationProviderTest, ADrainingLinkAlwaysHasDemand) {
  DeclareQueue("q");
  Put("all", R"({"uri": "amqp://b", "all-queues": "on-demand"})");
  const std::string revision = List().front().revision;
  Put("all", R"({"uri": "amqp://b", "all-queues": "drain"})");
  const links::LinkSpec link = List().front();
  EXPECT_NE(link.revision, revision);
  const auto& data = dynamic_cast<const QueueLinkData&>(*link.data);
  EXPECT_TRUE(data.observe_demand(*data.queue)->latest());
}

// With no-ack, the link would receive the whole upstream queue at once.
TEST_F(FederationProviderTest, ALinkWithALimitedRateAcknowledgesMessages) {
  DeclareExchange("x");
  Put("up", R"({"uri": "amqp://a", "rate-limit": 20})");
  Put("s", R"([{"upstream": "up", "ack-mode": "no-ack"}])", cluster::kUpstreamSetComponent);
  Federate({{"federation-upstream-set", "s"}});
  ASSERT_EQ(List().size(), 1u);
  EXPECT_EQ(dynamic_cast<const FederationLink&>(*List()[0].data).upstream.ack_mode,
            cluster::LinkAckMode::kOnPublish);
}

// Otherwise a node with an older version would delete the upstream queue with its messages.
TEST_F(FederationProviderTest, ALinkIsNotDeletedWhileItsDefinitionCannotBeRead) {
  DeclareExchange("x");
  Put("s", R"([{"upstream": "up"}])", cluster::kUpstreamSetComponent);
  Federate({{"federation-upstream-set", "s"}});
  ASSERT_THAT(Names(), ElementsAre("exchange/x/up/x"));
  EXPECT_NE(List()[0].make_logic, nullptr);

  Put("up", R"({"uri": "amqp://a", "ack-mode": "new"})");
  std::vector<links::LinkSpec> specs = List();
  ASSERT_EQ(specs.size(), 1u);
  EXPECT_EQ(specs[0].id.name, "exchange/x/up/x");
  EXPECT_EQ(specs[0].make_logic, nullptr);

  Put("up", R"({"uri": "amqp://a"})");
  EXPECT_NE(List().at(0).make_logic, nullptr);
  Put("s", R"([{"upstream": "up", "ack-mode": "new"}])", cluster::kUpstreamSetComponent);
  specs = List();
  ASSERT_EQ(specs.size(), 1u);
  EXPECT_EQ(specs[0].make_logic, nullptr);

  Put("s", R"([{"upstream": "up"}])", cluster::kUpstreamSetComponent);
  ASSERT_EQ(List().size(), 1u);
  Do(cluster::DeleteParameter{
      .vhost = "v", .component = cluster::kUpstreamComponent, .name = "up"});
  EXPECT_THAT(List(), IsEmpty());
}

TEST_F(FederationProviderTest, ShortIdsAreStable) {
  const links::LinkId id = {.component = kComponent, .vhost = "v", .name = "queue/x/up/x"};
  const links::LinkId other = {.component = kComponent, .vhost = "w", .name = "queue/x/up/x"};
  EXPECT_EQ(ShortId(id).size(), 8u);
  EXPECT_EQ(ShortId(id), ShortId(id));
  EXPECT_NE(ShortId(id), ShortId(other));
}

}  // namespace
}  // namespace warren::federation
