#include "replication/host/shard/shard.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "gtest/gtest.h"

#include "base/clock.h"
#include "raft/codec.h"
#include "replication/host/removed_groups.h"
#include "replication/log/testing/log_fixture.h"
#include "replication/protocol/message_codec.h"
#include "replication/session/queue_replica.h"

namespace warren::replication::shard_test {
namespace {

class SentToShards final : public ShardPorts {
 public:
  bool SendToPeer(NodeId, StreamClass stream, base::BytesChain message) override {
    if (!connected || message.size() > bytes_max) return false;
    sent.push_back(stream);
    messages.push_back(message.Flatten());
    return true;
  }
  size_t message_bytes_max() const override { return bytes_max; }
  void SendToShard(ShardNo, ShardItem item) override { items.push_back(std::move(item)); }
  void Read(ReadJob) override {}

  bool connected = true;
  size_t bytes_max = SIZE_MAX;
  std::vector<StreamClass> sent;
  std::vector<base::Bytes> messages;
  std::vector<ShardItem> items;
};

class DeafListener final : public SessionListener {
 public:
  void OnPublished(std::span<const PublishOutcome>) override {}
  void OnDelivered(ConsumerNumber, std::span<const DeliveredMessage>) override {}
  void OnConsumer(ConsumerNumber, queue::ConsumerEventKind) override {}
  void OnLost(ConsumerNumber, queue::KeyRange) override {}
  void OnGet(const GetOutcome&) override {}
  void OnRoom() override {}
  void OnEnded(const absl::Status&) override {}
};

// One shard of two, without groups.
class ShardTest : public ::testing::Test {
 protected:
  ShardTest() : shard_(Config(), Platform()) {}

  static constexpr absl::Duration kPause = absl::Seconds(3);
  static constexpr size_t kHeldBackMax = 1000;

  static HostConfig Config() {
    HostConfig config;
    config.pause_when_short_of_space = kPause;
    config.held_back_bytes_max = kHeldBackMax;
    return config;
  }
  ShardPlatform Platform() {
    return {.shard = 0,
            .shards = 2,
            .self = NodeId(1),
            .incarnation = Incarnation(1),
            .clock = &clock_,
            .log = nullptr,
            .ports = &ports_,
            .removed_groups = &removed_groups_,
            .machines = {},
            .logger = {}};
  }

  // For shards with groups.
  ShardPlatform PlatformWith(log::LogStore& log) {
    EXPECT_TRUE(removed_groups_.Open(&log, nullptr, RemovedGroups::Start::kFirst).ok());
    ShardPlatform platform = Platform();
    platform.log = &log;
    platform.machines[GroupKind::kQueue] = {
        .make =
            [](GroupHandle* group) {
              return std::make_unique<QueueReplica>(QueueReplicaConfig(), group, QueueEventSinks());
            },
        .traits = kQueueTraits};
    return platform;
  }

  static void CreateByHeartbeat(Shard& shard, GroupId group) {
    raft::Message heartbeat;
    heartbeat.type = raft::MessageType::kHeartbeat;
    heartbeat.from = NodeId(2);
    heartbeat.to = NodeId(1);
    heartbeat.term = raft::Term(2);
    shard.Handle(FromPeer{.from = NodeId(2),
                          .messages = {{.kind = EnvelopeKind::kRaft,
                                        .shard = 0,
                                        .group = group,
                                        .body = raft::EncodeMessage(group, heartbeat).Flatten()}}});
    shard.Pass();
    ASSERT_EQ(shard.groups(), 1u);
  }

  void PassAtNextWakeup() {
    clock_.Advance(std::max(*shard_.NextWakeup() - clock_.Now(), absl::ZeroDuration()));
    shard_.Pass();
  }

  static GroupId GroupOfTheOther() {
    GroupId group(1);
    while (ShardOf(group, 2) != 1) group = GroupId(group.value() + 1);
    return group;
  }

