#include "broker/events/catalog_events.h"

#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "cluster/catalog/catalog.h"

namespace warren::broker {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class CatalogEventsTest : public ::testing::Test {
 protected:
  CatalogEventsTest() {
    std::vector<cluster::Change> all;
    catalog_.Describe(&all);
    now_ = Topology::Empty()->With(all);
  }

  // Returns the events for all commands together, for example "queue.deleted {name: "q", vhost:
  // "/"}".
  std::vector<std::string> Build(const std::vector<cluster::Command>& commands) {
    std::vector<cluster::Change> changes;
    for (const cluster::Command& command : commands) {
      EXPECT_FALSE(catalog_.Apply(command, &changes).error);
    }
    const auto before = std::exchange(now_, now_->With(changes));
    std::vector<std::string> texts;
    for (const Event& event : EventsOf(before, changes)) {
      texts.push_back(event.name + " " + event.properties.ToText());
    }
    return texts;
  }
  std::vector<std::string> Names(const std::vector<cluster::Command>& commands) {
    std::vector<std::string> names = Build(commands);
    for (std::string& name : names) name.resize(name.find(' '));
    return names;
  }

  static cluster::DeclareQueue Queue(const std::string& name) {
    cluster::DeclareQueue declare;
    declare.vhost = "/";
    declare.name = name;
    declare.members = {cluster::NodeId(1)};
    declare.user = "ann";
    return declare;
  }
  static cluster::PutPolicy Policy(const std::string& key, const amqp::Value& value) {
    cluster::PutPolicy put;
    put.policy.vhost = "/";
    put.policy.name = "p";
    put.policy.pattern = ".*";
    put.policy.definition.Set(key, value);
    return put;
  }
  static cluster::DeclareExchange Exchange(const std::string& name) {
    cluster::DeclareExchange declare;
    declare.vhost = "/";
    declare.name = name;
    return declare;
  }
  static cluster::PutUser User(const std::string& name) {
    cluster::PutUser put;
    put.name = name;
    return put;
  }
  static cluster::PutVhost Vhost(const std::string& name) {
    cluster::PutVhost put;
    put.name = name;
    return put;
  }

