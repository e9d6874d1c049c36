#include "operations/diagnosis/rule.h"

#include <google/protobuf/text_format.h>

#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "base/text/text.h"

namespace warren::operations {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

void Merge(const std::string& text, google::protobuf::Message* message) {
  ASSERT_TRUE(google::protobuf::TextFormat::MergeFromString(text, message)) << text;
}

// A healthy cluster of the nodes a, b and c, as a sees it.
class RuleTest : public ::testing::Test {
 protected:
  RuleTest() {
    seen_.self = cluster::NodeId(1);
    seen_.cluster_name = "prod";
    seen_.time = absl::FromCivil(absl::CivilDay(2027, 1, 1), absl::UTCTimeZone());
    for (const char name : {'a', 'b', 'c'}) {
      Node(name) = {.name = std::string(1, name), .recent = reports::Recent()};
      Node(name).recent->set_node(Node(name).name);
      Report(name, "seconds: 40 takes_samples: true uptime_seconds: 3600");
    }
  }

  ObservedNode& Node(char name) {
    return seen_.nodes[cluster::NodeId(static_cast<uint64_t>(name - 'a' + 1))];
  }
  void Report(char node, const std::string& text) { Merge(text, &*Node(node).recent); }
  void Stop(char node, absl::Duration away) {
    Node(node) = {.name = Node(node).name, .is_up = false, .unchanged_for = away};
  }
  // Adds a quorum queue on all nodes. The reference is valid until the next call.
  ObservedQueue& Queue(const std::string& name, const std::string& state = "") {
    record_ = std::make_shared<cluster::Queue>();
    record_->vhost = "/";
    record_->name = name;
    record_->type = cluster::QueueType::kQuorum;
    record_->members = {cluster::NodeId(1), cluster::NodeId(2), cluster::NodeId(3)};
    record_->target_group_size = 3;
    ObservedQueue& queue = seen_.queues.emplace_back(ObservedQueue{.record = record_});
    if (!state.empty()) Merge(state, &queue.state.emplace(reports::Recent::Queue()));
    return queue;
  }
  // Returns "SEVERITY KIND NAME" for each finding.
  std::vector<std::string> Found() const {
    std::vector<std::string> texts;
    for (const Finding& each : Judge(seen_))
      texts.push_back(
          absl::StrCat(NameOf(each.severity), " ", base::Text(each.kind), " ", each.object.name));
    return texts;
  }
  Finding First() const { return Judge(seen_).at(0); }

