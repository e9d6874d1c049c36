#include "chaos/broker/simulation.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "gtest/gtest.h"

#include "chaos/broker/amqp_client.h"
#include "chaos/broker/ending.h"
#include "chaos/broker/world.h"

namespace warren::broker_sim {
namespace {

TEST(BrokerSimTest, FixedSeedsHaveNoViolations) {
  seed_runs::Tally tally;
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    const seed_runs::SeedResult result = Simulate(DrawSetup(seed));
    EXPECT_FALSE(result.violation.has_value())
        << "seed " << seed << ": " << result.violation->rule << ": " << result.violation->details;
    tally.Add(result.tally);
  }
  // The runs contain enough events to find faults.
  EXPECT_GT(tally.Of("confirmed"), 1000u);
  EXPECT_GT(tally.Of("starts"), 35u);
  for (const char* const event :
       {"amqp10.accepted", "amqp10.delivered", "amqp10.drains", "amqp10.stops"})
    EXPECT_GT(tally.Of(event), 10u) << event;
}

TEST(BrokerSimTest, ClusterSurvivesEachKindOfFault) {
  for (size_t kind = 0; kind < node_sim::kFaults; ++kind) {
    BrokerSetup setup = DrawSetup(1);
    setup.every = {};
    setup.every[kind] = Seconds(1);
    setup.has_mqtt = false;  // For the sake of time; other seeds have it.
    const seed_runs::SeedResult result = Simulate(setup);
    const std::string name(node_sim::kFaultNames[kind]);
    EXPECT_FALSE(result.violation.has_value())
        << name << ": " << result.violation->rule << ": " << result.violation->details;
    EXPECT_GT(result.tally.Of("fault." + name), 0u) << name;
  }
}

TEST(BrokerSimTest, NodesMergeWhatTheyDefinedAlone) {
  for (const auto mode : {cluster::PartitionMode::kAutoheal, cluster::PartitionMode::kIgnore}) {
    BrokerSetup setup = DrawSetup(1);
    setup.nodes = 3;
    setup.every = {};  // If a node could lose data, users would declare only quorum queues.
    setup.partitions.mode = mode;
    World world(setup, nullptr);
    ASSERT_TRUE(world.Prepare());
    world.StartUsers();
    world.timeline().Run(Seconds(1));
    for (const NodeId peer : {NodeId(1), NodeId(2)}) {
      world.network().Cut(NodeId(3), peer);
      world.network().Cut(peer, NodeId(3));
    }
    const auto own = [&] {
      return world.ProcessOn(NodeId(3))->core().catalog().own_definitions().size;
    };
    EXPECT_TRUE(world.timeline().Run(Seconds(10), [&] { return own() > 2; }));
    Ending(&world).Run();
    const auto& violation = world.timeline().verdict().first();
    EXPECT_FALSE(violation.has_value()) << violation->rule << ": " << violation->details;
    EXPECT_EQ(own(), 0u);
  }
}

TEST(BrokerSimTest, OneUncountedAcknowledgementIsFound) {
  World world(DrawSetup(1), nullptr);
  ASSERT_TRUE(world.Prepare());
  world.timeline().Run(Seconds(3));  // The protocol version is raised.
  world.StartUsers();
  world.timeline().Run(Seconds(1));
  Ending ending(&world);
  ending.Run();
  ending.CheckBalances();
  ASSERT_TRUE(world.timeline().verdict().IsClean());
  ++world.ledger().HistoryOf("quorum-0").delivered;
  ending.CheckBalances();
  ASSERT_FALSE(world.timeline().verdict().IsClean());
  EXPECT_EQ(world.timeline().verdict().first()->rule, "BalancesMatchHistory");
}

// All nodes lose power when only the first one has created the queue's group.
TEST(BrokerSimTest, InterruptedCreationOfAQueueIsCompleted) {
  BrokerSetup setup = DrawSetup(1);
  setup.network.delay_min = setup.network.delay_max = Milliseconds(50);
  World world(setup, nullptr);
  ASSERT_TRUE(world.Prepare());
  cluster::DeclareQueue declare;
  declare.vhost = "/";
  declare.name = "late";
  declare.default_type = cluster::QueueType::kQuorum;
  declare.members = {NodeId(1), NodeId(2), NodeId(3)};
  const replication::GroupId group = world.CatalogOf(*world.nodes().front()).next_group();
  World::Submit(*world.ProcessOn(NodeId(1)), std::move(declare), nullptr);
  ASSERT_TRUE(world.timeline().Run(Seconds(10), [&] {
    const replication::Group* const made = world.nodes().front()->Find(group);
    return made != nullptr && made->core()->durable() > raft::Index(0);
  }));
  EXPECT_EQ(world.nodes()[1]->Find(group), nullptr);

  for (const auto& node : world.nodes()) node->CutPower(0);
  world.CalmDown();
  EXPECT_TRUE(world.timeline().Run(Seconds(60), [&] {
    return std::any_of(world.nodes().begin(), world.nodes().end(), [group](const auto& node) {
      return node->IsUp() && node->Find(group) != nullptr && node->Find(group)->leads();
    });
  }));
}

// Publishes with confirms, and never reconnects.
class SteadyPublisher final : public AmqpUser {
 public:
  explicit SteadyPublisher(World* world) : world_(world) {}
  bool Connect(NodeId node) {
    client_.Connect(world_->ProcessOn(node), "guest", "guest");
    return world_->timeline().Run(Seconds(60), [this] { return client_.IsOpen(); });
  }
  // Returns whether the message is confirmed.
  bool Publish(std::string_view queue) {
    const uint64_t number = client_.Publish("", queue, "m");
    return world_->timeline().Run(Seconds(60), [&] { return confirmed_ >= number; });
  }

