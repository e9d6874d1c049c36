#include "cluster/partitions/overlay_catalog.h"

#include <string>
#include <utility>
#include <vector>

#include "gtest/gtest.h"

#include "cluster/catalog/state_of.h"
#include "cluster/catalog/testing/catalog_fixture.h"
#include "cluster/partitions/adoption.h"
#include "replication/protocol/versions.h"

namespace warren::cluster {
namespace {

using testing::BindingOf;
using testing::ExchangeOf;
using testing::QueueOf;

// A view built only from the node's changes.
class Follower {
 public:
  void Hear(std::span<const Change> changes) {
    for (const Change& change : changes) {
      if (const auto* queue = std::get_if<QueuePut>(&change))
        queues_[queue->queue->name] = queue->queue;
      if (const auto* queue = std::get_if<QueueGone>(&change)) queues_.erase(queue->queue->name);
      if (const auto* put = std::get_if<ExchangePut>(&change))
        types_[put->exchange->name] = put->exchange->type;
      if (const auto* gone = std::get_if<ExchangeGone>(&change)) types_.erase(gone->exchange->name);
      if (const auto* added = std::get_if<BindingAdded>(&change))
        ++bindings_[Text(*added->binding)];
      if (const auto* removed = std::get_if<BindingRemoved>(&change)) {
        if (--bindings_[Text(*removed->binding)] == 0) bindings_.erase(Text(*removed->binding));
      }
      if (const auto* group = std::get_if<GroupToDelete>(&change))
        deleted_.push_back(group->tombstone.group);
    }
  }
  GroupId GroupOf(const std::string& queue) const {
    const auto found = queues_.find(queue);
    return found == queues_.end() ? GroupId() : found->second->group;
  }
  std::string TypeOf(const std::string& exchange) const {
    const auto found = types_.find(exchange);
    return found == types_.end() ? "" : found->second;
  }
  const std::map<std::string, int>& bindings() const { return bindings_; }
  const std::vector<GroupId>& deleted() const { return deleted_; }

 private:
  static std::string Text(const Binding& binding) {
    return binding.source + ">" + binding.destination + "(" + binding.key + ")";
  }
  std::map<std::string, std::shared_ptr<const Queue>> queues_;
  std::map<std::string, std::string> types_;
  std::map<std::string, int> bindings_;
  std::vector<GroupId> deleted_;
};

class OverlayCatalogTest : public ::testing::Test {
 protected:
  OverlayCatalogTest() {
    std::vector<Change> all;
    cluster_.Describe(&all);
    seen_.Hear(all);
  }

  // Executes a command in the cluster's catalog, and passes the changes to this node.
  Outcome Agree(const Command& command) {
    std::vector<Change> changes;
    Outcome outcome = cluster_.Apply(command, &changes);
    seen_.Hear(own_.Show(changes));
    return outcome;
  }
  Outcome Define(const Command& command) {
    std::vector<Change> changes;
    Outcome outcome = own_.Define(command, cluster_, &changes);
    seen_.Hear(changes);
    return outcome;
  }
  // The catalog executes the decisions of a healing, and this node applies them.
  void Heal(bool has_won, uint64_t messages) {
    OwnDefinitions contents = own_.Contents();
    for (ProvisionalQueue& queue : contents.overlay.queues) queue.messages = messages;
    Adoption adoption = Adopt({{.home = {.node = NodeId(7), .name = "g"},
                                .has_won = has_won,
                                .overlay = contents.overlay}},
                              cluster_.state());
    for (Step& step : adoption.steps) EXPECT_TRUE(Agree(ToCommand(std::move(step))).ok());
    std::vector<Change> changes;
    own_.Settle(cluster_, &changes);
    seen_.Hear(changes);
    EXPECT_TRUE(own_.empty());
    cluster_.state().CheckInvariants();
  }

