#include "broker/topology/topology.h"

#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "base/rng.h"
#include "broker/topology/testing/changes.h"

namespace warren::broker::topology_test {
namespace {

using ::testing::IsEmpty;
using ::testing::IsNull;
using ::testing::NotNull;
using ::testing::UnorderedElementsAre;

using TopologyPointer = std::shared_ptr<const Topology>;

TopologyPointer With(const TopologyPointer& topology, const Changes& changes) {
  return topology->With(changes.all());
}

std::vector<std::string> Route(const TopologyPointer& topology, std::string_view exchange,
                               std::string_view key) {
  const VhostView& vhost = *topology->FindVhost("/");
  const ExchangeView* view = vhost.FindExchange(exchange);
  if (view == nullptr) return {};
  RouteBuffer buffer;
  topology->Route(vhost, *view,
                  {.keys = {&key, 1}, .properties = nullptr, .random = 0, .local_node = {}},
                  &buffer);
  std::vector<std::string> names;
  for (const QueuePointer* queue : buffer.queues()) names.push_back((*queue)->name);
  return names;
}

TEST(TopologyTest, EmptyTopologyHasNoObjects) {
  const TopologyPointer topology = Topology::Empty();
  EXPECT_THAT(topology->FindVhost("/"), IsNull());
  EXPECT_THAT(topology->FindUser("guest"), IsNull());
  EXPECT_THAT(topology->FindPermission("guest", "/"), IsNull());
  EXPECT_EQ(topology->version(), 0u);
}

TEST(TopologyTest, VersionsIncrease) {
  const TopologyPointer topology = Changes().ToTopology();
  EXPECT_EQ(topology->version(), 1u);
  EXPECT_EQ(topology->With({})->version(), 2u);
}

TEST(TopologyTest, QueuesAndExchangesAreFoundByName) {
  Changes changes;
  changes.Queue("q");
  changes.Exchange("e", "topic");
  const TopologyPointer topology = changes.ToTopology();
  const VhostView& vhost = *topology->FindVhost("/");
  EXPECT_EQ(vhost.record().name, "/");
  ASSERT_THAT(vhost.FindQueue("q"), NotNull());
  EXPECT_EQ((*vhost.FindQueue("q"))->name, "q");
  EXPECT_THAT(vhost.FindQueue("e"), IsNull());
  EXPECT_EQ(vhost.FindExchange("e")->kind(), ExchangeKind::kTopic);
  EXPECT_EQ(vhost.FindExchange("")->kind(), ExchangeKind::kDefault);
  EXPECT_THAT(vhost.FindExchange("q"), IsNull());
  EXPECT_EQ(vhost.queue_count(), 1u);
  EXPECT_EQ(vhost.exchange_count(), 2u);
}

TEST(TopologyTest, OldVersionIsUnchanged) {
  Changes changes;
  changes.Queue("q");
  changes.Queue("r");
  changes.Exchange("e", "topic");
  changes.Bind("e", "q", "a.#");
  const TopologyPointer before = changes.ToTopology();

  Changes more = Changes::Without();
  more.Bind("e", "r", "#");
  more.Unbind("e", "q", "a.#");
  more.QueueGone("q");
  more.Exchange("f", "fanout");
  const TopologyPointer after = With(before, more);
  EXPECT_THAT(Route(before, "e", "a.b"), UnorderedElementsAre("q"));
  EXPECT_THAT(Route(after, "e", "a.b"), UnorderedElementsAre("r"));
  EXPECT_THAT(before->FindVhost("/")->FindQueue("q"), NotNull());
  EXPECT_THAT(after->FindVhost("/")->FindQueue("q"), IsNull());
  EXPECT_THAT(before->FindVhost("/")->FindExchange("f"), IsNull());
}

TEST(TopologyTest, ChangedQueueIsFoundThroughItsBindings) {
  Changes changes;
  changes.Queue("q");
  changes.Exchange("e", "fanout");
  changes.Bind("e", "q", "");
  const TopologyPointer before = changes.ToTopology();
  cluster::Queue changed = Changes::QueueOf("q");
  changed.policy = "new";
  Changes more = Changes::Without();
  more.Queue(changed);
  const TopologyPointer after = With(before, more);

  const auto policy_of = [](const TopologyPointer& topology) {
    const VhostView& vhost = *topology->FindVhost("/");
    const std::string_view key = "key";
    RouteBuffer buffer;
    topology->Route(vhost, *vhost.FindExchange("e"),
                    {.keys = {&key, 1}, .properties = nullptr, .random = 0, .local_node = {}},
                    &buffer);
    return (*buffer.queues()[0])->policy;
  };
  EXPECT_EQ(policy_of(before), "");
  EXPECT_EQ(policy_of(after), "new");
}

TEST(TopologyTest, ChangedExchangeKeepsItsBindings) {
  Changes changes;
  changes.Queue("q");
  changes.Exchange("e", "fanout");
  changes.Bind("e", "q", "");
  cluster::Exchange changed = Changes::ExchangeOf("e", "fanout", {});
  changed.policy = "new";
  changes.Exchange(changed);
  const TopologyPointer topology = changes.ToTopology();
  EXPECT_EQ(topology->FindVhost("/")->FindExchange("e")->record().policy, "new");
  EXPECT_EQ(topology->FindVhost("/")->FindExchange("e")->binding_count(), 1u);
  EXPECT_THAT(Route(topology, "e", "key"), UnorderedElementsAre("q"));
}

TEST(TopologyTest, ReusedNameStartsWithoutBindings) {
  Changes changes;
  changes.Queue("q");
  changes.Exchange("e", "fanout");
  changes.Bind("e", "q", "");
  changes.Unbind("e", "q", "");
  changes.QueueGone("q");
  changes.Queue("r");  // Uses the slot of q.
  changes.Queue("q");
  const TopologyPointer topology = changes.ToTopology();
  EXPECT_THAT(Route(topology, "e", "key"), IsEmpty());
  EXPECT_THAT(Route(topology, "", "q"), UnorderedElementsAre("q"));
}

TEST(TopologyTest, ChangesOfMissingObjectsAreIgnored) {
  Changes changes = Changes::Without();
  changes.Queue("q");
  changes.QueueGone("q");
  changes.Bind("e", "q", "");
  changes.Unbind("e", "q", "");
  changes.ExchangeGone("e");
  EXPECT_THAT(changes.ToTopology()->FindVhost("/"), IsNull());
  Changes in_vhost;
  for (const cluster::Change& change : changes.all()) in_vhost.Add(change);
  in_vhost.Exchange("e", "fanout");
  in_vhost.Bind("e", "q", "");
  EXPECT_EQ(in_vhost.ToTopology()->FindVhost("/")->FindExchange("e")->binding_count(), 0u);
}

std::shared_ptr<const cluster::Permission> PermissionOf(std::string user, std::string write) {
  cluster::Permission permission;
  permission.user = std::move(user);
  permission.vhost = "/";
  permission.write = std::move(write);
  return std::make_shared<const cluster::Permission>(std::move(permission));
}

cluster::PermissionsChanged Grant(const std::string& user, const std::string& write,
                                  const std::vector<std::string>& topics) {
  cluster::PermissionsChanged change{
      .user = user, .vhost = "/", .permission = PermissionOf(user, write), .topics = {}};
  for (const std::string& exchange : topics) {
    cluster::TopicPermission topic;
    topic.user = user;
    topic.vhost = "/";
    topic.exchange = exchange;
    change.topics.push_back(std::make_shared<const cluster::TopicPermission>(std::move(topic)));
  }
  return change;
}

TEST(TopologyTest, UsersAndPermissionsAreFound) {
  Changes changes;
  cluster::User user;
  user.name = "ann";
  changes.Add(cluster::UserPut{.user = std::make_shared<const cluster::User>(user)});
  changes.Add(Grant("ann", ".*", {"amq.topic", "events"}));
  const TopologyPointer granted = changes.ToTopology();
  EXPECT_THAT(granted->FindUser("ann"), NotNull());
  EXPECT_EQ(granted->FindPermission("ann", "/")->write, ".*");
  EXPECT_THAT(granted->FindPermission("ann", "other"), IsNull());
  EXPECT_THAT(granted->FindPermission("bob", "/"), IsNull());
  EXPECT_EQ(granted->FindTopicPermission("ann", "/", "events")->exchange, "events");
  EXPECT_THAT(granted->FindTopicPermission("ann", "/", "logs"), IsNull());

  Changes less = Changes::Without();
  less.Add(cluster::PermissionsChanged{
      .user = "ann", .vhost = "/", .permission = nullptr, .topics = {}});
  const TopologyPointer revoked = With(granted, less);
  EXPECT_THAT(revoked->FindPermission("ann", "/"), IsNull());
  EXPECT_THAT(revoked->FindTopicPermission("ann", "/", "events"), IsNull());
  EXPECT_THAT(granted->FindPermission("ann", "/"), NotNull());

  Changes gone = Changes::Without();
  gone.Add(cluster::UserGone{.user = std::make_shared<const cluster::User>(user)});
  EXPECT_THAT(With(granted, gone)->FindUser("ann"), IsNull());
  EXPECT_THAT(With(granted, gone)->FindPermission("ann", "/"), IsNull());
}

TEST(TopologyTest, DeletingAVhostRemovesItsContent) {
  Changes changes;
  changes.Queue("q");
  changes.Add(Grant("ann", ".*", {}));
  cluster::Vhost vhost;
  vhost.name = "/";
  changes.Add(cluster::VhostGone{.vhost = std::make_shared<const cluster::Vhost>(vhost)});
  EXPECT_THAT(changes.ToTopology()->FindVhost("/"), IsNull());
  EXPECT_THAT(changes.ToTopology()->FindPermission("ann", "/"), IsNull());
  changes.Vhost("/");
  EXPECT_THAT(changes.ToTopology()->FindVhost("/")->FindQueue("q"), IsNull());
}

TEST(TopologyTest, ParametersAndPoliciesBelongToVhosts) {
  Changes changes;
  const auto parameter = [](std::string component, std::string name) {
    return std::make_shared<const cluster::Parameter>(
        cluster::Parameter{.vhost = "/",
                           .component = std::move(component),
                           .name = std::move(name),
                           .value_json = "{}"});
  };
  changes.Add(cluster::ParameterPut{.parameter = parameter("shovel", "one")});
  changes.Add(cluster::ParameterPut{.parameter = parameter("shovel", "two")});
  changes.Add(cluster::ParameterPut{.parameter = parameter("upstream", "one")});
  changes.Add(cluster::ParameterGone{.parameter = parameter("shovel", "two")});
  cluster::Policy policy;
  policy.vhost = "/";
  policy.name = "p";
  changes.Add(cluster::PolicyPut{.kind = cluster::PolicyKind::kOperator,
                                 .policy = std::make_shared<const cluster::Policy>(policy)});
  const TopologyPointer topology = changes.ToTopology();
  const VhostView& vhost = *topology->FindVhost("/");
  EXPECT_THAT(vhost.FindParameter("shovel", "one"), NotNull());
  EXPECT_THAT(vhost.FindParameter("shovel", "two"), IsNull());
  int shovels = 0;
  vhost.ForEachParameter("shovel", [&](const cluster::Parameter&) { ++shovels; });
  EXPECT_EQ(shovels, 1);
  int policies = 0;
  vhost.ForEachPolicy(cluster::PolicyKind::kUser, [&](const cluster::Policy&) { ++policies; });
  EXPECT_EQ(policies, 0);
  vhost.ForEachPolicy(cluster::PolicyKind::kOperator, [&](const cluster::Policy&) { ++policies; });
  EXPECT_EQ(policies, 1);
}

// Adds and removes queues and bindings at random. Each earlier topology must keep its content.
TEST(TopologyTest, MatchesASimpleListOfBindings) {
  using Binding = std::tuple<std::string, std::string, std::string>;  // Exchange, queue, key.
  base::Rng rng(9);
  const auto name = [&rng](const char* prefix, uint64_t count) {
    return prefix + std::to_string(rng.Below(count));
  };
  Changes first;
  for (int i = 0; i < 3; ++i) first.Exchange("e" + std::to_string(i), "direct");
  TopologyPointer topology = first.ToTopology();
  std::set<std::string> queues;
  std::set<Binding> bindings;
  std::vector<std::tuple<TopologyPointer, std::set<std::string>, std::set<Binding>>> history;
  for (int step = 0; step < 600; ++step) {
    Changes changes = Changes::Without();
    for (uint64_t i = rng.Below(4); i > 0; --i) {
      const std::string queue = name("q", 12);
      const Binding binding{name("e", 3), queue, name("k", 4)};
      const auto& [exchange, destination, key] = binding;
      if (rng.Below(4) == 0 && queues.erase(queue) != 0) {
        for (auto it = bindings.begin(); it != bindings.end();) {
          if (std::get<1>(*it) != queue) {
            ++it;
            continue;
          }
          changes.Unbind(std::get<0>(*it), queue, std::get<2>(*it));
          it = bindings.erase(it);
        }
        changes.QueueGone(queue);
      } else if (queues.insert(queue).second) {
        changes.Queue(queue);
      } else if (bindings.insert(binding).second) {
        changes.Bind(exchange, queue, key);
      } else {
        bindings.erase(binding);
        changes.Unbind(exchange, queue, key);
      }
    }
    topology = With(topology, changes);
    if (step % 10 == 0) history.emplace_back(topology, queues, bindings);
  }
  for (const auto& [then, queues_then, bindings_then] : history) {
    std::set<std::string> found;
    then->FindVhost("/")->ForEachQueue(
        [&](const QueuePointer& queue) { found.insert(queue->name); });
    ASSERT_EQ(found, queues_then);
    for (const std::string exchange : {"e0", "e1", "e2"}) {
      for (const std::string key : {"k0", "k1", "k2", "k3"}) {
        std::vector<std::string> expected;
        for (const auto& [source, queue, bound_key] : bindings_then) {
          if (source == exchange && bound_key == key) expected.push_back(queue);
        }
        ASSERT_THAT(Route(then, exchange, key), testing::UnorderedElementsAreArray(expected));
      }
    }
  }
}

}  // namespace
}  // namespace warren::broker::topology_test