  void OnOpen() override {
    client_.Call(amqp::ConfirmSelect{}, [](const amqp::Method&) {});
  }
  void OnChannelClosed(uint16_t, std::string_view text) override { ADD_FAILURE() << text; }
  void OnLost() override { ADD_FAILURE() << "the connection has ended"; }
  void OnConfirm(uint64_t last, bool, bool is_stored) override {
    EXPECT_TRUE(is_stored);
    confirmed_ = last;
  }

 private:
  World* const world_;
  AmqpClient client_{this};
  uint64_t confirmed_ = 0;
};

// Three nodes without other faults.
class HungDiskSimTest : public ::testing::Test {
 protected:
  static BrokerSetup ThreeNodes() {
    BrokerSetup setup = DrawSetup(1);
    setup.nodes = 3;
    setup.every = {};
    return setup;
  }
  void SetUp() override {
    ASSERT_TRUE(world_.Prepare());
    world_.timeline().Run(Seconds(20));  // The leaders move to their preferred nodes.
  }
  void TearDown() override {
    const auto& violation = world_.timeline().verdict().first();
    EXPECT_FALSE(violation.has_value()) << violation->rule << ": " << violation->details;
  }

  Node* CatalogLeader() {
    for (const auto& node : world_.nodes()) {
      if (node->Find(broker::kCatalogGroup)->leads()) return node.get();
    }
    return nullptr;
  }
  uint64_t SumOfTerms() {
    uint64_t sum = 0;
    const auto add = [&sum](const replication::Group& each) { sum += each.core()->term().value(); };
    for (const auto& node : world_.nodes()) {
      for (ShardNo no = 0; no < node->shards(); ++no) node->shard(no).ForEachGroup(add);
    }
    return sum;
  }
  // Returns whether the node has confirmed the exchange within this time, and knows it.
  bool Declare(Node& node, const std::string& name, Duration within) {
    cluster::DeclareExchange declare;
    declare.vhost = "/";
    declare.name = name;
    const auto is_done = std::make_shared<bool>(false);
    World::Submit(*world_.ProcessOn(node.id()), std::move(declare),
                  [is_done](bool is_ok) { *is_done = is_ok; });
    return world_.timeline().Run(within, [&is_done] { return *is_done; }) &&
           world_.CatalogOf(node).FindExchange("/", name) != nullptr;
  }