  base::ManualClock clock_;
  SentToShards ports_;
  RemovedGroups removed_groups_{HostBug::kNone};
  DeafListener listener_;
  Shard shard_;
};

// Regression test: the session did not notice these messages for half a second.
TEST_F(ShardTest, SessionGetsMessagesThatArriveBeforeItsFirstPass) {
  const GroupId group = GroupOfTheOther();
  shard_.OpenSession({}, group, {NodeId(1)}, &listener_);
  ASSERT_EQ(ports_.items.size(), 1u);
  const auto& attach = std::get<SessionCommand>(std::get<FromShard>(ports_.items[0]).message);
  shard_.Handle(FromShard{.group = group,
                          .shard = 0,
                          .to_leader = false,
                          .message = SessionRefused{.session = attach.session,
                                                    .epoch = attach.epoch,
                                                    .number = {},
                                                    .why = SessionRefusal::kNotLeader,
                                                    .leader = {},
                                                    .retry_after = {}}});
  shard_.Pass();
  ASSERT_TRUE(shard_.NextWakeup().has_value());
  EXPECT_LE(*shard_.NextWakeup(), clock_.Now() + absl::Milliseconds(10));
}

// Regression test: entries for a member that had no stream yet were sent only after two seconds.
TEST_F(ShardTest, FetchedEntriesWaitForTheirStream) {
  ports_.connected = false;
  shard_.SendFetched(NodeId(2), GroupId(5), {});
  ports_.connected = true;
  ASSERT_TRUE(shard_.NextWakeup().has_value());
  PassAtNextWakeup();
  EXPECT_EQ(ports_.sent, std::vector{StreamClass::kSnapshot});
}

// Such a message was retried for ever, and the answers for all other groups waited behind it.
TEST_F(ShardTest, MessageThatIsTooLargeDoesNotBlockOthers) {
  ports_.bytes_max = 1000;
  FetchAnswer large;
  large.entries.push_back({.id = {.index = raft::Index(1), .term = raft::Term(1)},
                           .time = {},
                           .type = raft::EntryType::kNormal,
                           .payload = base::Bytes::Copy(std::string(1000, 'x'))});
  shard_.SendFetched(NodeId(2), GroupId(5), large);
  shard_.SendFetched(NodeId(2), GroupId(6), {});
  ASSERT_EQ(ports_.messages.size(), 1u);
  EXPECT_EQ(Open(ports_.messages[0])->group, GroupId(6));
}

TEST_F(ShardTest, NodeWithARouteIsTrustedButNotHeard) {
  const Route route{.to = NodeId(3), .via = NodeId(2), .incarnation = Incarnation(1)};
  shard_.Handle(ReachChanged{.connectivity = {.reached = {NodeId(2)}, .routes = {route}}});
  EXPECT_TRUE(shard_.Trusts(NodeId(3)));
  EXPECT_FALSE(shard_.Hears(NodeId(3)));
  ASSERT_TRUE(shard_.SendNote(NodeId(3), 0, base::BytesChain(base::Bytes::Copy("note"))));
  EXPECT_EQ(Open(ports_.messages.at(0))->kind, EnvelopeKind::kRelay);
  shard_.Handle(ReachChanged{.connectivity = {.reached = {NodeId(2)}}});
  EXPECT_FALSE(shard_.Trusts(NodeId(3)));
}

// A dropped delivery was not reported, so an idle consumer waited forever.
TEST_F(ShardTest, SessionWhoseMessageWasDroppedAttachesAgain) {
  const auto deliver = [this](SessionId session) {
    Outcome outcome;
    outcome.session = session;
    outcome.epoch = SessionEpoch(3);
    outcome.sequence = 1;
    outcome.deliveries.push_back(
        {.consumer = ConsumerNumber(1),
         .again = false,
         .messages = {
             {.key = OrderKey(1), .content = base::Bytes::Copy(std::string(kHeldBackMax, 'x'))}}});
    shard_.SendToSession(NodeId(2), 1, GroupId(5), std::move(outcome));
  };
  ports_.connected = false;
  deliver(SessionId(7));
  deliver(SessionId(8));
  ports_.connected = true;
  PassAtNextWakeup();
  ASSERT_EQ(ports_.messages.size(), 2u);
  const auto envelope = Open(ports_.messages.back());
  ASSERT_TRUE(envelope.ok());
  EXPECT_EQ(envelope->shard, 1);
  const auto message = DecodeSessionMessage(envelope->body);
  ASSERT_TRUE(message.ok());
  EXPECT_EQ(std::get<SessionRefused>(*message), (SessionRefused{.session = SessionId(8),
                                                                .epoch = SessionEpoch(3),
                                                                .number = {},
                                                                .why = SessionRefusal::kAttachFirst,
                                                                .leader = {},
                                                                .retry_after = {}}));
}

// The session tried to attach forever, to inform the queue of its end.
TEST_F(ShardTest, SessionToARemovedNodeEnds) {
  ports_.connected = false;
  shard_.OpenSession({}, GroupId(5), {NodeId(2)}, &listener_)->GiveUp();
  shard_.Handle(NodeChanged{
      .node = NodeId(2), .news = NodeNews::kSuspected, .incarnation = {}, .removed = true});
  for (int pass = 0; pass < 10 && shard_.NextWakeup().has_value(); ++pass) PassAtNextWakeup();
  EXPECT_FALSE(shard_.NextWakeup().has_value());
}

// The notification was kept until the next restart, and there is room for a limited number.
TEST_F(ShardTest, RemovedNodeIsNotNotifiedOfDeletedGroups) {
  log::LogFixture log;
  ASSERT_TRUE(log.Open().ok());
  Shard shard(Config(), PlatformWith(*log));
  const GroupId group(5);
  ASSERT_TRUE(shard
                  .CreateGroup({.group = group,
                                .kind = GroupKind::kQueue,
                                .voters = {NodeId(1), NodeId(2), NodeId(3)},
                                .state = QueueReplica::InitialState({})})
                  .ok());
  shard.Handle(NodeChanged{
      .node = NodeId(2), .news = NodeNews::kSuspected, .incarnation = {}, .removed = true});
  shard.Handle(FromPeer{
      .from = NodeId(3),
      .messages = {{.kind = EnvelopeKind::kGroupGone, .shard = 0, .group = group, .body = {}}}});
  shard.Pass();
  ASSERT_EQ(shard.groups(), 0u);
  ports_.sent.clear();
  shard.Handle(NodeChanged{.node = NodeId(2), .news = NodeNews::kTrusted, .incarnation = {}});
  EXPECT_TRUE(ports_.sent.empty());
  shard.Handle(NodeChanged{.node = NodeId(3), .news = NodeNews::kTrusted, .incarnation = {}});
  EXPECT_EQ(ports_.sent.size(), 1u);
}

// The replica stayed forever after all nodes had restarted: no other node knew of its removal.
TEST_F(ShardTest, ReplicaThatHasReceivedNothingCanBeDeleted) {
  log::LogFixture log;
  ASSERT_TRUE(log.Open().ok());
  Shard shard(Config(), PlatformWith(*log));
  const GroupId group(5);
  CreateByHeartbeat(shard, group);
  shard.DeleteEmptyReplica(group);
  shard.Pass();
  EXPECT_EQ(shard.groups(), 0u);
  EXPECT_TRUE(removed_groups_.Holds(group));
}

TEST_F(ShardTest, EmptyReplicaAsksAllNodesAndEndsIfItsGroupIsGone) {
  log::LogFixture log;
  ASSERT_TRUE(log.Open().ok());
  Shard shard(Config(), PlatformWith(*log));
  const GroupId group(5);
  CreateByHeartbeat(shard, group);
  shard.Handle(NodeChanged{.node = NodeId(3), .news = NodeNews::kTrusted, .incarnation = {}});
  // Returns whether the replica has asked.
  const auto answer = [&](absl::StatusCode code) {
    log.WriteAll();
    shard.Handle(WritesCompleted{.groups = {group}});
    ports_.messages.clear();
    clock_.Advance(absl::Minutes(5));
    shard.Pass();
    for (const base::Bytes& sent : std::exchange(ports_.messages, {})) {
      const Envelope envelope = Open(sent).value();
      if (envelope.kind != EnvelopeKind::kToLeader) continue;
      Reply reply;
      reply.id = std::get<Request>(DecodeSessionMessage(envelope.body).value()).id;
      reply.code = code;
      shard.Handle(FromPeer{.from = NodeId(3),
                            .messages = {{.kind = EnvelopeKind::kToSession,
                                          .shard = 0,
                                          .group = group,
                                          .body = EncodeSessionMessage(reply).Flatten()}}});
      shard.Pass();
      return true;
    }
    return false;
  };
  ASSERT_TRUE(answer(absl::StatusCode::kInternal));
  EXPECT_EQ(shard.groups(), 1u);
  ASSERT_TRUE(answer(absl::StatusCode::kNotFound));
  EXPECT_EQ(shard.groups(), 0u);
  EXPECT_TRUE(removed_groups_.MayHaveLost(group));
}

// The write waited until its session repeated the command, after two seconds.
TEST_F(ShardTest, RefusedWriteIsRepeatedWhenAnotherShardHasFilledTheLog) {
  log::LogFixture log;
  log.config.queued_bytes_max = log.config.round_bytes_max;
  ASSERT_TRUE(log.Open().ok());
  Shard shard(Config(), PlatformWith(*log));
  const GroupId group(5);
  const auto completed = [&] {  // Writes everything. Returns the completions for the shard.
    log.WriteAll();
    WritesCompleted item;
    for (const log::Completion& each : std::exchange(log.listener.completions, {})) {
      if (each.group == group) item.groups.push_back(group);
    }
    return item;
  };
  ASSERT_TRUE(shard
                  .CreateGroup({.group = group,
                                .kind = GroupKind::kQueue,
                                .voters = {NodeId(1)},
                                .state = QueueReplica::InitialState({})})
                  .ok());
  Session* const session = shard.OpenSession({}, group, {NodeId(1)}, &listener_);
  for (int pass = 0; pass < 100; ++pass) {
    shard.Handle(completed());
    clock_.Advance(Config().tick);
    shard.Pass();
  }
  ASSERT_EQ(session->leader(), NodeId(1));

  ASSERT_TRUE(log.Create(7).ok());
  for (uint64_t index = 1; log.Append(7, log::MakeEntries(index, index, 1)).ok();) ++index;
  session->Publish(queue::NewMessage(),
                   base::BytesChain(base::Bytes::Copy(std::string(1000, 'x'))));
  shard.Pass();
  ASSERT_TRUE(completed().groups.empty());
  ASSERT_LE(shard.NextWakeup().value(), clock_.Now() + Config().tick);
  clock_.Advance(Config().tick);
  shard.Pass();
  EXPECT_FALSE(completed().groups.empty());
}

// On a full disk queues took no commands at all: nothing could be acknowledged, so that nothing
// freed space.
TEST_F(ShardTest, LowDiskSpaceBlocksOnlyPublishers) {
  EXPECT_TRUE(shard_.TakesMessages());
  shard_.Handle(SpaceChanged{.short_of_space = true});
  EXPECT_FALSE(shard_.TakesMessages());
  EXPECT_TRUE(shard_.HasRoom());
  clock_.Advance(kPause);
  EXPECT_TRUE(shard_.TakesMessages());
  shard_.Handle(SpaceChanged{.short_of_space = false});
  shard_.Handle(SpaceChanged{.short_of_space = true});
  EXPECT_FALSE(shard_.TakesMessages());
  shard_.Handle(SpaceChanged{.short_of_space = false});
  EXPECT_TRUE(shard_.TakesMessages());
}

}  // namespace
}  // namespace warren::replication::shard_test
