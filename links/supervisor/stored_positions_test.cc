#include "links/supervisor/stored_positions.h"

#include <utility>
#include <variant>

#include "gtest/gtest.h"

#include "cluster/access/fingerprint.h"

namespace warren::links {
namespace {

class StoredPositionsTest : public ::testing::Test {
 protected:
  using Moment = StoredPositions::Moment;

  StoredPositionsTest() {
    spec_.id = {.component = "shovel", .vhost = "/", .name = "s"};
    spec_.source.uris = {base::Secret("amqp://ann:canary@far")};
    spec_.stream = At(0).stream;
    Publish();
  }
  static StreamPosition::State At(int64_t offset) {
    return {.stream = UINT64_MAX,
            .depends_on_time = true,
            .since = 1000,
            .known = {{offset, UINT64_MAX - 1, true}}};
  }
  void Publish() {
    const std::vector<LinkSpec> specs(is_defined_ ? 1 : 0, spec_);
    for (StoredPositions* const node : {&a_, &b_}) node->OnCatalog(catalog_, specs);
  }
  // Executes the commands that are due, and returns their number.
  size_t Write(StoredPositions& node) {
    const std::vector<cluster::Command> commands = node.TakeWrites(now_);
    for (const cluster::Command& command : commands) {
      if (const auto* const gone = std::get_if<cluster::DeleteGlobalParameter>(&command)) {
        catalog_.parameters.erase(gone->name);
        continue;
      }
      for (const cluster::Step& step : std::get<cluster::Batch>(command).steps) {
        const auto& put = std::get<cluster::PutGlobalParameter>(step).parameter;
        catalog_.parameters[put.name] = put.value_json;
      }
    }
    Publish();
    return commands.size();
  }

