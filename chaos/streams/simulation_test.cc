#include "chaos/streams/simulation.h"

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "gtest/gtest.h"

#include "broker/streams/replica.h"

namespace warren::stream_sim {
namespace {

using node_sim::FaultKind;

std::string ViolationOf(const seed_runs::SeedResult& result) {
  return result.violation ? result.violation->rule + ": " + result.violation->details : "";
}

RunSetup WithoutFaults(uint64_t seed) {
  RunSetup setup = DrawSetup(seed);
  setup.cluster.every = {};
  setup.cluster.move_every = Duration(0);
  setup.cluster.partitions = {};
  setup.cluster.network = {};
  setup.cluster.chaos = Seconds(4);
  setup.isolates = false;
  return setup;
}

TEST(StreamSimTest, FixedSeedsHaveNoViolations) {
  seed_runs::Tally tally;
  for (uint64_t seed = 1; seed <= 5; ++seed) {
    const seed_runs::SeedResult result = Simulate(DrawSetup(seed));
    EXPECT_EQ(ViolationOf(result), "") << "seed " << seed;
    tally.Add(result.tally);
  }
  // The runs contain enough events to find faults.
  EXPECT_GT(tally.Of("confirmed"), 3000u);
  EXPECT_GT(tally.Of("read"), 20'000u);
  EXPECT_GT(tally.Of("deleted"), 1000u);
  EXPECT_GT(tally.Of("turns"), 10u);
}

TEST(StreamSimTest, SeedDeterminesTheRun) {
  EXPECT_EQ(Simulate(DrawSetup(2)).hash, Simulate(DrawSetup(2)).hash);
}

TEST(StreamSimTest, StreamsWorkInASlowNetwork) {
  RunSetup setup = WithoutFaults(1);
  setup.cluster.network.delay_min = setup.cluster.network.delay_max = Milliseconds(400);
  EXPECT_EQ(ViolationOf(Simulate(setup)), "");
}

TEST(StreamSimTest, FindsEachPlantedBug) {
  const std::pair<broker::PlantedBug, std::string> bugs[] = {
      {broker::PlantedBug::kStreamConfirmedEarly, ""},
      {broker::PlantedBug::kStreamRetryStoredTwice, "StoredOnce"},
      {broker::PlantedBug::kStreamOffsetsReused, ""},
      {broker::PlantedBug::kStreamChunkSkipped, "NoOffsetIsSkipped"},
      {broker::PlantedBug::kStreamRetentionEarly, "RetentionKeeps"}};
  for (const auto& [bug, rule] : bugs) {
    bool is_found = false;
    for (uint64_t seed = 1; seed <= 10 && !is_found; ++seed) {
      RunSetup setup = WithoutFaults(seed);
      setup.cluster.every[static_cast<size_t>(FaultKind::kPowerLoss)] = Seconds(1);
      setup.cluster.broker.planted_bug = bug;
      const std::string violation = ViolationOf(Simulate(setup));
      if (violation.empty() || !violation.starts_with(rule)) continue;
      setup.cluster.broker.planted_bug = broker::PlantedBug::kNone;
      is_found = ViolationOf(Simulate(setup)).empty();
    }
    EXPECT_TRUE(is_found) << broker::kPlantedBugNames[static_cast<size_t>(bug)];
  }
}

TEST(StreamSimTest, FindsEachPlantedBugOfClocks) {
  const std::pair<replication::ClockBug, std::string> bugs[] = {
      {replication::ClockBug::kStepIgnored, "ChunkTimesFollowTheClock"},
      {replication::ClockBug::kCorrectionForgotten, "LogTimeIsReal"}};
  for (const auto& [bug, rule] : bugs) {
    bool is_found = false;
    for (uint64_t seed = 1; seed <= 10 && !is_found; ++seed) {
      RunSetup setup = WithoutFaults(seed);
      setup.cluster.chaos = Seconds(8);
      setup.cluster.every[static_cast<size_t>(FaultKind::kClockAll)] = Seconds(2);
      if (bug == replication::ClockBug::kCorrectionForgotten) {
        setup.cluster.every[static_cast<size_t>(FaultKind::kBlackout)] = Seconds(4);
      }
      setup.cluster.liveness.clock_bug = bug;
      is_found = ViolationOf(Simulate(setup)).starts_with(rule);
      setup.cluster.liveness.clock_bug = replication::ClockBug::kNone;
      if (is_found) {
        EXPECT_EQ(ViolationOf(Simulate(setup)), "") << "seed " << seed;
      }
    }
    EXPECT_TRUE(is_found) << rule;
  }
}

// Three nodes with one stream, which the first node leads.
class SimulatedStreamTest : public testing::Test {
 protected:
  explicit SimulatedStreamTest(broker::PlantedBug bug = broker::PlantedBug::kNone)
      : world_(ThreeNodes(bug), nullptr) {}

  void Declare(const StreamSetup& stream) {
    ASSERT_TRUE(world_.Prepare());
    ASSERT_TRUE(DeclareStreams(world_, {stream}));
    queue_ = world_.CatalogOf(first()).FindVhost("/")->queues.at(stream.name);
    ASSERT_TRUE(Await([this] { return Leads(first()); }));
  }
  bool Await(const node_sim::Timeline::Condition& holds) {
    return world_.timeline().Run(Seconds(30), holds);
  }
  Node& first() { return *world_.nodes().front(); }
  bool Leads(Node& node) {
    const replication::Group* const group = node.Find(queue_->group);
    return group != nullptr && group->leads();
  }
  const broker::streams::Replica& replica() {
    return static_cast<const broker::streams::Replica&>(*first().Find(queue_->group)->machine());
  }
  // Calls use(StreamHandle&) on the node's shard.
  template <typename UseFn>
  void On(Node& node, UseFn use) {
    node.Do(0, [this, &node, use](replication::Shard&) {
      use(*world_.ProcessOn(node.id())->core().on(0).handles().Open(queue_)->AsStream());
    });
  }

  static broker_sim::BrokerSetup ThreeNodes(broker::PlantedBug bug) {
    broker_sim::BrokerSetup setup = WithoutFaults(1).cluster;
    setup.nodes = 3;
    setup.shards = 1;
    setup.broker.planted_bug = bug;
    return setup;
  }
  World world_;
  std::shared_ptr<const cluster::Queue> queue_;
};

TEST_F(SimulatedStreamTest, ReplacedLeaderDoesNotReturnAnOldPublishingId) {
  ASSERT_NO_FATAL_FAILURE(Declare({.name = "s", .segment_bytes = 1000}));
  std::optional<absl::StatusOr<std::optional<uint64_t>>> answer;
  const auto ask = [&answer](broker::StreamHandle& stream) {
    stream.FindTracked(
        broker::StreamHandle::Tracked::kPublishingId, "p",
        [&answer](absl::StatusOr<std::optional<uint64_t>> id) { answer = std::move(id); });
  };
  Node& second = *world_.nodes()[1];
  first().Pause();
  ASSERT_TRUE(Await([&] { return Leads(second) || Leads(*world_.nodes()[2]); }));
  On(second, [ask](broker::StreamHandle& stream) {
    stream.Append(nullptr, {}, {.entry = {"m"}, .reference = "p", .id = stream::PublishingId(7)});
    ask(stream);
  });
  ASSERT_TRUE(Await([&] { return answer.has_value(); }));
  ASSERT_EQ(answer->value_or(0), 7u);

  answer.reset();
  On(first(), ask);
  first().Resume();
  ASSERT_TRUE(Await([&] { return answer.has_value(); }));
  EXPECT_EQ(answer->value_or(0), 7u);
}

TEST_F(SimulatedStreamTest, StreamWritesNothingAfterItsLastMessageHasExpired) {
  ASSERT_NO_FATAL_FAILURE(Declare({.name = "s", .max_age = Seconds(1), .segment_bytes = 1000}));
  On(first(), [](broker::StreamHandle& stream) { stream.Append(nullptr, {}, {.entry = {"m"}}); });
  ASSERT_TRUE(Await([this] { return replica().machine().GetStatus().first == Offset(1); }));
  const uint64_t digest = replica().Digest();
  world_.timeline().Run(Seconds(5));
  EXPECT_EQ(replica().Digest(), digest);
  EXPECT_EQ(replica().machine().GetStatus().bytes, 0u);
}

// Records the turns of a member of a group, and gives them up at once.
class TurnRecorder final : public broker::StreamSubscription::Listener {
 public:
  TurnRecorder(std::string name, std::vector<std::string>* turns)
      : name_(std::move(name)), turns_(*turns) {}
  void OnTurn(bool is_active) override {
    turns_.push_back(name_ + (is_active ? " starts" : " waits"));
    if (!is_active) subscription->Stop();
  }
  void OnStarted(Offset) override {}
  void OnChunks() override {}
  void OnEnd(broker::StreamSubscription::End) override { turns_.push_back(name_ + " ends"); }

  std::shared_ptr<broker::QueueHandle> handle;
  std::unique_ptr<broker::StreamSubscription> subscription;

 private:
  const std::string name_;
  std::vector<std::string>& turns_;
};

// The parameter is the node of the active member: the leader's, or a follower's.
class CutOffMemberTest : public SimulatedStreamTest, public testing::WithParamInterface<size_t> {
 protected:
  explicit CutOffMemberTest(broker::PlantedBug bug = broker::PlantedBug::kNone)
      : SimulatedStreamTest(bug) {}

  void SetUp() override {
    ASSERT_NO_FATAL_FAILURE(Declare({.name = "s", .segment_bytes = 1000}));
    Join(*world_.nodes()[GetParam()], &old_);
    Join(*world_.nodes()[2], &new_);
    ASSERT_EQ(std::exchange(turns_, {}), (std::vector<std::string>{"old starts", "new waits"}));
    const NodeId alone = world_.nodes()[GetParam()]->id();
    for (const auto& node : world_.nodes()) {
      if (node->id() == alone) continue;
      world_.network().Cut(alone, node->id());
      world_.network().Cut(node->id(), alone);
    }
  }
  void Join(Node& node, TurnRecorder* member) {
    const size_t turns = turns_.size();
    node.Do(0, [this, &node, member](replication::Shard&) {
      member->handle = world_.ProcessOn(node.id())->core().on(0).handles().Open(queue_);
      member->subscription =
          member->handle->AsStream()->Subscribe(member, broker::ConsumerGroupName{"g", {}});
    });
    ASSERT_TRUE(Await([&] { return turns_.size() > turns; }));
  }
  bool AwaitSuccessor() {
    return Await([this] { return !turns_.empty() && turns_.back() == "new starts"; });
  }

  std::vector<std::string> turns_;
  TurnRecorder old_{"old", &turns_};
  TurnRecorder new_{"new", &turns_};
};
INSTANTIATE_TEST_SUITE_P(Nodes, CutOffMemberTest, testing::Values(size_t{0}, size_t{1}));

TEST_P(CutOffMemberTest, StopsBeforeItsSuccessorStarts) {
  ASSERT_TRUE(AwaitSuccessor());
  world_.network().HealAll();
  ASSERT_TRUE(Await([this] { return replica().machine().GetTracking().members.size() == 2; }));
  world_.timeline().Run(Seconds(10));
  EXPECT_EQ(turns_, (std::vector<std::string>{"old waits", "new starts"}));
}

TEST_P(CutOffMemberTest, GetsANewTurnAfterAShortPartition) {
  ASSERT_TRUE(Await([this] { return !turns_.empty(); }));
  world_.network().HealAll();
  world_.timeline().Run(Seconds(10));
  EXPECT_EQ(turns_, (std::vector<std::string>{"old waits", "old starts"}));
}

// Shows that the partition of CutOffMemberTest leads to two active members unless one stops itself.
class PlantedCutOffMemberTest : public CutOffMemberTest {
 protected:
  PlantedCutOffMemberTest() : CutOffMemberTest(broker::PlantedBug::kStreamCutOffMemberStays) {}
};
INSTANTIATE_TEST_SUITE_P(Nodes, PlantedCutOffMemberTest, testing::Values(size_t{0}, size_t{1}));

TEST_P(PlantedCutOffMemberTest, IsStillActiveWhenItsSuccessorStarts) {
  ASSERT_TRUE(AwaitSuccessor());
  EXPECT_EQ(turns_, std::vector<std::string>{"new starts"});
}

// A client that subscribes and unsubscribes leaves a waiting read behind each time.
TEST_F(SimulatedStreamTest, AbandonedReadsTakeLimitedMemory) {
  ASSERT_NO_FATAL_FAILURE(Declare({.name = "s", .segment_bytes = 1000}));
  const broker::streams::ReadCall read = {.from = {}, .filter_values = {std::string(1 << 20, 'v')}};
  const replication::MachineCall call = {broker::streams::Encode(broker::streams::Call(read))};
  for (int i = 0; i < 60; ++i) {
    first().Do(0, [&](replication::Shard& shard) {
      shard.GiveUp(shard.Ask(queue_->group, {first().id()}, call, absl::Seconds(1), [](auto) {}));
    });
    world_.timeline().Run(Milliseconds(200));
    ASSERT_LT(replica().waiting_bytes(), size_t{20} << 20);
  }
  EXPECT_GT(replica().waiting_bytes(), 0u);
}

}  // namespace
}  // namespace warren::stream_sim