  World world_{ThreeNodes(), nullptr};
};

TEST_F(HungDiskSimTest, ClientsOfTheNodeGoOnAndTheNodeCatchesUp) {
  Node& hung = *CatalogLeader();
  SteadyPublisher publisher(&world_);
  ASSERT_TRUE(publisher.Connect(hung.id()));
  hung.HangDisk(Seconds(100'000));
  // More changes than a leader sends without an acknowledgement.
  for (int number = 0; number < 700; ++number) {
    ASSERT_TRUE(Declare(hung, "x" + std::to_string(number), Seconds(15))) << number;
    ASSERT_TRUE(publisher.Publish("quorum-" + std::to_string(number % 3)));
    world_.timeline().Run(Milliseconds(20));
  }
  ASSERT_NE(CatalogLeader(), &hung);
  const uint64_t terms = SumOfTerms();
  world_.timeline().Run(Seconds(30));
  EXPECT_EQ(SumOfTerms(), terms) << "no leader may return to the node";

  hung.HangDisk(Duration(0));
  EXPECT_TRUE(world_.timeline().Run(Seconds(60), [&] {
    const replication::Group& catalog = *hung.Find(broker::kCatalogGroup);
    return !catalog.IsStalled(hung.id()) && catalog.core()->durable() == catalog.core()->commit();
  }));
}

TEST_F(HungDiskSimTest, HungMemberStartsNoElection) {
  Node& hung = *world_.nodes()[0];
  hung.HangDisk(Seconds(100'000));
  world_.timeline().Run(Seconds(30));
  const replication::GroupId id =
      world_.CatalogOf(hung).FindVhost("/")->queues.at("quorum-0")->group;
  replication::Group& group = *hung.shard(hung.ShardOfGroup(id)).Find(id);
  for (int time = 0; time < 3; ++time) {
    hung.Do(hung.ShardOfGroup(id), [&group](replication::Shard&) { group.SuspectLeader(); });
    EXPECT_FALSE(world_.timeline().Run(
        Seconds(2), [&group] { return group.core()->role().role != raft::Role::kFollower; }));
  }
}

TEST_F(HungDiskSimTest, LeadersStayIfAllOrMostDisksHang) {
  for (const size_t disks : {size_t{3}, size_t{2}}) {
    const uint64_t terms = SumOfTerms();
    for (size_t at = 0; at < disks; ++at) {
      world_.nodes()[at]->HangDisk(Seconds(40) + Milliseconds(700) * static_cast<int64_t>(at));
    }
    world_.timeline().Run(Seconds(30));
    EXPECT_TRUE(world_.nodes()[2]->shard(0).IsStalled(NodeId(1)));
    world_.timeline().Run(Seconds(70));
    EXPECT_EQ(SumOfTerms(), terms) << disks;
  }
}

// The link of the client's node knew only the members at the time when it was opened.
TEST(BrokerSimTest, ClientContinuesAfterAllMembersOfItsQueueWereReplaced) {
  BrokerSetup setup = DrawSetup(1);
  setup.nodes = 6;
  setup.broker.handles.idle_max = absl::Hours(1);
  World world(setup, nullptr);
  ASSERT_TRUE(world.Prepare());
  const std::string name = "quorum-0";
  const replication::GroupId group =
      world.CatalogOf(*world.nodes().front()).FindVhost("/")->queues.at(name)->group;
  SteadyPublisher publisher(&world);
  ASSERT_TRUE(publisher.Connect(NodeId(1)));
  ASSERT_TRUE(publisher.Publish(name));

  World::Submit(*world.ProcessOn(NodeId(1)),
                cluster::PlaceQueue{.group = group, .members = {NodeId(4), NodeId(5), NodeId(6)}},
                nullptr);
  ASSERT_TRUE(world.timeline().Run(Seconds(120), [&] {
    return std::all_of(world.nodes().begin(), world.nodes().end(), [group](const auto& node) {
      const replication::Group* const found = node->Find(group);
      return node->id() < NodeId(4) ? found == nullptr
                                    : found != nullptr && found->Members().size() == 3;
    });
  }));
  ASSERT_TRUE(publisher.Publish(name));

  Node* leader = nullptr;
  ASSERT_TRUE(world.timeline().Run(Seconds(60), [&] {
    for (const auto& node : world.nodes()) {
      const replication::Group* const found = node->Find(group);
      if (found != nullptr && found->leads()) leader = node.get();
    }
    return leader != nullptr;
  }));
  leader->CutPower(0);
  EXPECT_TRUE(publisher.Publish(name));
}

// Stays connected as long as the node permits it.
class Visitor final : public AmqpUser {
 public:
  void OnOpen() override { is_open = true; }
  void OnChannelClosed(uint16_t, std::string_view text) override { ADD_FAILURE() << text; }
  void OnLost() override { is_open = false; }
  bool is_open = false;
};

TEST(BrokerSimTest, NodeWithoutAMajorityDisconnectsItsClients) {
  BrokerSetup setup = DrawSetup(1);
  setup.nodes = 3;
  setup.partitions = {};
  World world(setup, nullptr);
  ASSERT_TRUE(world.Prepare());
  const std::shared_ptr<BrokerProcess> alone = world.ProcessOn(NodeId(3));
  Visitor visitor;
  AmqpClient client(&visitor);
  client.Connect(alone, "guest", "guest");
  ASSERT_TRUE(world.timeline().Run(Seconds(10), [&] { return visitor.is_open; }));

  for (const NodeId peer : {NodeId(1), NodeId(2)}) {
    world.network().Cut(NodeId(3), peer);
    world.network().Cut(peer, NodeId(3));
  }
  EXPECT_TRUE(world.timeline().Run(Seconds(2), [&] { return !visitor.is_open; }));
  EXPECT_FALSE(alone->IsReady());
  EXPECT_TRUE(world.ProcessOn(NodeId(1))->IsReady());

  world.network().HealAll();
  EXPECT_TRUE(world.timeline().Run(Seconds(30), [&] { return alone->IsReady(); }));
}

TEST(BrokerSimTest, SeedDeterminesTheRun) {
  EXPECT_EQ(Simulate(DrawSetup(2)).hash, Simulate(DrawSetup(2)).hash);
  EXPECT_NE(Simulate(DrawSetup(2)).hash, Simulate(DrawSetup(3)).hash);
}

// Without other faults. Empty: none.
std::string ViolationOfMirrors(uint64_t seed, broker::PlantedBug bug) {
  BrokerSetup setup = DrawSetup(seed);
  setup.every = {};
  setup.partitions = {};
  setup.has_mirrors = true;
  setup.has_mqtt = false;
  setup.broker.planted_bug = bug;
  const auto violation = Simulate(setup).violation;
  return violation ? violation->rule + ": " + violation->details : "";
}

TEST(BrokerSimTest, FindsThePlantedBugsOfMirrorsAndTypes) {
  EXPECT_EQ(ViolationOfMirrors(1, broker::PlantedBug::kNone), "");
  EXPECT_NE(ViolationOfMirrors(1, broker::PlantedBug::kMirroredQueueEndsWithNode), "");
  bool is_found = false;
  for (uint64_t seed = 1; seed <= 5 && !is_found; ++seed)
    is_found = !ViolationOfMirrors(seed, broker::PlantedBug::kNewTypeLimitsDeliveries).empty();
  EXPECT_TRUE(is_found);
}

TEST(BrokerSimTest, FindsThePlantedBugsOfAmqp10) {
  using broker::PlantedBug;
  for (const auto& [bug, rule] :
       {std::pair(PlantedBug::kCreditIgnoresCount, "MessagesHaveCredit"),
        {PlantedBug::kWindowIgnoredByParts, "ServersKeepTheProtocol"},
        {PlantedBug::kEmptyQueueKeepsDrain, "ClientsAreAnswered"},
        {PlantedBug::kRefusedIsAccepted, "ConfirmedMessagesAreDelivered"}}) {
    std::optional<seed_runs::Violation> violation;
    for (uint64_t seed = 1; seed <= 10 && !violation; ++seed) {
      BrokerSetup setup = DrawSetup(seed);
      setup.every = {};
      setup.chaos = Seconds(3);
      setup.has_mirrors = setup.has_mqtt = false;
      setup.has_amqp10 = true;
      setup.broker.planted_bug = bug;
      violation = Simulate(setup).violation;
    }
    EXPECT_EQ(violation ? violation->rule : "none", rule);
  }
}

// `./dev sim broker --planted` also has the three that need faults.
TEST(BrokerSimTest, FindsPlantedBugsOfMqtt) {
  using broker::PlantedBug;
  for (const auto& [bug, rule] : {std::pair(PlantedBug::kMqttOldOwnerStays, "OneOwnerForEachId"),
                                  {PlantedBug::kMqttRetainedIsLocal, "RetainedMessagesAgree"}}) {
    std::optional<seed_runs::Violation> violation;
    for (uint64_t seed = 1; seed <= 10 && !violation; ++seed) {
      BrokerSetup setup = DrawSetup(seed);
      setup.every = {};
      setup.chaos = Seconds(3);
      setup.has_mirrors = setup.has_amqp10 = false;
      setup.has_mqtt = true;
      setup.broker.planted_bug = bug;
      violation = Simulate(setup).violation;
    }
    EXPECT_EQ(violation ? violation->rule : "none", rule);
  }
}

TEST(BrokerSimTest, FindsAPlantedBug) {
  BrokerSetup setup = DrawSetup(1);
  setup.broker.planted_bug = broker::PlantedBug::kPermissionsCheckedOnce;
  EXPECT_TRUE(Simulate(setup).violation.has_value());
}

}  // namespace
}  // namespace warren::broker_sim