  Observation seen_;
  std::shared_ptr<cluster::Queue> record_;  // Of the last queue.
};

constexpr char kRising[] = "ready: [0, 50, 100, 150, 200, 250, 300, 350, 400] oldest_seconds: 9 ";
constexpr char kWaiting[] = "ready: [5, 5, 5, 5, 5, 5, 5, 5, 5] oldest_seconds: 600 ";

TEST_F(RuleTest, MirroredQueueWithoutRoomNamesTheNodes) {
  Queue("orders").lack_of_room = ObservedQueue::LackOfRoom{.bytes = 2'000'000, .nodes = {"b", "c"}};
  EXPECT_THAT(Found(), ElementsAre("warning mirrored_queues orders"));
  EXPECT_THAT(First().evidence, HasSubstr("Without room: b, c."));
}

TEST_F(RuleTest, MigratedStreamIsReportedIfNobodyHasCopiedItForMinutes) {
  Queue("followed").copied_at = seen_.time - absl::Seconds(70);
  Queue("forgotten").copied_at = seen_.time - absl::Hours(2);
  EXPECT_THAT(Found(), ElementsAre("warning uncopied_stream forgotten"));
}

TEST_F(RuleTest, HealthyClusterHasNoFindings) {
  Queue("idle");
  Queue("busy", "ready: [9, 0, 70, 3, 0, 500, 2, 0, 40] consumers: 2 oldest_seconds: 0.1");
  Report('a',
         "syncs {earlier: 900 later: 900} sync_microseconds {earlier: 2000000 later: 2000000}");
  EXPECT_THAT(Found(), IsEmpty());
}

TEST_F(RuleTest, MessagesMayWaitAtAStandbyButNotAtTheActiveSite) {
  Queue("waits", kWaiting + std::string("head: HEAD_ORDINARY"));
  Queue("grows", kRising + std::string("consumers: 1"));
  Merge("role: 'standby' epoch: 1 state: 'following' is_healthy: true", &seen_.standby);
  EXPECT_THAT(Found(), IsEmpty());
  seen_.standby.set_role("active");
  EXPECT_THAT(Found(), ElementsAre("warning no_consumer waits", "warning growing_queue grows"));
}

TEST_F(RuleTest, CopiesThatWereSetAsideAreReportedAtBothSites) {
  Merge("role: 'active' epoch: 1 is_healthy: true peer_set_aside: 1", &seen_.standby);
  EXPECT_THAT(Found(), ElementsAre("warning copy_set_aside prod"));
  Merge("peer_set_aside: 0 set_aside {id: 7 state: 'lacking' messages: 2}", &seen_.standby);
  EXPECT_THAT(Found(), ElementsAre("warning copy_set_aside prod"));
  EXPECT_THAT(First().evidence, HasSubstr("has 2 messages"));
}

TEST_F(RuleTest, AbsentStandbyIsCriticalWhileConfirmsWaitForIt) {
  Queue("q");
  Merge("role: 'active' epoch: 1 state: 'disconnected'", &seen_.standby);
  EXPECT_THAT(Found(), ElementsAre("warning standby_behind prod"));
  record_->standby_mode = cluster::StandbyMode::kBoth;
  EXPECT_THAT(Found(), ElementsAre("critical standby_behind prod"));
  seen_.standby.set_runs_alone(true);
  EXPECT_THAT(Found(), ElementsAre("warning standby_behind prod"));
  EXPECT_THAT(First().evidence, HasSubstr("not in force"));
}

TEST_F(RuleTest, OnlyAnOverdueBackupIsReported) {
  Merge("last_backup: 'yesterday' max_age_seconds: 600 follows: true", &seen_.backup);
  EXPECT_THAT(Found(), IsEmpty());
  seen_.backup.set_is_overdue(true);
  EXPECT_THAT(Found(), ElementsAre("warning overdue_backup prod"));
  EXPECT_THAT(First().evidence, HasSubstr("The limit is 10 min"));
}

TEST_F(RuleTest, RestartIsNoWarningButALongAbsenceIs) {
  Queue("q");
  Stop('c', absl::Seconds(10));
  EXPECT_THAT(Found(), ElementsAre("info node_down c"));
  Stop('c', absl::Seconds(30));
  EXPECT_THAT(Found(), ElementsAre("warning node_down c", "warning lost_redundancy q"));
  EXPECT_THAT(Judge(seen_).at(1).evidence,
              HasSubstr("The next failure makes the queue unavailable"));
}

TEST_F(RuleTest, NodeWithoutMajoritySaysSoFirstAndJudgesNoReplicas) {
  Queue("q");
  Stop('b', absl::Minutes(1));
  Stop('c', absl::Minutes(1));
  Report('a', "why_not_ready: 'no majority'");
  EXPECT_THAT(Found(),
              ElementsAre("critical no_majority a", "warning node_down b", "warning node_down c"));
}

TEST_F(RuleTest, BothSidesOfARecoveryReportTheOther) {
  Report('b', "stopped_lost_nodes: 'd'");
  EXPECT_THAT(Found(), ElementsAre("warning second_cluster prod"));
  Report('c', "serving_lost_nodes: 'e'");
  EXPECT_THAT(Found(), ElementsAre("critical second_cluster prod"));
  Stop('c', absl::Minutes(1));
  Report('a', "why_not_ready: 'left behind' why_superseded: 'left behind'");
  EXPECT_THAT(Found(), ElementsAre("critical second_cluster prod"));
  EXPECT_THAT(First().next_step, HasSubstr("warrenctl backup"));
}

TEST_F(RuleTest, DefinitionsFromAPartitionAreReportedUntilTheMerge) {
  Report('b', "unmerged_definitions: 2");
  EXPECT_THAT(Found(), ElementsAre("warning unmerged_definitions b"));
  EXPECT_THAT(First().next_step, HasSubstr("warrenctl heal"));
}

TEST_F(RuleTest, AStopIsAWarningOnlyIfItTakesLong) {
  Report('b', "why_not_ready: 'the node is stopping' uptime_seconds: 900");
  Report('c', "why_not_ready: 'the node is stopping, for more than 30s' uptime_seconds: 900");
  EXPECT_THAT(Found(), ElementsAre("warning node_down c", "info node_down b"));
}

TEST_F(RuleTest, MaintenanceIsCriticalOnlyIfNoNodeIsLeft) {
  for (const char node : {'a', 'b'}) Report(node, "why_not_ready: 'maintenance' is_drained: true");
  EXPECT_THAT(Found(), ElementsAre("info node_down a", "info node_down b"));
  Report('c', "why_not_ready: 'maintenance' is_drained: true");
  EXPECT_EQ(First().severity, Severity::kCritical);
}

TEST_F(RuleTest, SilenceOfARunningNodeIsNotHealth) {
  Node('b').recent.reset();
  Report('c', "seconds: 0 takes_samples: false");
  EXPECT_THAT(Found(), ElementsAre("warning missing_data b", "warning missing_data c"));
  Node('b').unchanged_for = absl::Seconds(5);  // It is starting.
  EXPECT_THAT(Found(), ElementsAre("warning missing_data c", "info missing_data b"));
}

TEST_F(RuleTest, QueueWithoutLeaderIsCriticalUnlessItsNodeRestarts) {
  Queue("q").has_leader = false;
  record_->type = cluster::QueueType::kClassic;
  record_->members = {cluster::NodeId(3)};
  Stop('c', absl::Seconds(5));
  EXPECT_THAT(Found(), ElementsAre("info node_down c", "info queue_unavailable q"));
  Stop('c', absl::Minutes(1));
  EXPECT_THAT(Found(), ElementsAre("critical queue_unavailable q", "warning node_down c"));
}

TEST_F(RuleTest, QueueWithoutLeaderOnRunningNodesNamesBothRemedies) {
  Queue("q").has_leader = false;
  EXPECT_THAT(Found(), ElementsAre("critical queue_unavailable q"));
  EXPECT_THAT(First().next_step, HasSubstr("resume_voting"));
  EXPECT_THAT(First().next_step, HasSubstr("recover_majority"));
}

TEST_F(RuleTest, AlarmsAndFullQueuesBlockPublishers) {
  Merge("refused_as_full {earlier: 3 later: 4}", &Queue("q").traffic);
  record_->config.max_length = 10;
  Report('b', "disk {has_alarm: true value: 1000 limit: 50000000}");
  EXPECT_THAT(Found(),
              ElementsAre("critical blocked_publishers b", "warning blocked_publishers q"));
}

TEST_F(RuleTest, AConsumerWithoutCreditIsNamedOnlyWhileMessagesWait) {
  ObservedQueue& queue = Queue("q", std::string(kWaiting) + "consumers: 1");
  Merge("row {consumer_tag: '7'} without_credit_seconds: 120",
        &queue.silent_consumers.emplace_back());
  queue.state->set_oldest_seconds(1);
  EXPECT_THAT(Found(), IsEmpty());
  queue.state->set_oldest_seconds(50);
  EXPECT_THAT(Found(), ElementsAre("warning stuck_consumer q"));
  EXPECT_THAT(First().evidence, HasSubstr("handle 7"));
}

TEST_F(RuleTest, ConsumerIsStuckOnlyIfItIsMuchSlowerThanUsual) {
  reports::Consumer& consumer =
      Queue("q", std::string(kWaiting) + "consumers: 1").silent_consumers.emplace_back();
  Merge(
      "row {consumer_tag: 'my tag' channel_pid: '<a.1.1>' messages_unacknowledged: 1} "
      "silence_seconds: 100 longest_silence_seconds: 90",
      &consumer);
  EXPECT_THAT(Found(), IsEmpty());
  consumer.set_silence_seconds(840);
  EXPECT_THAT(Found(), ElementsAre("warning stuck_consumer q"));
  EXPECT_THAT(First().evidence, HasSubstr("has acknowledged none for 14 min"));
  EXPECT_THAT(First().next_step, HasSubstr("`warrenctl cancel_consumer '<a.1.1>' 'my tag'`"));
  record_->auto_delete = true;
  EXPECT_THAT(First().next_step, ::testing::Not(HasSubstr("cancel_consumer")));
}

TEST_F(RuleTest, OneLongJobIsNotStuckWhileNothingElseWaits) {
  Merge("row {messages_unacknowledged: 1} silence_seconds: 200",
        &Queue("q").silent_consumers.emplace_back());
  EXPECT_THAT(Found(), IsEmpty());
}

TEST_F(RuleTest, RequeueLoopMustLast) {
  ObservedQueue& queue = Queue("q");
  Merge("looping {earlier: 5000}", &queue.traffic);
  EXPECT_THAT(Found(), IsEmpty());
  Merge("looping {later: 5}", &queue.traffic);
  EXPECT_THAT(Found(), ElementsAre("warning requeue_loop q"));
}

TEST_F(RuleTest, QueuesThatAreMeantToWaitNeedNoConsumer) {
  const std::string waiting = kWaiting;
  Queue("graveyard", waiting + "head: HEAD_DEAD_LETTER");
  Queue("orders_error", waiting + "head: HEAD_ORDINARY");
  Queue("later", waiting + "head: HEAD_EXPIRES");
  Queue("shovelled", waiting + "head: HEAD_ORDINARY").is_link_source = true;
  Merge("got {later: 1}", &Queue("polled", waiting + "head: HEAD_ORDINARY").traffic);
  Queue("deployed", waiting + "head: HEAD_ORDINARY seconds_without_consumer: 10");
  EXPECT_THAT(Found(), IsEmpty());
  Queue("terrors", waiting + "head: HEAD_ORDINARY");
  Queue("with-ttl", waiting + "head: HEAD_EXPIRES seconds_without_consumer: 60");
  EXPECT_THAT(Found(), ElementsAre("warning no_consumer terrors", "warning no_consumer with-ttl"));
}

TEST_F(RuleTest, QueueThatHadAConsumerNeedsOneWhateverItsNameOrDelay) {
  const std::string left = std::string(kWaiting) + "seconds_without_consumer: 65 ";
  Queue("delayed-jobs", left + "head: HEAD_EXPIRED");
  Queue("payment.failed", left + "head: HEAD_ORDINARY");
  Queue("redriven", left + "head: HEAD_DEAD_LETTER");
  EXPECT_THAT(Found(), ElementsAre("warning no_consumer delayed-jobs",
                                   "warning no_consumer payment.failed"));
}

TEST_F(RuleTest, BurstsAreNoGrowth) {
  for (const char* const lengths :
       {"0, 0, 0, 0, 9000, 8000, 7000, 6000, 5000", "0, 0, 0, 0, 0, 2000, 4000, 6000, 8000",
        "0, 900, 0, 1900, 0, 2900, 0, 3900, 10", "1, 2, 3, 4, 5, 6, 7, 8, 9", "9000"}) {
    Queue("q", absl::StrCat("consumers: 1 oldest_seconds: 9 ready: [", lengths, "]"));
  }
  EXPECT_THAT(Found(), IsEmpty());
}

TEST_F(RuleTest, GrowthNamesTheSideThatChanged) {
  reports::Flow& flow = Queue("q", std::string(kRising) + "consumers: 1").flow;
  EXPECT_EQ(First().summary, "A queue grows");
  Merge("before {published: 50 consumed: 50} now {published: 50 consumed: 40}", &flow);
  EXPECT_EQ(First().summary, "A queue grows because less is consumed");
  Merge("now {published: 60 consumed: 50}", &flow);
  EXPECT_EQ(First().summary, "A queue grows because more is published");
  Merge("before {published: 60 consumed: 51}", &flow);
  EXPECT_EQ(First().summary, "A queue grows");
}

TEST_F(RuleTest, GrowthIsFoundBehindAnUnlimitedPrefetch) {
  Queue("q", "consumers: 1 ready: [0, 0, 0, 0, 0] held: [0, 100, 200, 300, 400]");
  EXPECT_THAT(Found(), ElementsAre("warning growing_queue q"));
}

TEST_F(RuleTest, GrowingDeadLetterQueueIsOnlyMentioned) {
  Queue("graveyard", std::string(kRising) + "head: HEAD_DEAD_LETTER");
  EXPECT_THAT(Found(), ElementsAre("info growing_queue graveyard"));
}

TEST_F(RuleTest, UnroutableMessagesOfAllNodesAreAdded) {
  Report('a',
         "exchanges {vhost: '/' name: 'x' dropped {earlier: 2}} exchanges {vhost: '/' name: 'y' "
         "returned {earlier: 1 later: 1}}");
  Report('b', "exchanges {vhost: '/' name: 'x' dropped {later: 3}}");
  EXPECT_THAT(Found(), ElementsAre("warning unroutable_messages x", "info unroutable_messages y"));
  EXPECT_THAT(First().evidence, HasSubstr("dropped 5 messages"));
}

TEST_F(RuleTest, LinksAreDeadOrLagButPausedOnesAreNeither) {
  Report('a', R"(links {component: "shovel" name: "down" seconds_down: 35 error: "refused"}
      links {component: "shovel" name: "flaps" failures {earlier: 2 later: 2}}
      links {component: "shovel" name: "reconnects" seconds_down: 5 failures {later: 1}}
      links {component: "shovel" name: "paused" is_paused: true backlog: [0, 100, 200, 300, 400]}
      links {component: "shovel" name: "slow" backlog: [0, 100, 200, 300, 400]}
      links {component: "shovel" name: "burst" backlog: [0, 0, 0, 0, 400] lag_seconds: 900})");
  EXPECT_THAT(Found(), ElementsAre("warning dead_link down", "warning dead_link flaps",
                                   "warning lagging_link slow"));
}

TEST_F(RuleTest, ALinkThatKeepsItsErrorIsReportedWithoutABacklog) {
  Report('a', R"(links {component: "federation" name: "long" seconds_stalled: 35 error: "it waits"}
      links {component: "federation" name: "brief" seconds_stalled: 5 error: "it waits"})");
  EXPECT_THAT(Found(), ElementsAre("warning lagging_link long"));
  EXPECT_THAT(First().evidence, HasSubstr("it waits"));
}

TEST_F(RuleTest, LostMessagesAreReportedWithTheirOffsets) {
  Queue("s");
  record_->group = cluster::GroupId(7);
  Report('b', "lost {group: 7 messages: 10 first_offset: 20 last_offset: 29} lost {group: 8}");
  EXPECT_THAT(Found(), ElementsAre("warning lost_messages s"));
  EXPECT_THAT(First().evidence, HasSubstr("10 messages between the offsets 20 and 29"));
}

TEST_F(RuleTest, StalledReplicaCountsOnlyOnARunningNode) {
  Queue("q", "ready: 0 stalled: 3");
  EXPECT_THAT(Found(), ElementsAre("warning lagging_replica q"));
  Stop('c', absl::ZeroDuration());
  EXPECT_THAT(Found(), ElementsAre("info node_down c"));
}

TEST_F(RuleTest, HungDiskIsOneFindingWithoutItsEffects) {
  Queue("q", "ready: 0 stalled: 3");
  Report('c', "why_not_ready: 'the disk hangs'");
  Node('c').stalled_seconds = 7;
  EXPECT_THAT(Found(), ElementsAre("critical hung_disk c"));
}

TEST_F(RuleTest, OneSlowMomentOfADiskIsNoFinding) {
  Report('a', "syncs {earlier: 20 later: 20} sync_microseconds {earlier: 20000 later: 9000000}");
  Report('b', "syncs {earlier: 20 later: 20} sync_microseconds {earlier: 2000000 later: 2000000}");
  EXPECT_THAT(Found(), ElementsAre("warning slow_disk b"));
}

TEST_F(RuleTest, CpuIsShortByItsLimitOrByOtherPrograms) {
  Report('a',
         "cpu_periods {earlier: 200 later: 200} cpu_periods_throttled {earlier: 20 later: 20}");
  Report('b',
         "cpu_periods {earlier: 200 later: 200} cpu_periods_throttled {earlier: 90 later: 90}");
  Report('c', "cpu_waiting_microseconds {earlier: 6000000 later: 6000000}");
  EXPECT_THAT(Found(), ElementsAre("warning cpu_starvation b"));
  Report('c', "load {loop_delay_ms: 30}");
  EXPECT_THAT(Found(), ElementsAre("warning cpu_starvation b", "warning cpu_starvation c"));
}

TEST_F(RuleTest, ElectionsAfterOneFailureAreNotRepeated) {
  Report('a', "elections {key: 100 value: 500} elections {key: 105 value: 20}");
  Report('b', "elections {key: 100 value: 500}");
  EXPECT_THAT(Found(), IsEmpty());
  Report('b', "elections {key: 130 value: 1}");
  EXPECT_THAT(Found(), ElementsAre("warning repeated_elections prod"));
}

TEST_F(RuleTest, ChurnIsFound) {
  Report('a',
         "connections_closed {earlier: 200 later: 200} queues_deleted {earlier: 100 later: 100}");
  Report('b',
         "connections_closed {earlier: 5000 later: 10} queues_deleted {earlier: 100 later: 100}");
  EXPECT_THAT(Found(), ElementsAre("warning connection_churn a", "warning queue_churn prod"));
}

TEST_F(RuleTest, ForecastUsesTheSlowestQuarter) {
  Report('a', "disk {room: [9000, 8900, 1000, 900, 800]}");
  Report('b', "memory {room: [9000, 5000, 1000, 1000, 900]}");
  EXPECT_THAT(Found(), ElementsAre("warning alarm_forecast a"));
  EXPECT_THAT(First().evidence, HasSubstr("blocked in 80 s"));
  Report('c',
         "disk {room: [600, 600, 600, 600, 600] room_of_ten_minutes: [1000, 900, 800, 700, 600]}");
  EXPECT_THAT(Found(), ElementsAre("warning alarm_forecast a", "warning alarm_forecast c"));
}

TEST_F(RuleTest, CertificateBecomesCriticalOnItsLastDay) {
  Report('a',
         "certificates {file: 'x' expires: '2027-01-20 00:00:00'} certificates {file: 'x' expires: "
         "'2027-01-20 00:00:00'}");
  Report('b', "certificates {file: 'x' expires: '2027-01-01 05:00:00'}");
  EXPECT_THAT(Found(),
              ElementsAre("critical expiring_certificate b", "warning expiring_certificate a"));
}

TEST_F(RuleTest, DifferentUnsafeSettingsStayApart) {
  seen_.nodes.erase(cluster::NodeId(3));
  Report('a',
         "admits_remote_guest: true has_data_in_memory: true memory_available: 1000 memory {limit: "
         "950}");
  Report('b', "admits_remote_guest: true memory_available: 1000 memory {limit: 600}");
  EXPECT_EQ(Found().size(), 5u);
  EXPECT_EQ(ToMergedRows(Judge(seen_)).size(), 4u);
}

TEST_F(RuleTest, AQuotaIsAWarningBeforeItIsReachedUnlessItIsARateOrZero) {
  seen_.vhosts = {{.vhost = "shop",
                   .quotas = {{.name = "max-queues", .used = 7, .limit = 10, .fill = 0.7},
                              {.name = "max-stored-bytes", .limit = 1000, .fill = 0.85},
                              {.name = "max-connections", .used = 0, .limit = 0, .fill = 1},
                              {.name = "max-byte-rate", .used = 9, .limit = 10, .fill = 0.9},
                              {.name = "max-memory-bytes", .used = 5000}}}};
  EXPECT_THAT(Found(),
              ElementsAre("warning vhost_quota max-stored-bytes",
                          "info vhost_quota max-connections", "info vhost_quota max-byte-rate"));
  EXPECT_THAT(First().evidence, HasSubstr("at least 85 % of its max-stored-bytes"));
}

TEST_F(RuleTest, ADiskAlarmNamesOnlyTheVhostsThatStoreTheMost) {
  seen_.largest_vhosts = {.by_memory = "'mail' 2.0 MB", .by_stored_bytes = "'shop' 9.0 MB"};
  Report('b', "disk { has_alarm: true }");
  EXPECT_EQ(First().for_monitors, " Virtual hosts that store the most: 'shop' 9.0 MB.");
}

TEST_F(RuleTest, RepeatedFindingsAreOneRowAboutTheWorstObject) {
  for (int i = 1; i <= 20; ++i)
    Queue(absl::StrCat("q", i), absl::StrCat("head: HEAD_ORDINARY oldest_seconds: 99 ready: ", i));
  const std::vector<api::Finding> rows = ToMergedRows(Judge(seen_));
  ASSERT_EQ(rows.size(), 1u);
  EXPECT_EQ(rows[0].name(), "q20");
  EXPECT_EQ(rows[0].count(), 20u);
  EXPECT_EQ(rows[0].others_size(), 10);
  EXPECT_EQ(rows[0].help(), "troubleshooting.md#no-consumer");
}

TEST(ShellWordTest, NameCannotEndTheQuotes) {
  EXPECT_EQ(ShellWord("orders.eu"), "orders.eu");
  EXPECT_EQ(ShellWord("a'; rm x"), R"('a'\''; rm x')");
}

}  // namespace
}  // namespace warren::operations