  LinkSpec spec_;
  bool is_defined_ = true;
  StoredPositions::Catalog catalog_;
  base::MonotonicTime now_;
  StoredPositions a_{replication::NodeId(1), 7};
  StoredPositions b_{replication::NodeId(2), 7};
};

TEST_F(StoredPositionsTest, TheStartAndTheStopAreWrittenAtOnceAndProgressLater) {
  a_.Note(spec_, At(1), Moment::kRunning);
  EXPECT_TRUE(a_.LacksStart(spec_, At(1)));
  EXPECT_EQ(Write(a_), 1U);
  EXPECT_FALSE(a_.LacksStart(spec_, At(1)));
  a_.Note(spec_, At(2), Moment::kRunning);
  EXPECT_EQ(Write(a_), 0U);
  EXPECT_EQ(b_.Load(spec_).state(), At(1));
  now_ = now_ + absl::Seconds(5);
  EXPECT_EQ(Write(a_), 1U);
  a_.Note(spec_, At(3), Moment::kStopped);
  EXPECT_EQ(Write(a_), 1U);
  EXPECT_EQ(b_.Load(spec_).state(), At(3));
  EXPECT_TRUE(a_.IsIdle());
}

TEST_F(StoredPositionsTest, ALinkThatStopsRightAfterItsStartHasAPosition) {
  const StreamPosition::State state{.stream = spec_.stream, .read_until = 1000};
  a_.Note(spec_, {}, Moment::kStarted);
  EXPECT_TRUE(a_.LacksStart(spec_, state));
  a_.Note(spec_, state, Moment::kStopped);
  EXPECT_EQ(Write(a_), 1U);
  EXPECT_EQ(b_.Load(spec_).state(), state);
}

TEST_F(StoredPositionsTest, ARestoredPositionSupersedesOnlyALaterStartInAnotherCluster) {
  a_.Note(spec_, At(3), Moment::kRunning);
  Write(a_);
  auto [name, json] = std::pair<std::string, std::string>(*catalog_.parameters.begin());
  name.insert(name.size() - 1, "restored");
  const auto later = [](int64_t offset) {
    StreamPosition::State state = At(offset);
    state.since = 2000;
    return state;
  };
  catalog_.parameters[name] = json;
  Publish();
  EXPECT_FALSE(a_.IsSuperseded(spec_, later(9)));  // The operator has defined it again.
  catalog_.history = 5;
  Publish();
  EXPECT_FALSE(a_.IsSuperseded(spec_, later(2)));
  EXPECT_TRUE(a_.IsSuperseded(spec_, later(9)));
  a_.Note(spec_, later(9), Moment::kRunning);
  Write(a_);
  const StreamPosition::State rewound = b_.Load(spec_).state();
  EXPECT_EQ(rewound.known, At(3).known);
  EXPECT_FALSE(b_.IsSuperseded(spec_, rewound));
  b_.Note(spec_, rewound, Moment::kRunning);
  Write(b_);
  EXPECT_TRUE(catalog_.parameters.contains(name));
  b_.Note(spec_, rewound, Moment::kRunning);
  now_ = now_ + absl::Seconds(5);
  Write(b_);
  EXPECT_FALSE(catalog_.parameters.contains(name));
}

TEST_F(StoredPositionsTest, ALinkUsesItsOwnPositionAfterAChangeOfTheLinkId) {
  a_.Note(spec_, At(1), Moment::kRunning);
  catalog_.link_id = 7;
  Publish();
  a_.Note(spec_, At(2), Moment::kStopped);
  Write(a_);
  EXPECT_TRUE(b_.Load(spec_).state().is_rewound);
  b_.Note(spec_, At(3), Moment::kRunning);
  EXPECT_EQ(b_.Load(spec_).state(), At(3));
}

TEST_F(StoredPositionsTest, AStaticShovelContinuesWhereTheOtherSiteWasAfterAFailover) {
  spec_.is_node_local = true;
  spec_.family = "f";
  spec_.id.vhost = "";
  spec_.destination.uris = {base::Secret("amqp:///shop")};
  for (const auto& [node, offset] : {std::pair(&b_, 1), std::pair(&a_, 200)}) {
    Publish();
    node->Note(spec_, At(offset), Moment::kRunning);
    Write(*node);
    ++catalog_.history;
  }
  Publish();
  EXPECT_EQ(b_.Load(spec_).state().known, At(200).known);
  spec_.family = "to another destination";
  EXPECT_EQ(b_.Load(spec_).state().known, At(1).known);
  const std::string vhost = "\"vhost\":" + std::to_string(cluster::Fingerprint("shop"));
  EXPECT_NE(catalog_.parameters.begin()->second.find(vhost), std::string::npos);
}

TEST_F(StoredPositionsTest, AStaticShovelInheritsTheLatestPositionOfItsFamily) {
  spec_.is_node_local = true;
  StoredPositions third(replication::NodeId(3), 7);
  const auto write = [this](StoredPositions& node, const char* family, int64_t offset) {
    spec_.family = family;
    node.OnCatalog(catalog_, {spec_});
    node.Note(spec_, At(offset), Moment::kRunning);
    node.Note(spec_, At(offset), Moment::kStopped);
    Write(node);
  };
  const auto inherited = [&] {
    ++catalog_.history;
    spec_.family = "f";
    third.OnCatalog(catalog_, {spec_});
    return third.Load(spec_).state().known->offset;
  };
  write(a_, "to another destination", 50);
  write(b_, "f", 7);
  EXPECT_EQ(inherited(), 7);
  write(a_, "f", 5);  // Then its node has died.
  write(b_, "f", 9);
  EXPECT_EQ(inherited(), 9);
  write(third, "before an edit", 100);
  EXPECT_EQ(inherited(), 9);
  write(a_, "f", 2);  // The stream was replaced.
  EXPECT_EQ(inherited(), 2);
  b_.Note(spec_, {.stream = 3, .known = {{199}}}, Moment::kRunning);  // From before an edit.
  Write(b_);
  EXPECT_EQ(inherited(), 2);
}

TEST_F(StoredPositionsTest, ASwitchoverDoesNotHideAnEarlierLoss) {
  spec_.is_node_local = true;
  a_.Note(spec_, At(1), Moment::kRunning);
  Write(a_);
  catalog_.history = uint64_t{1} << 63;  // It may have changed twice.
  ++catalog_.epoch;
  Publish();
  EXPECT_TRUE(a_.Load(spec_).state().is_rewound);
}

TEST_F(StoredPositionsTest, APositionFromBeforeTheProcessLimitsThatOfAnotherCluster) {
  a_.Note(spec_, At(1), Moment::kRunning);
  Write(a_);
  EXPECT_EQ(b_.Load(spec_).FindLatestStart(spec_.stream).offset, std::nullopt);
  StoredPositions restarted(replication::NodeId(3), 7);
  for (int i = 0; i < 2; ++i) restarted.OnCatalog(catalog_, {spec_});
  EXPECT_EQ(restarted.Load(spec_).FindLatestStart(spec_.stream).offset, amqp::Value(int64_t{2}));
  a_.Note(spec_, At(2), Moment::kStopped);
  Write(a_);
  restarted.OnCatalog(catalog_, {spec_});
  EXPECT_EQ(restarted.Load(spec_).FindLatestStart(spec_.stream).offset, std::nullopt);
}

TEST_F(StoredPositionsTest, ASiteThatIsPromotedAgainIsRewoundUnderAnotherIdentity) {
  catalog_.epoch = 1;
  Publish();
  a_.Note(spec_, At(1), Moment::kRunning);
  Write(a_);
  catalog_.epoch = 3;
  Publish();
  StreamPosition::State state = a_.Load(spec_).state();
  EXPECT_TRUE(std::exchange(state.is_rewound, false));
  a_.Note(spec_, state, Moment::kRunning);
  Write(a_);
  EXPECT_FALSE(b_.Load(spec_).state().is_rewound);
  EXPECT_EQ(b_.Load(spec_).state().period, 3U);
}

TEST_F(StoredPositionsTest, ALostWriteIsRepeatedUnlessAnotherNodeHasWritten) {
  a_.Note(spec_, At(1), Moment::kRunning);
  EXPECT_EQ(a_.TakeWrites(now_).size(), 1U);
  now_ = now_ + absl::Seconds(5);
  EXPECT_EQ(a_.TakeWrites(now_).size(), 1U);
  b_.Note(spec_, At(7), Moment::kRunning);
  Write(b_);
  EXPECT_TRUE(a_.IsIdle());
  EXPECT_EQ(a_.Load(spec_).state(), At(7));
}

TEST_F(StoredPositionsTest, ALinkThatIsDefinedAgainBeginsAnew) {
  a_.Note(spec_, At(1), Moment::kRunning);
  Write(a_);
  is_defined_ = false;
  Publish();
  a_.Note(spec_, At(2), Moment::kStopped);
  EXPECT_TRUE(a_.Load(spec_).empty());
  Write(a_);
  EXPECT_TRUE(catalog_.parameters.empty());
}

TEST_F(StoredPositionsTest, ALinkBeginsAnewAlthoughNoVersionOfTheCatalogLackedIt) {
  a_.Note(spec_, At(1), Moment::kRunning);
  Write(a_);
  const LinkSpec old = spec_;
  ++spec_.birth;
  Publish();
  a_.Note(old, At(2), Moment::kStopped);
  EXPECT_TRUE(a_.Load(spec_).empty() && b_.Load(spec_).empty());
}

TEST_F(StoredPositionsTest, ANodeThatLearnsOfADeletionLateKeepsTheNextPosition) {
  a_.Note(spec_, At(1), Moment::kRunning);
  Write(a_);
  ++spec_.birth;
  a_.OnCatalog(catalog_, {spec_});
  a_.Note(spec_, At(7), Moment::kRunning);
  Write(a_);
  EXPECT_EQ(Write(b_), 0U);
  EXPECT_EQ(b_.Load(spec_).state(), At(7));
}

TEST_F(StoredPositionsTest, ANodeThatHasLostItsLeaseWritesNothing) {
  a_.Note(spec_, At(1), Moment::kRunning);
  Write(a_);
  for (const int offset : {2, 3, 4}) a_.Note(spec_, At(offset), Moment::kRunning);
  b_.Note(spec_, {.stream = 7}, Moment::kRunning);
  Write(b_);
  a_.OnLeaseLost();
  a_.Note(spec_, At(5), Moment::kStopped);
  EXPECT_TRUE(a_.IsIdle());
  EXPECT_EQ(a_.Load(spec_).state().stream, 7U);
}

TEST_F(StoredPositionsTest, ALinkIsRewoundWithItsCluster) {
  a_.Note(spec_, At(1), Moment::kRunning);
  Write(a_);
  EXPECT_FALSE(b_.Load(spec_).state().is_rewound);
  ++catalog_.history;
  Publish();
  EXPECT_TRUE(b_.Load(spec_).state().is_rewound);
  EXPECT_EQ(b_.Load(spec_).FindStartAtWarren(), amqp::Value(int64_t{1}));
}

TEST_F(StoredPositionsTest, AnotherUserGetsThePositionHandedOver) {
  a_.Note(spec_, At(1), Moment::kRunning);
  Write(a_);
  EXPECT_EQ(b_.Load(spec_).FindStartAtWarren(), amqp::Value(amqp::Timestamp{995}));
  spec_.source.uris = {base::Secret("amqp://bob:canary@far")};
  EXPECT_EQ(b_.Load(spec_).FindStartAtWarren(), amqp::Value(int64_t{1}));
}

TEST_F(StoredPositionsTest, AStaticShovelOnANewNodeDoesNotBeginAtTheEnd) {
  spec_.is_node_local = true;
  a_.Note(spec_, At(1), Moment::kRunning);
  Write(a_);
  EXPECT_EQ(b_.Load(spec_).state(), At(1));
  b_.Note(spec_, At(9), Moment::kRunning);
  Write(b_);
  EXPECT_EQ(a_.Load(spec_).state(), At(1));
}

TEST_F(StoredPositionsTest, AStaticShovelKeepsItsPositionWhileItMovesToAnotherNode) {
  spec_.is_node_local = true;
  a_.Note(spec_, At(1), Moment::kRunning);
  Write(a_);
  StoredPositions restarted(replication::NodeId(1), 8);
  restarted.OnCatalog(catalog_, {});
  Write(restarted);
  EXPECT_EQ(b_.Load(spec_).state().known, At(1).known);
  b_.Note(spec_, At(9), Moment::kRunning);
  Write(b_);
  EXPECT_EQ(a_.Load(spec_).state(), At(9));
}

TEST_F(StoredPositionsTest, AnInvalidValueIsNoPosition) {
  a_.Note(spec_, At(1), Moment::kRunning);
  Write(a_);
  for (const char* const json : {"1", "{}", R"({"servers":[""],"offset":9223372036854775807})"}) {
    catalog_.parameters.begin()->second = json;
    Publish();
    EXPECT_TRUE(b_.Load(spec_).empty()) << json;
  }
}

}  // namespace
}  // namespace warren::links