  Catalog cluster_;
  OverlayCatalog own_{NodeId(7)};
  Follower seen_;
};

TEST_F(OverlayCatalogTest, AQuotaForDefinitionsHoldsWithoutAMajority) {
  ClusterSettings settings = cluster_.state().settings();
  settings.protocol = replication::kProtocolTenants;
  ASSERT_TRUE(Agree(SetClusterSettings{settings}).ok());
  SetVhostLimits set{.vhost = "/", .limits = {}};
  set.limits.max_definition_bytes = 12'000;
  ASSERT_TRUE(Agree(set).ok());
  EXPECT_TRUE(Define(QueueOf("first")).ok());
  EXPECT_FALSE(Define(QueueOf("second")).ok());
  EXPECT_EQ(own_.size(), 1u);
}

TEST_F(OverlayCatalogTest, ProvisionalQueuesExistOnlyOnThisNode) {
  const Outcome outcome = Define(QueueOf("orders"));
  ASSERT_TRUE(outcome.ok() && outcome.made);
  EXPECT_EQ(outcome.queue->members, std::vector{NodeId(7)});
  EXPECT_GE(outcome.queue->group, kFirstProvisionalGroup);
  EXPECT_EQ(seen_.GroupOf("orders"), outcome.queue->group);
  EXPECT_EQ(cluster_.state().FindQueue("/", "orders"), nullptr);
  EXPECT_FALSE(Define(QueueOf("orders")).made) << "the queue exists";
  EXPECT_EQ(own_.size(), 1u);
}

TEST_F(OverlayCatalogTest, CommandsThatNeedAMajorityAreRefused) {
  DeclareQueue quorum = QueueOf("orders");
  quorum.arguments.Set("x-queue-type", "quorum");
  EXPECT_FALSE(Define(quorum).ok());
  EXPECT_FALSE(Define(DeleteVhost{"/"}).ok());
  Agree(QueueOf("old"));
  EXPECT_FALSE(Define(DeleteQueue{.vhost = "/", .name = "old", .group = {}}).ok());
  EXPECT_TRUE(own_.empty());
  EXPECT_TRUE(Define(QueueOf("orders")).made) << "the refused declaration has not created it";
}

TEST_F(OverlayCatalogTest, ProvisionalObjectsCanBeBoundToOthers) {
  Agree(ExchangeOf("shop"));
  Define(QueueOf("orders"));
  EXPECT_TRUE(Define(AddBinding{BindingOf("shop", "orders")}).ok());
  EXPECT_EQ(seen_.bindings().size(), 1u);
  EXPECT_TRUE(Define(DeleteQueue{.vhost = "/", .name = "orders", .group = {}}).ok());
  EXPECT_TRUE(seen_.bindings().empty());
  EXPECT_EQ(seen_.GroupOf("orders"), GroupId());
  EXPECT_EQ(seen_.deleted().size(), 1u);
  EXPECT_TRUE(own_.empty());
}

TEST_F(OverlayCatalogTest, AnObjectWithTheSameNameIsHiddenUntilHealingEnds) {
  const GroupId own = Define(QueueOf("orders")).queue->group;
  Define(ExchangeOf("shop"));
  Define(AddBinding{BindingOf("shop", "orders")});
  DeclareExchange topic = ExchangeOf("shop");
  topic.type = "topic";
  Agree(topic);
  const GroupId other = Agree(QueueOf("orders")).queue->group;
  Agree(AddBinding{BindingOf("shop", "orders", "new.#")});
  EXPECT_EQ(seen_.GroupOf("orders"), own);
  EXPECT_NE(seen_.TypeOf("shop"), "topic");

  Heal(/*has_won=*/false, /*messages=*/5);
  EXPECT_EQ(seen_.GroupOf("orders"), other);
  EXPECT_EQ(seen_.GroupOf("orders.healed.g.1"), own)
      << "it was renamed, because it contained messages";
  EXPECT_EQ(seen_.TypeOf("shop"), "topic");
  EXPECT_EQ(seen_.bindings(), (std::map<std::string, int>{{"shop>orders(new.#)", 1}}));
  EXPECT_TRUE(seen_.deleted().empty());
}

TEST_F(OverlayCatalogTest, AdoptedObjectsRemainUnchanged) {
  Agree(ExchangeOf("shop"));
  Agree(QueueOf("old"));
  const GroupId own = Define(QueueOf("orders")).queue->group;
  Define(AddBinding{BindingOf("shop", "orders")});
  Define(AddBinding{BindingOf("shop", "old")});
  Heal(/*has_won=*/false, /*messages=*/0);
  EXPECT_EQ(seen_.GroupOf("orders"), own);
  EXPECT_EQ((*cluster_.state().FindQueue("/", "orders"))->group, own);
  EXPECT_EQ(seen_.bindings(),
            (std::map<std::string, int>{{"shop>orders()", 1}, {"shop>old()", 1}}));
  EXPECT_TRUE(seen_.deleted().empty());
}

TEST_F(OverlayCatalogTest, RejectedObjectsAreDeleted) {
  const GroupId own = Define(QueueOf("orders")).queue->group;
  Agree(QueueOf("orders"));
  Heal(/*has_won=*/false, /*messages=*/0);
  EXPECT_EQ(seen_.deleted(), std::vector{own});
  EXPECT_NE(seen_.GroupOf("orders"), own);
}

TEST_F(OverlayCatalogTest, ASealedOverlayCannotBeChanged) {
  Define(QueueOf("orders"));
  own_.SetSeal(Seal{.round = HealingRound(1), .is_loser = false});
  EXPECT_TRUE(Define(QueueOf("orders")).ok()) << "an equal declaration changes nothing";
  EXPECT_FALSE(Define(QueueOf("more")).ok());
  EXPECT_FALSE(Define(DeleteQueue{.vhost = "/", .name = "orders", .group = {}}).ok());
  EXPECT_EQ(own_.size(), 1u);
}

TEST_F(OverlayCatalogTest, DurableObjectsSurviveARestart) {
  Agree(ExchangeOf("shop"));
  const GroupId own = Define(QueueOf("orders")).queue->group;
  DeclareQueue transient = QueueOf("events");
  transient.durable = false;
  const GroupId gone = Define(transient).queue->group;
  Define(AddBinding{BindingOf("shop", "orders")});
  Define(AddBinding{BindingOf("shop", "events")});
  own_.SetSeal(Seal{.round = HealingRound(4), .is_loser = true});

  OverlayCatalog next(NodeId(7));
  next.Restore(own_.Contents());
  EXPECT_EQ(next.seal()->round, HealingRound(4));
  EXPECT_EQ(next.size(), 2u);
  std::vector<Change> changes;
  next.Describe(cluster_, &changes);
  Follower follower;
  follower.Hear(changes);
  EXPECT_EQ(follower.GroupOf("orders"), own);
  EXPECT_EQ(follower.bindings().size(), 1u);
  next.SetSeal({});
  const Outcome more = next.Define(QueueOf("more"), cluster_, &changes);
  EXPECT_NE(more.queue->group, gone) << "ids are never reused";
}

TEST_F(OverlayCatalogTest, ExclusiveProvisionalQueuesAreDeletedWithTheirConnection) {
  DeclareQueue mine = QueueOf("mine");
  mine.exclusive =
      ExclusiveOwner{.node = NodeId(7), .incarnation = Incarnation(3), .connection = 5};
  ASSERT_TRUE(Define(mine).made);
  Define(DropOwner{.node = NodeId(7), .incarnation = Incarnation(3), .connection = 6});
  EXPECT_EQ(own_.size(), 1u);
  Define(DropOwner{.node = NodeId(7), .incarnation = Incarnation(3), .connection = 5});
  EXPECT_TRUE(own_.empty());
}

}  // namespace
}  // namespace warren::cluster