  cluster::Catalog catalog_;
  std::shared_ptr<const Topology> now_;
};

TEST_F(CatalogEventsTest, QueueChangesAreNotCreations) {
  EXPECT_THAT(
      Names({Queue("q"), Policy("max-length", 5)}),
      ::testing::UnorderedElementsAre("queue.created", "policy.set", "queue.policy.updated"));
  EXPECT_THAT(Names({Policy("max-length", 6)}),
              ::testing::UnorderedElementsAre("policy.set", "queue.policy.updated"));
  EXPECT_THAT(Names({cluster::DeletePolicy{.vhost = "/", .name = "p"}}),
              ::testing::UnorderedElementsAre("policy.cleared", "queue.policy.cleared"));
  EXPECT_THAT(Build({Queue("q"), Queue("r")}),
              ElementsAre(HasSubstr("{name: \"r\", vhost: \"/\", type: \"classic\"")));
  EXPECT_THAT(Names({cluster::DeleteQueue{"/", "q", {}}, Queue("q")}),
              ElementsAre("queue.deleted", "queue.created"));
}

TEST_F(CatalogEventsTest, ActingUserAppliesUntilTheNextOne) {
  std::vector<cluster::Change> changes = {cluster::ActingUser{"root"}};
  catalog_.Apply(User("a"), &changes);
  changes.emplace_back(cluster::ActingUser());
  catalog_.Apply(User("b"), &changes);
  const std::vector<Event> events = EventsOf(now_, changes);
  ASSERT_EQ(events.size(), 2u);
  EXPECT_EQ(events[0].properties.ToText(), R"({name: "a", user_who_performed_action: "root"})");
  EXPECT_EQ(events[1].properties.ToText(), R"({name: "b"})");
}

TEST_F(CatalogEventsTest, ExchangeChangesAreNotCreations) {
  const cluster::DeclareExchange declare = Exchange("x");
  EXPECT_THAT(Names({declare, Policy("alternate-exchange", "amq.fanout")}),
              ElementsAre("exchange.created", "policy.set"));
  EXPECT_THAT(Names({cluster::DeletePolicy{.vhost = "/", .name = "p"}}),
              ElementsAre("policy.cleared"));
  const cluster::DeleteExchange gone{.vhost = "/", .name = "x"};
  EXPECT_THAT(Names({gone, declare, gone}),
              ElementsAre("exchange.deleted", "exchange.created", "exchange.deleted"));
}

TEST_F(CatalogEventsTest, BindingEventsContainBothEnds) {
  cluster::Binding binding;
  binding.vhost = "/";
  binding.source = "amq.topic";
  binding.destination = "q";
  binding.key = "a.*";
  EXPECT_THAT(
      Build({Queue("q"), cluster::AddBinding{binding}, cluster::RemoveBinding{binding}}),
      ElementsAre(HasSubstr("queue.created"),
                  "binding.created {source_name: \"amq.topic\", source_kind: \"exchange\", "
                  "destination_name: \"q\", destination_kind: \"queue\", routing_key: \"a.*\", "
                  "arguments: {}, vhost: \"/\"}",
                  HasSubstr("binding.deleted")));
}

TEST_F(CatalogEventsTest, UserEventsContainNoPasswords) {
  cluster::PutUser with_password = User("ann");
  with_password.password = cluster::PasswordHash{cluster::HashAlgorithm::kSha256, "hush"};
  cluster::PutUser without_password = User("ann");
  without_password.password = cluster::PasswordHash();
  cluster::PutUser with_tags = User("ann");
  with_tags.tags = {"monitoring"};
  EXPECT_THAT(Build({with_password}), ElementsAre("user.created {name: \"ann\"}"));
  EXPECT_THAT(Build({with_tags, without_password, with_password, cluster::DeleteUser{"ann"}}),
              ElementsAre("user.tags.set {name: \"ann\", tags: [\"monitoring\"]}",
                          "user.password.cleared {name: \"ann\"}",
                          "user.password.changed {name: \"ann\"}", "user.deleted {name: \"ann\"}"));
}

TEST_F(CatalogEventsTest, ParameterEventsContainNoValues) {
  const std::string value = R"({"src-uri": "amqp://ann:hush@there"})";
  EXPECT_THAT(Build({cluster::PutParameter{{"/", "shovel", "s", value}}}),
              ElementsAre("parameter.set {name: \"s\", component: \"shovel\", vhost: \"/\"}"));
  EXPECT_THAT(Names({cluster::DeleteParameter{"/", "shovel", "s"}}),
              ElementsAre("parameter.cleared"));
}

TEST_F(CatalogEventsTest, PermissionEventsReportDifferences) {
  const cluster::Permission all{
      .user = "ann", .vhost = "/", .configure = "", .write = "w", .read = ".*"};
  const cluster::TopicPermission topic{
      .user = "ann", .vhost = "/", .exchange = "amq.topic", .write = "a", .read = "b"};
  EXPECT_THAT(Names({User("ann"), cluster::PutPermission{all}}),
              ElementsAre("user.created", "permission.created"));
  EXPECT_THAT(Names({cluster::PutTopicPermission{topic}}), ElementsAre("topic.permission.created"));
  EXPECT_THAT(Names({cluster::ClearPermission{"ann", "/"}}), ElementsAre("permission.deleted"));
  EXPECT_THAT(Build({cluster::ClearTopicPermission{"ann", "/", {}}}),
              ElementsAre("topic.permission.deleted {user: \"ann\", vhost: \"/\", "
                          "exchange: \"amq.topic\"}"));
}

TEST_F(CatalogEventsTest, VhostEventsIncludeItsContent) {
  EXPECT_THAT(Names({Vhost("v")}), Contains("vhost.created"));
  EXPECT_THAT(Names({cluster::SetVhostLimits{"v", {7, {}}}}), ElementsAre("vhost.limits.set"));
  EXPECT_THAT(Names({cluster::SetVhostLimits{"v", {}}}), ElementsAre("vhost.limits.cleared"));
  cluster::PutVhost traced = Vhost("v");
  traced.tracing = true;
  EXPECT_THAT(Names({traced}), IsEmpty());
  const std::vector<std::string> gone = Names({cluster::DeleteVhost{"v"}});
  EXPECT_THAT(gone, Contains("exchange.deleted"));
  EXPECT_EQ(gone.back(), "vhost.deleted");
}

}  // namespace
}  // namespace warren::broker
