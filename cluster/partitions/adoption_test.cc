#include "cluster/partitions/adoption.h"

#include <string>
#include <utility>
#include <vector>

#include "gtest/gtest.h"

#include "cluster/catalog/catalog.h"
#include "cluster/catalog/testing/catalog_fixture.h"
#include "replication/protocol/versions.h"

namespace warren::cluster {
namespace {

using testing::BindingOf;
using testing::ExchangeOf;
using testing::QueueOf;

class AdoptionTest : public testing::CatalogFixture {
 protected:
  static HandedOver Home(std::string name, bool has_won) {
    return {.home = {.node = NodeId(static_cast<uint64_t>(name[0] - 'a') + 1), .name = name},
            .has_won = has_won,
            .overlay = {}};
  }
  static ProvisionalQueue Holding(std::string name, uint64_t messages) {
    return {.declare = QueueOf(std::move(name)), .messages = messages};
  }
  // Adopts the overlays and executes the resulting steps in the catalog.
  std::vector<AdoptionResult> AdoptAll(const std::vector<HandedOver>& overlays) {
    Adoption adoption = Adopt(overlays, catalog_.state());
    for (Step& step : adoption.steps) Do(ToCommand(std::move(step)));
    return std::move(adoption.fates);
  }
};

TEST_F(AdoptionTest, ALosersTransientQueueStaysIfItIsMirrored) {
  Do(SetClusterSettings{{.protocol = replication::kProtocolMirroredQueues}});
  Do(testing::PolicyOf("ha", "^ha", {{"ha-mode", "all"}}));
  HandedOver loser = Home("a", false);
  loser.overlay.queues = {Holding("ha", 3), Holding("other", 3)};
  for (ProvisionalQueue& queue : loser.overlay.queues) queue.declare.durable = false;
  AdoptAll({loser});
  EXPECT_TRUE(HasQueue("ha"));
  EXPECT_FALSE(HasQueue("other"));
}

TEST_F(AdoptionTest, AWinnersOverlayIsAdoptedCompletely) {
  HandedOver winner = Home("a", true);
  ProvisionalQueue transient = Holding("events", 3);
  transient.declare.durable = false;
  ProvisionalQueue exclusive = Holding("mine", 0);
  exclusive.declare.exclusive = testing::OwnerOf(5);
  winner.overlay = {.queues = {Holding("orders", 0), transient, exclusive},
                    .exchanges = {ExchangeOf("shop")},
                    .bindings = {BindingOf("shop", "orders")}};
  for (const AdoptionResult& fate : AdoptAll({winner}))
    EXPECT_EQ(fate.fate, AdoptionOutcome::kAdopted) << fate.name;
  EXPECT_TRUE(HasQueue("orders") && HasQueue("events") && HasQueue("mine"));
  EXPECT_TRUE(HasExchange("shop"));
  EXPECT_EQ(Bindings(), 1u);
}

TEST_F(AdoptionTest, TransientAndExclusiveQueuesOfALoserAreDiscarded) {
  HandedOver loser = Home("a", false);
  ProvisionalQueue transient = Holding("events", 3);
  transient.declare.durable = false;
  ProvisionalQueue exclusive = Holding("mine", 0);
  exclusive.declare.exclusive = testing::OwnerOf(5);
  loser.overlay.queues = {transient, exclusive, Holding("orders", 0)};
  const std::vector<AdoptionResult> fates = AdoptAll({loser});
  ASSERT_EQ(fates.size(), 3u);
  EXPECT_EQ(fates[0].fate, AdoptionOutcome::kDiscarded);
  EXPECT_EQ(fates[0].reason, AdoptionReason::kTransient);
  EXPECT_EQ(fates[0].messages, 3u);
  EXPECT_EQ(fates[1].fate, AdoptionOutcome::kDiscarded);
  EXPECT_EQ(fates[2].fate, AdoptionOutcome::kAdopted);
  EXPECT_FALSE(HasQueue("events") || HasQueue("mine"));
}

TEST_F(AdoptionTest, ADurableQueueWithMessagesGetsAFreeName) {
  Do(QueueOf("orders"));
  Do(QueueOf("orders.healed.b.1"));
  HandedOver loser = Home("b", false);
  loser.overlay = {.queues = {Holding("orders", 7)},
                   .exchanges = {},
                   .bindings = {BindingOf("amq.topic", "orders")}};
  const std::vector<AdoptionResult> fates = AdoptAll({loser});
  ASSERT_EQ(fates.size(), 2u);
  EXPECT_EQ(fates[0].fate, AdoptionOutcome::kRenamed);
  EXPECT_EQ(fates[0].new_name, "orders.healed.b.2");
  EXPECT_TRUE(HasQueue("orders.healed.b.2"));
  EXPECT_EQ(fates[1].fate, AdoptionOutcome::kDiscarded);
  EXPECT_EQ(fates[1].reason, AdoptionReason::kEndGone);
  EXPECT_EQ(Bindings(), 0u);
}

TEST_F(AdoptionTest, AnEmptyQueueWithAUsedNameIsDiscarded) {
  Do(QueueOf("orders"));
  HandedOver loser = Home("b", false);
  loser.overlay.queues = {Holding("orders", 0)};
  const std::vector<AdoptionResult> fates = AdoptAll({loser});
  ASSERT_EQ(fates.size(), 1u);
  EXPECT_EQ(fates[0].fate, AdoptionOutcome::kDiscarded);
  EXPECT_EQ(fates[0].reason, AdoptionReason::kNameTaken);
}

TEST_F(AdoptionTest, WinnersKeepTheirNames) {
  HandedOver loser = Home("a", false);
  HandedOver winner = Home("b", true);
  loser.overlay.queues = {Holding("orders", 1)};
  winner.overlay.queues = {Holding("orders", 1)};
  const std::vector<AdoptionResult> fates = AdoptAll({loser, winner});
  ASSERT_EQ(fates.size(), 2u);
  EXPECT_EQ(fates[0].home, NodeId(2));
  EXPECT_EQ(fates[0].fate, AdoptionOutcome::kAdopted);
  EXPECT_EQ(fates[1].new_name, "orders.healed.a.1");
}

TEST_F(AdoptionTest, EqualExchangesAreMerged) {
  Do(ExchangeOf("shop"));
  Do(ExchangeOf("news", "fanout"));
  HandedOver loser = Home("a", false);
  loser.overlay = {.queues = {Holding("orders", 1)},
                   .exchanges = {ExchangeOf("shop"), ExchangeOf("news", "topic")},
                   .bindings = {BindingOf("shop", "orders"), BindingOf("news", "orders")}};
  const std::vector<AdoptionResult> fates = AdoptAll({loser});
  ASSERT_EQ(fates.size(), 5u);
  EXPECT_EQ(fates[0].fate, AdoptionOutcome::kAdopted);
  EXPECT_EQ(fates[1].fate, AdoptionOutcome::kDiscarded);
  EXPECT_EQ(fates[3].fate, AdoptionOutcome::kAdopted);
  EXPECT_EQ(fates[4].reason, AdoptionReason::kEndGone);
  EXPECT_EQ(FindExchange("news").type, "fanout");
}

TEST_F(AdoptionTest, ALongNameIsTruncatedBetweenCharacters) {
  std::string name(253, 'x');
  name += "\xC3\xA9";  // One character with two bytes.
  Do(QueueOf(name));
  HandedOver loser = Home("b", false);
  loser.overlay.queues = {Holding(name, 1)};
  const std::vector<AdoptionResult> fates = AdoptAll({loser});
  ASSERT_EQ(fates.size(), 1u);
  EXPECT_EQ(fates[0].new_name, std::string(244, 'x') + ".healed.b.1");

  std::string umlauts;
  while (umlauts.size() < 254) umlauts += "\xC3\xA9";
  Do(QueueOf(umlauts + "x"));
  loser.overlay.queues = {Holding(umlauts + "x", 1)};
  const std::string renamed = AdoptAll({loser}).at(0).new_name;
  EXPECT_EQ(renamed, umlauts.substr(0, 244) + ".healed.b.1");
}

TEST_F(AdoptionTest, ObjectsOfADeletedVhostAreDiscarded) {
  HandedOver winner = Home("a", true);
  winner.overlay.queues = {Holding("orders", 1)};
  winner.overlay.queues[0].declare.vhost = "gone";
  const std::vector<AdoptionResult> fates = AdoptAll({winner});
  ASSERT_EQ(fates.size(), 1u);
  EXPECT_EQ(fates[0].reason, AdoptionReason::kVhostGone);
  EXPECT_EQ(fates[0].messages, 1u);
}

}  // namespace
}  // namespace warren::cluster
