// QueueLeader: deliveries to consumers, and dead letters.
#include <gtest/gtest.h>

#include <span>
#include <vector>

#include "replication/protocol/session_id.h"
#include "replication/protocol/versions.h"
#include "replication/session/queue_leader.h"
#include "replication/session/testing/queue_leader_fixture.h"

namespace warren::replication {
namespace {

TEST_F(QueueLeaderTest, RecentMessageIsDeliveredWithoutReading) {
  Attach(1);
  Say(ConsumerOf(Stamp(1, 1), 4, 10));
  Say(PublishOf(Stamp(1, 2), {"a", "bb"}));
  group_.Commit(replica_);
  const std::vector<Outcome> outcomes = group_.Take<Outcome>();
  ASSERT_EQ(outcomes.size(), 1u);
  ASSERT_EQ(outcomes[0].consumers.size(), 1u);
  ASSERT_EQ(outcomes[0].deliveries.size(), 1u);
  EXPECT_EQ(outcomes[0].deliveries[0].messages[1].content, "bb");
  EXPECT_TRUE(group_.reads.empty());
}

TEST_F(QueueLeaderTest, ConfirmsDoNotWaitForABacklogRead) {
  QueueReplicaConfig config;
  config.read_cache_bytes_max = 0;
  QueueReplica replica(config, &group_, QueueEventSinks());
  replica.StartLeading(raft::Term(1));
  replica.OnMessage(kNode, NodeId(1), AttachOf(kSession, 1));
  group_.Commit(replica);
  for (uint64_t number = 1; number <= 3; ++number) {
    replica.OnMessage(kNode, NodeId(1), PublishOf(Stamp(1, number), {"x"}));
    group_.Commit(replica);
  }
  group_.Take<Outcome>();
  replica.OnMessage(kNode, NodeId(1), ConsumerOf(Stamp(1, 4), 4, 2));
  group_.Commit(replica);
  replica.OnMessage(kNode, NodeId(1), PublishOf(Stamp(1, 5), {"y"}));
  group_.Commit(replica);
  for (const Outcome& outcome : group_.Take<Outcome>()) EXPECT_TRUE(outcome.deliveries.empty());
  ASSERT_EQ(group_.reads.size(), 1u);
  EXPECT_EQ(group_.reads[0].second.size(), 2u);  // Both entries in one read.
  group_.AnswerRead(replica);
  const std::vector<Outcome> outcomes = group_.Take<Outcome>();
  ASSERT_EQ(outcomes.size(), 1u);
  EXPECT_EQ(outcomes[0].deliveries.at(0).messages.size(), 2u);
}

// With auto_settle, the message leaves the queue when it is assigned. A snapshot must not remove
// its entry before it has been read.
TEST_F(QueueLeaderTest, AutoSettledMessageIsKeptUntilItIsRead) {
  QueueReplicaConfig config;
  config.read_cache_bytes_max = 0;
  QueueReplica replica(config, &group_, QueueEventSinks());
  replica.StartLeading(raft::Term(1));
  replica.OnMessage(kNode, NodeId(1), AttachOf(kSession, 1));
  group_.Commit(replica);
  for (uint64_t number = 1; number <= 3; ++number) {
    replica.OnMessage(kNode, NodeId(1), PublishOf(Stamp(1, number), {"x"}));
    group_.Commit(replica);
  }
  EXPECT_FALSE(replica.HasClaims());
  const queue::Stamp stamp = Stamp(1, 4);
  replica.OnMessage(
      kNode, NodeId(1),
      CommandOf(stamp, PackCommand(queue::AttachConsumer{.stamp = stamp,
                                                         .consumer = ConsumerNumber(4),
                                                         .priority = 0,
                                                         .exclusive = false,
                                                         .auto_settle = true,
                                                         .prefetch = 10,
                                                         .timeout = {}})));
  group_.Commit(replica);
  ASSERT_EQ(replica.machine().GetCounts().ready, 0u);
  EXPECT_TRUE(replica.HasClaims());
  EXPECT_EQ(replica.TakeImage().live.size(), 3u);
  group_.AnswerRead(replica);
  EXPECT_FALSE(replica.HasClaims());
  EXPECT_TRUE(replica.TakeImage().live.empty());
}

TEST_F(QueueLeaderTest, FailedReadIsRepeatedAndReported) {
  QueueReplicaConfig config;
  config.read_cache_bytes_max = 0;
  QueueReplica replica(config, &group_, QueueEventSinks());
  replica.StartLeading(raft::Term(1));
  replica.OnMessage(kNode, NodeId(1), AttachOf(kSession, 1));
  group_.Commit(replica);
  replica.OnMessage(kNode, NodeId(1), PublishOf(Stamp(1, 1), {"x"}));
  group_.Commit(replica);
  replica.OnMessage(kNode, NodeId(1), ConsumerOf(Stamp(1, 2), 4, 2));
  group_.Commit(replica);
  ASSERT_EQ(group_.reads.size(), 1u);
  replica.OnRead(group_.reads[0].first, absl::UnavailableError("the disk"));
  group_.reads.clear();
  replica.Flush();
  EXPECT_FALSE(replica.read_fault().ok());
  ASSERT_TRUE(replica.NextDeadline().has_value());
  group_.now = *replica.NextDeadline();
  replica.OnDeadline();
  replica.Flush();
  ASSERT_EQ(group_.reads.size(), 1u);
  group_.Take<Outcome>();
  group_.AnswerRead(replica);
  EXPECT_EQ(group_.Take<Outcome>().at(0).deliveries.at(0).messages.size(), 1u);
  EXPECT_TRUE(replica.read_fault().ok());
}

class Sink final : public DeadLetterSink {
 public:
  bool HasRoom(GroupId) const override { return has_room; }
  void OnDeadLetters(GroupId, std::span<const DeadLetterWithContent> letters) override {
    all.insert(all.end(), letters.begin(), letters.end());
  }
  void OnDeadLettersLost(GroupId, uint64_t letters) override { lost += letters; }
  std::vector<DeadLetterWithContent> all;
  uint64_t lost = 0;
  bool has_room = true;
};

// Publishes messages, each in its own entry, to a new queue in which they expire immediately.
void ExpireAtMostOnce(uint64_t messages, QueueReplica& replica, FakeGroup& group) {
  queue::QueueConfig config;
  config.dead_letter = queue::DeadLetterStrategy::kAtMostOnce;
  config.message_ttl = 0;
  ASSERT_TRUE(replica.Restore(QueueReplica::InitialState(config)).ok());
  replica.StartLeading(raft::Term(1));
  replica.OnMessage(NodeId(2), NodeId(1), AttachOf(SessionId(77), 1));
  group.Commit(replica);
  for (uint64_t number = 1; number <= messages; ++number) {
    replica.OnMessage(NodeId(2), NodeId(1),
                      PublishOf(StampFor(SessionId(77), 1, number), {"dies"}));
    group.Commit(replica);
  }
}

void PassDeadline(QueueReplica& replica, FakeGroup& group) {
  ASSERT_TRUE(replica.NextDeadline().has_value());
  group.now = *replica.NextDeadline();
  replica.OnDeadline();
  replica.Flush();
}

// The message has left the queue, so only the claim keeps its entry.
TEST(QueueLeaderDeadLetterTest, DeadLettersStayInTheLogUntilThereIsRoom) {
  FakeGroup group;
  Sink sink;
  sink.has_room = false;
  QueueReplica replica(QueueReplicaConfig(), &group, {.dead_letters = &sink});
  ExpireAtMostOnce(1, replica, group);
  const raft::LogTime later = group.now + queue::kSecond;
  int retries = 0;
  for (; group.now < later; ++retries) PassDeadline(replica, group);
  EXPECT_LT(retries, 20);
  EXPECT_TRUE(sink.all.empty());
  EXPECT_EQ(replica.TakeImage().live.size(), 1u);
  sink.has_room = true;
  PassDeadline(replica, group);
  ASSERT_EQ(sink.all.size(), 1u);
  EXPECT_EQ(sink.all[0].content, "dies");
  EXPECT_FALSE(replica.HasClaims());
}

TEST(QueueLeaderDeadLetterTest, RemovalWaitsUntilTheLettersHaveHadTheirTurn) {
  FakeGroup group;
  Sink sink;
  sink.has_room = false;
  QueueReplica replica(QueueReplicaConfig(), &group, {.dead_letters = &sink});
  ExpireAtMostOnce(1, replica, group);
  const auto remove = [&] {
    replica.OnMessage(NodeId(2), NodeId(1), Request{.id = RequestId(1), .what = queue::Remove()});
    group.Commit(replica);
    return group.Take<Reply>().at(0).code;
  };
  group.cluster_protocol = kProtocolMirroredQueues;
  EXPECT_EQ(remove(), absl::StatusCode::kResourceExhausted);
  group.cluster_protocol = kProtocolTenants;
  for (int second = 0; second < 100; ++second) {
    EXPECT_EQ(remove(), absl::StatusCode::kCancelled);
    group.now = group.now + queue::kSecond;
  }
  sink.has_room = true;
  PassDeadline(replica, group);
  group.Commit(replica);
  EXPECT_EQ(remove(), absl::StatusCode::kOk);
}

TEST(QueueLeaderDeadLetterTest, RemovalOutlastsTheBackOffOfAReturnedLetter) {
  FakeGroup group;
  group.cluster_protocol = kProtocolTenants;
  Sink sink;
  QueueReplica replica(QueueReplicaConfig(), &group, {.dead_letters = &sink});
  ExpireAtMostOnce(0, replica, group);
  queue::Publish publish{.stamp = StampFor(SessionId(77), 1, 1), .messages = {}};
  publish.messages.emplace_back().death = queue::DeathReason::kRejected;
  const std::vector<base::BytesChain> contents = {base::BytesChain(base::Bytes::Copy("returned"))};
  replica.OnMessage(NodeId(2), NodeId(1),
                    CommandOf(publish.stamp, PackContents(publish, contents)));
  group.Commit(replica);
  uint64_t seconds = 0;
  for (; seconds < 100; ++seconds, group.now = group.now + queue::kSecond) {
    replica.OnMessage(NodeId(2), NodeId(1), Request{.id = RequestId(1), .what = queue::Remove()});
    group.Commit(replica);
    if (group.Take<Reply>().at(0).code == absl::StatusCode::kOk) break;
  }
  EXPECT_GT(seconds * queue::kSecond, queue::QueueConfig().dead_letter_retry_max);
  EXPECT_LT(seconds, 100u);
}

TEST(QueueLeaderDeadLetterTest, RemovalOffersReturnedLettersAgainAtOnce) {
  FakeGroup group;
  group.cluster_protocol = kProtocolTenants;
  Sink sink;
  QueueReplica replica(QueueReplicaConfig(), &group, {.dead_letters = &sink});
  ExpireAtMostOnce(0, replica, group);
  queue::Publish publish{.stamp = StampFor(SessionId(77), 1, 1), .messages = {}};
  publish.messages.emplace_back().death = queue::DeathReason::kRejected;
  const std::vector<base::BytesChain> contents = {base::BytesChain(base::Bytes::Copy("returned"))};
  replica.OnMessage(NodeId(2), NodeId(1),
                    CommandOf(publish.stamp, PackContents(publish, contents)));
  group.Commit(replica);
  const queue::OrderKey key = replica.machine().ListMessages({}).at(0).key;
  replica.ConfirmDeadLetters({.confirmed = {}, .refused = {{.first = key, .last = key}}});
  group.Commit(replica);
  const auto remove = [&](queue::Remove conditions) {
    replica.OnMessage(NodeId(2), NodeId(1), Request{.id = RequestId(1), .what = conditions});
    group.Commit(replica);
    if (!group.reads.empty()) group.AnswerRead(replica);
    return group.Take<Reply>().at(0).code;
  };

  EXPECT_EQ(remove({.if_empty = true}), absl::StatusCode::kFailedPrecondition);
  EXPECT_EQ(sink.all.size(), 1u);
  EXPECT_EQ(remove({}), absl::StatusCode::kCancelled);
  EXPECT_EQ(sink.all.size(), 2u);
}

TEST(QueueLeaderDeadLetterTest, QueueExpiresOnlyAfterItsExpiredMessages) {
  FakeGroup group;
  group.cluster_protocol = kProtocolTenants;
  Sink sink;
  QueueReplica replica(QueueReplicaConfig(), &group, {.dead_letters = &sink});
  queue::QueueConfig config;
  config.dead_letter = queue::DeadLetterStrategy::kAtMostOnce;
  config.message_ttl = queue::kSecond;
  config.expires = 2 * queue::kSecond;
  ASSERT_TRUE(replica.Restore(QueueReplica::InitialState(config)).ok());
  replica.StartLeading(raft::Term(1));
  replica.OnMessage(NodeId(2), NodeId(1), AttachOf(SessionId(77), 1));
  group.Commit(replica);
  for (uint64_t number = 1; number <= 40; ++number) {
    replica.OnMessage(
        NodeId(2), NodeId(1),
        PublishOf(StampFor(SessionId(77), 1, number), std::vector<std::string>(100, "dies")));
    group.Commit(replica);
  }
  group.now = group.now + 3 * queue::kSecond;
  absl::StatusCode code = absl::StatusCode::kResourceExhausted;
  for (int attempt = 0; attempt < 20 && code == absl::StatusCode::kResourceExhausted; ++attempt) {
    replica.OnDeadline();
    group.Commit(replica);
    while (!group.reads.empty()) group.AnswerRead(replica);
    const queue::Remove remove{.if_unused = true, .if_expired = true};
    replica.OnMessage(NodeId(2), NodeId(1), Request{.id = RequestId(1), .what = remove});
    group.Commit(replica);
    code = group.Take<Reply>().at(0).code;
  }
  EXPECT_EQ(code, absl::StatusCode::kOk);
  EXPECT_EQ(sink.all.size(), 4000u);
}

// Other queues may fill the room during the read. The contents were then read again, often many
// times.
TEST(QueueLeaderDeadLetterTest, RequestedContentsArePassedOnWithoutRoom) {
  FakeGroup group;
  Sink sink;
  sink.has_room = false;
  QueueReplicaConfig config;
  config.read_cache_bytes_max = 0;
  config.read_ahead_entries_max = 2;
  QueueReplica replica(config, &group, {.dead_letters = &sink});
  ExpireAtMostOnce(3, replica, group);
  sink.has_room = true;
  PassDeadline(replica, group);
  ASSERT_EQ(group.reads.size(), 1u);
  sink.has_room = false;
  group.AnswerRead(replica);
  EXPECT_EQ(sink.all.size(), 2u);
  EXPECT_TRUE(group.reads.empty());
  PassDeadline(replica, group);
  EXPECT_TRUE(group.reads.empty());
}

TEST(QueueLeaderDeadLetterTest, FormerLeaderReportsWaitingDeadLettersAsLost) {
  FakeGroup group;
  Sink sink;
  sink.has_room = false;
  QueueReplica replica(QueueReplicaConfig(), &group, {.dead_letters = &sink});
  ExpireAtMostOnce(3, replica, group);
  replica.StopLeading(NodeId());
  EXPECT_EQ(sink.lost, 3u);
}

TEST(QueueLeaderDeadLetterTest, NewLeaderSendsUnconfirmedDeadLettersAgain) {
  FakeGroup group;
  Sink sink;
  QueueReplica replica(QueueReplicaConfig(), &group, {.dead_letters = &sink});
  queue::QueueConfig config;
  config.overflow = queue::Overflow::kRejectPublish;
  config.dead_letter = queue::DeadLetterStrategy::kAtLeastOnce;
  config.message_ttl = 0;
  ASSERT_TRUE(replica.Restore(QueueReplica::InitialState(config)).ok());
  replica.StartLeading(raft::Term(1));
  replica.OnMessage(NodeId(2), NodeId(1), AttachOf(SessionId(77), 1));
  group.Commit(replica);
  replica.OnMessage(NodeId(2), NodeId(1), PublishOf(StampFor(SessionId(77), 1, 1), {"dies"}));
  group.Commit(replica);
  ASSERT_EQ(sink.all.size(), 1u);
  EXPECT_EQ(sink.all[0].content, "dies");
  EXPECT_TRUE(sink.all[0].letter.confirm);
  sink.has_room = false;
  replica.StopLeading(NodeId());
  replica.StartLeading(raft::Term(2));
  group.Commit(replica);
  replica.StopLeading(NodeId());
  EXPECT_EQ(sink.lost, 0u);
  sink.has_room = true;
  replica.StartLeading(raft::Term(3));
  group.Commit(replica);
  group.AnswerRead(replica);
  ASSERT_EQ(sink.all.size(), 2u);
  const OrderKey key = sink.all[0].letter.key;
  replica.ConfirmDeadLetters({.confirmed = {{key, key}}, .refused = {}});
  group.Commit(replica);
  EXPECT_EQ(replica.machine().GetCounts().dead_letters, 0u);
}

class Ears final : public QueueEvents {
 public:
  void OnQueueExpired(GroupId) override { ++expired; }
  void OnUnused(GroupId) override { ++unused; }
  FailoverRules FailoverRulesOf(GroupId) const override { return rules; }
  FailoverRules rules;
  int expired = 0;
  int unused = 0;
};

TEST(QueueLeaderEventsTest, DeclarationAfterTheExpiryKeepsTheQueue) {
  FakeGroup group;
  Ears sinks;
  QueueReplica replica(QueueReplicaConfig(), &group, {.events = &sinks});
  queue::QueueConfig config;
  config.expires = 60 * queue::kSecond;
  ASSERT_TRUE(replica.Restore(QueueReplica::InitialState(config)).ok());
  replica.StartLeading(raft::Term(1));
  const auto ask = [&](const Question& what) {
    replica.OnMessage(NodeId(2), NodeId(1), Request{.id = RequestId(1), .what = what});
    group.Commit(replica);
    return group.Take<Reply>().at(0).code;
  };
  const auto expire = [&] {
    sinks.expired = 0;
    for (int i = 0; i < 10 && sinks.expired == 0; ++i) {
      PassDeadline(replica, group);
      group.Commit(replica);
    }
    ASSERT_EQ(sinks.expired, 1);
  };
  ask(queue::Touch());
  expire();
  ask(queue::Touch());
  group.now = group.now + 30 * queue::kSecond;
  const queue::Remove late{.if_unused = true, .if_expired = true};
  EXPECT_EQ(ask(late), absl::StatusCode::kFailedPrecondition);
  expire();
  EXPECT_EQ(ask(late), absl::StatusCode::kOk);
}

TEST(QueueLeaderEventsTest, OnlyTheLastConsumerIsReported) {
  FakeGroup group;
  Ears sinks;
  QueueReplica replica(QueueReplicaConfig(), &group, {.events = &sinks});
  ASSERT_TRUE(replica.Restore(QueueReplica::InitialState({})).ok());
  replica.StartLeading(raft::Term(1));
  replica.OnMessage(NodeId(2), NodeId(1), AttachOf(SessionId(77), 1));
  group.Commit(replica);
  uint64_t number = 0;
  const auto cancel = [&](uint64_t consumer) {
    const queue::Stamp stamp = StampFor(SessionId(77), 1, ++number);
    replica.OnMessage(NodeId(2), NodeId(1),
                      CommandOf(stamp, PackCommand(queue::CancelConsumer{
                                           .stamp = stamp, .consumer = ConsumerNumber(consumer)})));
    group.Commit(replica);
  };
  for (const uint64_t consumer : {uint64_t{1}, uint64_t{2}}) {
    replica.OnMessage(NodeId(2), NodeId(1),
                      ConsumerOf(StampFor(SessionId(77), 1, ++number), consumer, 1));
    group.Commit(replica);
  }
  cancel(1);
  EXPECT_EQ(sinks.unused, 0);
  cancel(2);
  EXPECT_EQ(sinks.unused, 1);
  EXPECT_EQ(sinks.expired, 0);
}

TEST(QueueLeaderEventsTest, AConsumerThatFailedWithTheFormerLeaderIsNotReported) {
  FakeGroup group;
  Ears sinks;
  QueueReplica replica(QueueReplicaConfig(), &group, {.events = &sinks});
  ASSERT_TRUE(replica.Restore(QueueReplica::InitialState({})).ok());
  replica.StartLeading(raft::Term(1));
  const SessionId session = SessionIds(NodeId(2), Incarnation(1)).Next();
  replica.OnMessage(NodeId(2), NodeId(1), AttachOf(session, 1));
  group.Commit(replica);
  replica.OnMessage(NodeId(2), NodeId(1), ConsumerOf(StampFor(session, 1, 1), 1, 1));
  group.Commit(replica);
  ASSERT_TRUE(replica.machine().HasConsumers());
  replica.StopLeading(NodeId());
  replica.StartLeading(raft::Term(2));
  replica.OnNode(NodeId(2), NodeNews::kRestarted, Incarnation(2));
  group.Commit(replica);
  EXPECT_FALSE(replica.machine().HasConsumers());
  EXPECT_EQ(sinks.unused, 0);
}

TEST(QueueLeaderEventsTest, AnInterruptedConsumerIsReportedOnlyAfterAWhile) {
  FakeGroup group;
  Ears sinks;
  QueueReplica replica(QueueReplicaConfig(), &group, {.events = &sinks});
  ASSERT_TRUE(replica.Restore(QueueReplica::InitialState({})).ok());
  replica.StartLeading(raft::Term(1));
  replica.OnMessage(NodeId(2), NodeId(1), AttachOf(SessionId(77), 1));
  group.Commit(replica);
  replica.OnMessage(NodeId(2), NodeId(1), ConsumerOf(StampFor(SessionId(77), 1, 1), 1, 1));
  group.Commit(replica);
  const queue::CancelConsumer cancel{.stamp = StampFor(SessionId(77), 1, 2),
                                     .consumer = ConsumerNumber(1),
                                     .is_interrupted = true};
  replica.OnMessage(NodeId(2), NodeId(1), CommandOf(cancel.stamp, PackCommand(cancel)));
  group.Commit(replica);
  EXPECT_EQ(sinks.unused, 0);
  const auto wait = [&] {
    group.now = group.now + replica.machine().config().consumer_disconnected_timeout;
    replica.OnDeadline();
    return sinks.unused;
  };
  sinks.rules.is_cut_off = true;
  EXPECT_EQ(wait(), 0);
  sinks.rules.is_cut_off = false;
  EXPECT_EQ(wait(), 0);  // The node may have returned only now.
  EXPECT_EQ(wait(), 1);
}

TEST(QueueLeaderEventsTest, OnlyADurableQueueKeepsItsMessagesForEverAfterAFailover) {
  for (const bool is_durable : {false, true}) {
    FakeGroup group;
    Ears sinks;
    sinks.rules = {.awaits_consumers = true, .keeps_messages = is_durable};
    QueueReplica replica(QueueReplicaConfig(), &group, {.events = &sinks});
    ASSERT_TRUE(replica.Restore(QueueReplica::InitialState({})).ok());
    replica.StartLeading(raft::Term(1));
    const SessionId session = SessionIds(NodeId(2), Incarnation(1)).Next();
    replica.OnMessage(NodeId(2), NodeId(1), AttachOf(session, 1));
    group.Commit(replica);
    replica.OnMessage(NodeId(2), NodeId(1), ConsumerOf(StampFor(session, 1, 1), 1, 1));
    replica.OnMessage(NodeId(2), NodeId(1), PublishOf(StampFor(session, 1, 2), {"x"}));
    group.Commit(replica);
    replica.StopLeading(NodeId());
    replica.StartLeading(raft::Term(2));
    replica.OnNode(NodeId(2), NodeNews::kRestarted, Incarnation(2));
    group.Commit(replica);
    for (int period = 1; period <= 30; ++period) {
      EXPECT_EQ(sinks.unused, 0);
      group.now = group.now + replica.machine().config().consumer_disconnected_timeout;
      replica.OnDeadline();
    }
    EXPECT_EQ(sinks.unused, is_durable ? 0 : 1);
  }
}

TEST(QueueLeaderEventsTest, ExpiryOfTheQueueIsReported) {
  FakeGroup group;
  Ears sinks;
  QueueReplica replica(QueueReplicaConfig(), &group, {.events = &sinks});
  queue::QueueConfig config;
  config.expires = queue::kMillisecond;
  ASSERT_TRUE(replica.Restore(QueueReplica::InitialState(config)).ok());
  replica.StartLeading(raft::Term(1));
  replica.OnMessage(NodeId(2), NodeId(1), AttachOf(SessionId(77), 1));
  group.Commit(replica);
  group.now = group.now + queue::kSecond;
  replica.OnDeadline();
  group.Commit(replica);
  EXPECT_EQ(sinks.expired, 1);
}

TEST(QueueLeaderEventsTest, AQueueExpiresThatHasNeverHadACommand) {
  FakeGroup group;
  Ears sinks;
  QueueReplica replica(QueueReplicaConfig(), &group, {.events = &sinks});
  queue::QueueConfig config;
  config.expires = queue::kMillisecond;
  ASSERT_TRUE(replica.Restore(QueueReplica::InitialState(config)).ok());
  replica.StartLeading(raft::Term(1));
  group.Commit(replica);
  group.now = group.now + queue::kSecond;
  replica.OnDeadline();
  group.Commit(replica);
  EXPECT_EQ(sinks.expired, 1);
}

}  // namespace
}  // namespace warren::replication
