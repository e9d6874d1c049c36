// The rules that measure outcomes, the marks and causes, and the rules that compare with the past.
#include <google/protobuf/text_format.h>

#include <algorithm>
#include <array>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "base/text/text.h"
#include "cluster/catalog/testing/catalog_fixture.h"
#include "operations/diagnosis/rule.h"
#include "operations/status/recent.h"

namespace warren::operations {
namespace {

using queue::Departure;
using ::testing::AllOf;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

constexpr char kNoExchange[] = "no_dead_letter_exchange";
constexpr char kOldBacklog[] = "ready: [5, 5, 5, 5, 5] oldest_seconds: 600 head: HEAD_ORDINARY ";

void Parse(const std::string& text, google::protobuf::Message* message) {
  ASSERT_TRUE(google::protobuf::TextFormat::MergeFromString(text, message)) << text;
}

// A healthy cluster of the nodes a, b and c, with the queue q.
class OutcomeRulesTest : public ::testing::Test {
 protected:
  OutcomeRulesTest() {
    seen_.self = cluster::NodeId(1);
    for (const char name : {'a', 'b', 'c'}) {
      Node(name) = {.name = std::string(1, name), .recent = reports::Recent()};
      Node(name).recent->set_node(Node(name).name);
      Report(name, "seconds: 40 takes_samples: true uptime_seconds: 3600");
    }
    record_->vhost = "/";
    record_->name = "q";
    record_->type = cluster::QueueType::kClassic;
    record_->members = {cluster::NodeId(1)};
    record_->target_group_size = 1;
    seen_.queues.push_back({.record = record_});
  }

  ObservedNode& Node(char name) {
    return seen_.nodes[cluster::NodeId(static_cast<uint64_t>(name - 'a' + 1))];
  }
  void Report(char node, const std::string& text) { Parse(text, &*Node(node).recent); }
  ObservedQueue& Queue() { return seen_.queues.at(0); }
  void SetState(const std::string& text) { Parse(text, &Queue().state.emplace()); }
  QueueOutcome& Outcome() {
    if (!Queue().outcome) Queue().outcome = QueueOutcome{};
    return *Queue().outcome;
  }
  void SetOutcomeReport(const std::string& text) {
    Outcome().report.Clear();
    Parse(text, &Outcome().report);
  }
  // Sets how many published messages have left in this way: before the period, and in its halves.
  void SetLeft(Departure way, uint64_t before, uint64_t earlier, uint64_t later) {
    QueueOutcome& outcome = Outcome();
    outcome.first.out[way] = before;
    outcome.middle.out[way] = before + earlier;
    outcome.last.out[way] = before + earlier + later;
    outcome.last.in[queue::Arrival::kPublished] = outcome.last.out.Sum();
  }
  void DeadLetterAll() {
    record_->dead_letter = {.enabled = true, .exchange = "dlx", .routing_key = {}};
    for (queue::Balance* const each : {&Outcome().first, &Outcome().middle, &Outcome().last})
      each->fates[queue::Fate::kDeadLettered] = each->Deaths();
  }
  // Replaces all events. `counts` are those of intervals of 10 s, the newest first.
  Recurrence& SetEvent(const std::string& kind, const std::string& detail,
                       const std::vector<uint64_t>& counts) {
    seen_.recurrences.clear();
    return AddEvent(kind, detail, counts);
  }
  Recurrence& AddEvent(const std::string& kind, const std::string& detail,
                       const std::vector<uint64_t>& counts) {
    Recurrence& event = seen_.recurrences.emplace_back();
    event.topic = {"/", kind, "q", detail};
    std::ranges::copy(counts, event.counts.begin());
    return event;
  }
  void AddError(const std::string& error, const std::vector<uint64_t>& counts) {
    Recurrence& event = AddEvent("client_error", error, counts);
    event.topic.subject = "web\nshop";
    event.example = "web\nshop\n" + error;
  }
  void SetError(const std::string& error, const std::vector<uint64_t>& counts) {
    seen_.recurrences.clear();
    AddError(error, counts);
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
  std::string Summary() const { return std::string(First().summary); }

  Observation seen_;
  std::shared_ptr<cluster::Queue> record_ = std::make_shared<cluster::Queue>();
};

// Returns the counts of one event that many intervals ago.
std::vector<uint64_t> Ago(size_t intervals) {
  std::vector<uint64_t> counts(intervals + 1);
  counts.back() = 1;
  return counts;
}

// ---- discarded_messages

TEST_F(OutcomeRulesTest, DiscardsAreAWarningIfTheirShareIsLarge) {
  SetEvent("maxlen", kNoExchange, {30, 30, 30, 30}).example = "id 17";
  SetLeft(Departure::kAcknowledged, 0, 40, 40);
  SetLeft(Departure::kMaxLength, 0, 60, 60);
  EXPECT_THAT(Found(), ElementsAre("warning discarded_messages q"));
  EXPECT_THAT(First().evidence, AllOf(HasSubstr("In the last 40 s, 120 messages"),
                                      HasSubstr("60 %"), Not(HasSubstr("id 17"))));
  EXPECT_THAT(First().for_administrators, HasSubstr("id 17"));
  SetLeft(Departure::kAcknowledged, 0, 300, 300);
  EXPECT_THAT(Found(), ElementsAre("info discarded_messages q"));
}

TEST_F(OutcomeRulesTest, SmallShareOfDiscardsIsComparedWithThePast) {
  SetEvent("rejected", kNoExchange, {3, 2, 3, 2});
  SetLeft(Departure::kAcknowledged, 9500, 95, 95);
  SetLeft(Departure::kRejected, 500, 5, 5);
  EXPECT_THAT(Found(), ElementsAre("info discarded_messages q"));
  SetLeft(Departure::kRejected, 0, 5, 5);
  EXPECT_THAT(Found(), ElementsAre("warning discarded_messages q"));
  EXPECT_THAT(First().evidence, HasSubstr("5.0 % of all that leave the queue, against 0.0 %"));
  SetLeft(Departure::kAcknowledged, 100, 95, 95);  // Too short a past.
  EXPECT_THAT(Found(), ElementsAre("info discarded_messages q"));
}

TEST_F(OutcomeRulesTest, BurstOfDiscardsInAQuietQueueMustBeLarge) {
  SetEvent("expired", kNoExchange, {0, 0, 0, 0, 50});
  EXPECT_THAT(Found(), ElementsAre("warning discarded_messages q"));
  SetEvent("expired", kNoExchange, {0, 0, 0, 0, 49});
  EXPECT_THAT(Found(), ElementsAre("info discarded_messages q"));
}

TEST_F(OutcomeRulesTest, QueueForTheLatestValueIsMeantToDrop) {
  SetEvent("maxlen", kNoExchange, {50, 50, 50, 50});
  SetLeft(Departure::kMaxLength, 0, 100, 100);
  record_->config.max_length = 1;
  EXPECT_THAT(Found(), ElementsAre("info discarded_messages q"));
  record_->config.max_length = 2;
  EXPECT_THAT(Found(), ElementsAre("warning discarded_messages q"));
}

TEST_F(OutcomeRulesTest, OneDeadLetterWithoutATargetIsAWarningThatNamesItsFate) {
  record_->dead_letter = {.enabled = true, .exchange = "dlx", .routing_key = {}};
  for (const auto& [fate, summary] : {std::pair("missing_exchange", "does not exist"),
                                      {"no_binding", "no binding"},
                                      {"cycle", "cycle"},
                                      {"target_refused", "full or unavailable"}}) {
    SetEvent("rejected", fate, {1});
    EXPECT_THAT(Found(), ElementsAre("warning discarded_messages q"));
    EXPECT_THAT(Summary(), HasSubstr(summary));
    EXPECT_THAT(First().next_step, HasSubstr("'dlx'"));
  }
}

TEST_F(OutcomeRulesTest, FindingAboutAPastEventLastsTwoMinutes) {
  SetEvent("delivery_limit", kNoExchange, Ago(13));
  EXPECT_THAT(Found(), ElementsAre("warning discarded_messages q"));
  SetEvent("delivery_limit", kNoExchange, Ago(14));
  EXPECT_THAT(Found(), IsEmpty());
}

TEST_F(OutcomeRulesTest, QueueGetsOnlyTheWorstFindingAboutDiscards) {
  AddEvent("expired", kNoExchange, {40});
  AddEvent("missed_by_consumer", "", {1});
  AddEvent("rejected", kNoExchange, {30});
  EXPECT_THAT(Found(), ElementsAre("warning discarded_messages q"));
  EXPECT_THAT(Summary(), HasSubstr("missed"));
}

TEST_F(OutcomeRulesTest, PurgesAndDeletionsMustRepeatButAnExpiryNeedNot) {
  seen_.queues.clear();
  for (const char* const kind : {"purged", "queue_deleted"}) {
    SetEvent(kind, "", {5000, 0, 5000});
    EXPECT_THAT(Found(), IsEmpty());
    SetEvent(kind, "", {4, 0, 4, 0, 4});
    EXPECT_THAT(Found(), ElementsAre("warning discarded_messages q"));
  }
  SetEvent("queue_expired", "", {9});
  EXPECT_THAT(Found(), IsEmpty());
  SetEvent("queue_expired", "", {10});
  EXPECT_THAT(Found(), ElementsAre("warning discarded_messages q"));
}

// ---- unfinished_work

TEST_F(OutcomeRulesTest, RedeliveriesCountOnlyIfLittleIsAcknowledged) {
  Parse("delivered {earlier: 50 later: 50} redelivered {earlier: 40 later: 40}", &Queue().traffic);
  SetLeft(Departure::kAcknowledged, 0, 10, 10);
  EXPECT_THAT(Found(), ElementsAre("warning unfinished_work q"));
  SetLeft(Departure::kAcknowledged, 0, 10, 11);
  EXPECT_THAT(Found(), IsEmpty());
  SetLeft(Departure::kAcknowledged, 0, 0, 0);
  Parse("redelivered {earlier: 80 later: 1}", &Queue().traffic);  // One restart.
  EXPECT_THAT(Found(), IsEmpty());
}

TEST_F(OutcomeRulesTest, RejectionsCountIfTheyAreMostOrHaveRisen) {
  const auto reject = [this](uint64_t percent_before, uint64_t percent) {
    SetLeft(Departure::kRejected, 10 * percent_before, percent, percent);
    SetLeft(Departure::kAcknowledged, 10 * (100 - percent_before), 100 - percent, 100 - percent);
    DeadLetterAll();
    return Found();
  };
  EXPECT_THAT(reject(50, 50), IsEmpty());
  EXPECT_THAT(reject(1, 20), IsEmpty());
  EXPECT_THAT(reject(1, 30), ElementsAre("warning unfinished_work q"));
  EXPECT_THAT(reject(90, 90), ElementsAre("warning unfinished_work q"));
}

TEST_F(OutcomeRulesTest, MessagesMayExpireInADelayQueue) {
  SetLeft(Departure::kExpired, 1000, 100, 100);
  DeadLetterAll();
  EXPECT_THAT(Found(), IsEmpty());
  SetLeft(Departure::kAcknowledged, 0, 20, 20);
  EXPECT_THAT(Found(), ElementsAre("warning unfinished_work q"));
}

TEST_F(OutcomeRulesTest, RetryRingMustLast) {
  SetEvent("retry_ring", "", {3});
  EXPECT_THAT(Found(), IsEmpty());
  SetEvent("retry_ring", "", {3, 3}).example = "15";
  EXPECT_THAT(Found(), ElementsAre("warning unfinished_work q"));
  EXPECT_THAT(First().evidence, HasSubstr("15 times"));
}

TEST_F(OutcomeRulesTest, PoisonMessageIsUnfinishedWorkOnlyIfItIsKept) {
  SetEvent("poison", "", {1});
  EXPECT_THAT(Found(), IsEmpty());
  record_->dead_letter.enabled = true;
  EXPECT_THAT(Found(), ElementsAre("warning unfinished_work q"));
}

// ---- aging_messages

TEST_F(OutcomeRulesTest, ForgottenAcknowledgementsAddUpButALongJobDoesNot) {
  SetLeft(Departure::kAcknowledged, 0, 90, 90);
  SetOutcomeReport("oldest_unacknowledged_seconds: 60 unacknowledged: [10, 15, 20, 25, 30]");
  EXPECT_THAT(Found(), ElementsAre("warning aging_messages q"));
  Outcome().report.set_oldest_unacknowledged_seconds(59);
  EXPECT_THAT(Found(), IsEmpty());
  SetOutcomeReport("oldest_unacknowledged_seconds: 300 unacknowledged: [1, 1, 1, 2, 2]");
  EXPECT_THAT(Found(), IsEmpty());
  Outcome().report.set_oldest_unacknowledged_seconds(600);
  EXPECT_THAT(Found(), ElementsAre("info aging_messages q"));
}

TEST_F(OutcomeRulesTest, OldReadyMessageCountsOnlyIfItStaysAtTheHead) {
  SetState(absl::StrCat(kOldBacklog, "consumers: 1"));
  SetLeft(Departure::kAcknowledged, 0, 90, 90);
  SetOutcomeReport("oldest_growth_seconds: 40 unacknowledged: [1, 1, 1, 1, 1]");
  EXPECT_THAT(Found(), ElementsAre("warning aging_messages q"));
  EXPECT_THAT(First().next_step, HasSubstr("priority"));
  SetLeft(Departure::kAcknowledged, 0, 0, 0);  // A long job.
  EXPECT_THAT(Found(), IsEmpty());
  SetOutcomeReport("oldest_growth_seconds: 40 unacknowledged: [0, 0, 0, 0, 0]");
  EXPECT_THAT(First().next_step, HasSubstr("take no messages"));
  Outcome().report.set_oldest_growth_seconds(20);
  EXPECT_THAT(Found(), IsEmpty());
}

TEST_F(OutcomeRulesTest, ShrinkingBacklogMayHaveAnOldHead) {
  SetState("consumers: 1 ready: [900, 800, 700, 600, 500] oldest_seconds: 600");
  SetLeft(Departure::kAcknowledged, 0, 200, 200);
  SetOutcomeReport("oldest_growth_seconds: 40");
  EXPECT_THAT(Found(), IsEmpty());
}

TEST_F(OutcomeRulesTest, KeptDeadLettersCountOnlyIfNoneLeaves) {
  SetOutcomeReport("dead_letters: [3, 3, 3, 3, 3]");
  EXPECT_THAT(Found(), ElementsAre("warning aging_messages q"));
  Outcome().last.fates[queue::Fate::kDeadLettered] = 1;
  EXPECT_THAT(Found(), IsEmpty());
}

// ---- failing_client

TEST_F(OutcomeRulesTest, ErrorMustRepeatAndBeRecent) {
  const std::string error = "406 PRECONDITION_FAILED - inequivalent arg";
  SetError(error, {1, 1, 1});
  EXPECT_THAT(Found(), ElementsAre("warning failing_client web"));
  EXPECT_THAT(First().evidence, AllOf(HasSubstr("'web' of user 'shop'"), HasSubstr(error)));
  SetError(error, {500, 500});
  EXPECT_THAT(Found(), IsEmpty());
  SetError(error, {0, 0, 0, 0, 0, 0, 0, 1, 1, 1});
  EXPECT_THAT(Found(), IsEmpty());
}

TEST_F(OutcomeRulesTest, ClientGetsOneFindingWithTheMostSpecificAdvice) {
  SetError("405 RESOURCE_LOCKED", {1, 1, 1});
  EXPECT_THAT(Found(), ElementsAre("info failing_client web"));
  AddError("the connection ended: missed heartbeats", {1, 0, 0, 1});
  AddError("404 NOT_FOUND", {9, 9, 9});
  EXPECT_THAT(Found(), ElementsAre("warning failing_client web"));
  EXPECT_THAT(Summary(), HasSubstr("heartbeats"));
}

TEST_F(OutcomeRulesTest, AClientIdMayBeTakenOverTwice) {
  SetError("client id taken over: sensor-7", {1, 1});
  EXPECT_THAT(Found(), IsEmpty());
  SetError("client id taken over: sensor-7", {1, 1, 1});
  EXPECT_THAT(Summary(), HasSubstr("take a client id from each other"));
  EXPECT_THAT(First().evidence, HasSubstr("sensor-7"));
}

TEST_F(OutcomeRulesTest, ConsumerMayLoseThreeConnectionsInARollingRestart) {
  SetError("the connection ended: reset", {1, 0, 1, 0, 1});
  EXPECT_THAT(Found(), IsEmpty());
  SetError("the connection ended: reset", {1, 0, 1, 0, 1, 0, 1});
  EXPECT_THAT(Found(), ElementsAre("warning failing_client web"));
}

// ---- growing_use

std::string Use(const char* client, const char* what, const char* samples) {
  return absl::StrCat("uses {vhost: '/' seconds: 55 client: '", client, "' what: '", what,
                      "' samples: [", samples, "]}");
}

TEST_F(OutcomeRulesTest, OnlySteadyGrowthIsALeak) {
  Report('a', Use("pool", "channels", "0, 10, 20, 30, 40, 50, 60, 60, 60"));
  Report('a', Use("deployed", "connections", "5, 5, 5, 5, 90, 90, 90, 90, 91"));
  Report('a', Use("slow", "channels", "4, 5, 6, 7, 8, 9, 10, 11, 12"));
  Report('a', Use("fleet", "connections", "9000, 9010, 9020, 9030, 9040, 9050, 9060, 9070, 9080"));
  EXPECT_THAT(Found(), IsEmpty());
  Report('a', Use("web", "channels", "0, 10, 20, 30, 40, 50, 60, 70, 80"));
  EXPECT_THAT(Found(), ElementsAre("warning growing_use web"));
  EXPECT_THAT(First().evidence, AllOf(HasSubstr("channels of 'web'"), HasSubstr("80 in 55 s")));
}

TEST_F(OutcomeRulesTest, LeakOfQueuesIsOneFindingForAllNodesAndItsBindings) {
  for (const char node : {'a', 'b'}) {
    Report(node, Use("", "bindings", "0, 20, 40, 60, 80, 100, 120, 140, 160"));
    Report(node, Use("", "queues", "0, 10, 20, 30, 40, 50, 60, 70, 80"));
  }
  EXPECT_THAT(Found(), ElementsAre("warning growing_use /"));
  EXPECT_THAT(First().next_step, HasSubstr("list_queues"));
  Parse("role: 'standby' epoch: 1 state: 'following' is_healthy: true", &seen_.standby);
  EXPECT_THAT(Found(), IsEmpty());
}

// ---- ineffective_setting

class PolicyFindingsTest : public cluster::testing::CatalogFixture {
 protected:
  PolicyFindingsTest() {
    Do(cluster::testing::QueueOf("orders"));
    Do(cluster::testing::QueueOf("mail"));
  }
  void Put(const char* name, const char* pattern, const char* key, amqp::Value value,
           int32_t priority) {
    amqp::Table definition;
    definition.Set(key, std::move(value));
    Do(cluster::testing::PolicyOf(name, pattern, std::move(definition), priority));
  }
  // Returns "SEVERITY POLICY: EVIDENCE" for each finding.
  std::vector<std::string> Found() const {
    Findings found;
    FindIneffectiveSetting(
        {.hidden_policies = FindHiddenPolicies(*catalog_.state().FindVhost("/"))}, &found);
    std::vector<std::string> texts;
    for (const Finding& each : found)
      texts.push_back(
          absl::StrCat(NameOf(each.severity), " ", each.object.name, ": ", each.evidence));
    return texts;
  }
};

TEST_F(PolicyFindingsTest, HiddenDeadLetterExchangeIsAWarning) {
  Put("keep", ".*", "dead-letter-exchange", std::string("dlx"), 0);
  EXPECT_THAT(Found(), IsEmpty());
  Put("limit", "^orders", "max-length", int64_t{10}, 5);
  EXPECT_THAT(Found(), ElementsAre("warning keep: It matches 2 objects, and applies to 1. 'orders' "
                                   "follows 'limit', which lacks dead-letter-exchange."));
}

TEST_F(PolicyFindingsTest, PolicyMayReplaceAnotherOneForSomeQueues) {
  Put("default", ".*", "max-length", int64_t{10}, 0);
  Put("special", "^orders", "max-length", int64_t{99}, 5);
  EXPECT_THAT(Found(), IsEmpty());
  Put("special", "^orders", "message-ttl", int64_t{99}, 5);
  EXPECT_THAT(Found(), ElementsAre(HasSubstr("info default")));
  Put("special", ".*", "max-length", int64_t{99}, 5);
  EXPECT_THAT(Found(), ElementsAre(AllOf(HasSubstr("warning default"), HasSubstr("to none"))));
}

TEST_F(PolicyFindingsTest, PolicyThatMatchesNothingIsOnlyMentioned) {
  Put("typo", "^odrers", "max-length", int64_t{10}, 0);
  EXPECT_THAT(Found(), ElementsAre(HasSubstr("info typo: No object")));
}

TEST_F(OutcomeRulesTest, MissingTargetIsReportedBeforeAMessageNeedsIt) {
  seen_.missing_targets = {{{"queue", "/", "q"}, "exchange 'dlx'"},
                           {{"exchange", "/", "x"}, "exchange 'rest'"}};
  EXPECT_THAT(Found(),
              ElementsAre("warning ineffective_setting x", "warning ineffective_setting q"));
  EXPECT_THAT(First().evidence, HasSubstr("no exchange 'rest', so no unroutable message"));
}

// ---- Marks and causes

TEST_F(OutcomeRulesTest, MarkAppliesOnlyToItsVhostKindAndObject) {
  SetEvent("delivery_limit", kNoExchange, {1});
  seen_.intended = {{"other", "discarded_messages", "q", "-"},
                    {"/", "no_consumer", "q", "-"},
                    {"/", "discarded_messages", "r", "-"}};
  EXPECT_THAT(Found(), ElementsAre("warning discarded_messages q"));
  seen_.intended.push_back({"/", "discarded_messages", "q", "only telemetry"});
  EXPECT_THAT(Found(), ElementsAre("info discarded_messages q"));
  EXPECT_THAT(First().next_step, HasSubstr("intended: only telemetry"));
}

TEST_F(OutcomeRulesTest, MarkCannotHideACriticalFinding) {
  Queue().has_leader = false;
  seen_.intended = {{"/", "queue_unavailable", "q", "-"}};
  EXPECT_THAT(Found(), ElementsAre("critical queue_unavailable q"));
}

TEST_F(OutcomeRulesTest, CauseReplacesUnfinishedWork) {
  SetEvent("retry_ring", "", {3, 3});
  Parse("looping {earlier: 50 later: 50}", &Queue().traffic);
  EXPECT_THAT(Found(), ElementsAre("warning requeue_loop q"));
}

TEST_F(OutcomeRulesTest, CauseIsAddedToDiscardsUnlessItIsIntended) {
  SetEvent("expired", "no_binding", {1});
  SetState(kOldBacklog);
  EXPECT_THAT(Found(), ElementsAre("warning discarded_messages q", "warning no_consumer q"));
  EXPECT_THAT(First().evidence, HasSubstr("cause: \"A queue has messages, but no consumer\""));
  seen_.intended = {{"/", "no_consumer", "q", "-"}};
  EXPECT_THAT(First().evidence, Not(HasSubstr("cause")));
}

// ---- Reports that no healthy node sends

TEST_F(OutcomeRulesTest, EmptyReportsHaveNoFindings) {
  Outcome();
  SetState("");
  Report('a', "uses {} uses {samples: [1, 900]}");
  for (const char* const kind : {"", "unknown", "expired", "poison", "missed_by_consumer"})
    AddEvent(kind, "", {});
  AddEvent("client_error", "", {1, 1, 1}).example = "one line";
  AddEvent("expired", "cycle", {1}).topic.subject = "deleted";
  AddEvent("retry_ring", "", {1, 1}).topic.vhost = "other";
  EXPECT_THAT(Found(), IsEmpty());
}

TEST_F(OutcomeRulesTest, CountersThatFallHaveNoFindings) {
  Outcome().first.out.values.fill(UINT64_MAX);
  Outcome().first.fates.values.fill(UINT64_MAX);
  EXPECT_THAT(Found(), IsEmpty());
}

TEST_F(OutcomeRulesTest, ExtremeNumbersAreAccepted) {
  SetEvent("expired", "a fate of a later version", {UINT64_MAX, UINT64_MAX});
  SetLeft(Departure::kExpired, 0, UINT64_MAX / 2, UINT64_MAX / 2);
  SetLeft(Departure::kAcknowledged, 0, UINT64_MAX / 2, UINT64_MAX / 2);
  for (const char* const age : {"nan", "inf", "-inf", "1e300"}) {
    SetState(absl::StrCat("consumers: 1 ready: 1 oldest_seconds: ", age));
    SetOutcomeReport(
        absl::StrCat("oldest_unacknowledged_seconds: ", age, " oldest_growth_seconds: ", age));
    EXPECT_THAT(Found(), Contains("warning discarded_messages q"));
  }
}

TEST(SumRecurrencesTest, AddsTheNodesAndIgnoresSurplusIntervals) {
  reports::Report report;
  Parse(R"(recent {recurrences {kind: "expired" example: "id 1" counts: [0, 0, 0, 2]}}
           recent {recurrences {kind: "expired" counts: [0, 0, 0, 3, 4]}})",
        &report);
  auto* const counts = report.mutable_recent(1)->mutable_recurrences(0)->mutable_counts();
  counts->Resize(static_cast<int>(broker::Recurrences::kIntervals), 0);
  counts->Resize(1000, 7);
  const std::vector<Recurrence> sums = SumRecurrences(report);
  ASSERT_EQ(sums.size(), 1u);
  EXPECT_EQ(sums[0].Total(), 9u);
  EXPECT_EQ(sums[0].ActiveIntervals(), 2u);
  EXPECT_EQ(sums[0].SinceLast(), absl::Seconds(20));
  EXPECT_EQ(sums[0].SinceFirst(), absl::Seconds(50));
  EXPECT_EQ(sums[0].example, "id 1");
}

// ---- The habits of a queue, from samples to findings

class HabitsTest : public OutcomeRulesTest {
 protected:
  struct Moment {
    Sample::QueueLengths lengths;
    uint64_t acknowledged = 0;
  };
  using Load = std::function<Moment(uint64_t seconds)>;

  // Takes a sample every 5 s up to `end`. Returns the first time with a warning; 0 if there is
  // none.
  uint64_t FirstWarning(const Load& load, uint64_t end) {
    constexpr cluster::GroupId kQueueGroup(7);
    // As in a node, the samples older than a minute are a minute apart.
    constexpr std::array<Retention, 2> kRetention = {
        {{absl::Seconds(60), absl::Seconds(5)}, {absl::Hours(1), absl::Minutes(1)}}};
    Samples samples;
    uint64_t first = 0;
    for (uint64_t time = 0; time <= end; time += 5) {
      const Moment moment = load(time);
      auto sample = std::make_shared<Sample>();
      sample->time = absl::UnixEpoch() + absl::Seconds(time);
      sample->queues[kQueueGroup] = moment.lengths;
      sample->outcomes[kQueueGroup].balance.out[Departure::kAcknowledged] = moment.acknowledged;
      AddSample(std::move(sample), kRetention, SIZE_MAX, &samples);
      reports::Recent recent;
      PutSamples(samples, &recent);
      Queue().state.reset();
      if (recent.queues().empty()) continue;
      Queue().state = recent.queues(0);
      Queue().state->set_head(reports::Recent::Queue::HEAD_ORDINARY);
      const Findings found = Judge(seen_);
      if (first == 0 && !found.empty() && found[0].severity != Severity::kInfo) first = time;
    }
    return first;
  }
  const reports::Recent::Queue& State() { return Queue().state.value(); }

  // 10 messages arrive each second. The consumer last acknowledged all of them at
  // `acknowledged_at`.
  static Moment Batch(uint64_t time, uint64_t acknowledged_at) {
    const uint64_t held = 10 * (time - acknowledged_at);
    return {{.messages = held, .unacknowledged = held, .consumers = 1}, 10 * acknowledged_at};
  }
  // 4 messages arrive each second. The queue was last drained at `drained_at`.
  static Moment Backlog(uint64_t time, uint64_t drained_at, uint64_t consumers = 0) {
    const uint64_t ready = 4 * (time - drained_at);
    return {{.messages = ready,
             .ready = ready,
             .consumers = consumers,
             .oldest_age = absl::Seconds(time - drained_at)},
            4 * drained_at};
  }
};

TEST_F(HabitsTest, ConsumerMayAcknowledgeInBatches) {
  for (uint64_t phase = 0; phase < 5; ++phase) {
    const auto load = [phase](uint64_t time) {
      return Batch(time + phase, (time + phase) / 40 * 40);
    };
    EXPECT_EQ(FirstWarning(load, 305), 0u) << phase;
    EXPECT_GE(State().held_before(), 250u);
  }
}

TEST_F(HabitsTest, BatchThatDoesNotEndIsReported) {
  const auto load = [](uint64_t time) {
    return Batch(time, std::min<uint64_t>(time / 40 * 40, 120));
  };
  EXPECT_THAT(FirstWarning(load, 200), AllOf(::testing::Gt(160u), ::testing::Le(170u)));
  EXPECT_THAT(Found(), ElementsAre("warning growing_queue q"));
}

TEST_F(HabitsTest, CronJobMayDrainAQueueBetweenTwoSamples) {
  for (uint64_t phase = 0; phase < 5; ++phase) {
    const auto load = [phase](uint64_t time) {
      return Backlog(time + phase, (time + phase) / 50 * 50);
    };
    EXPECT_EQ(FirstWarning(load, 595), 0u) << phase;
    EXPECT_GE(State().usual_seconds_without_consumer(), 50u);
    EXPECT_EQ(State().seconds_without_consumer(), 45u);
  }
}

TEST_F(HabitsTest, CronJobThatStopsIsReportedAfterTwoIntervals) {
  const auto load = [](uint64_t time) {
    return Backlog(time, std::min<uint64_t>(time / 50 * 50, 100));
  };
  EXPECT_THAT(FirstWarning(load, 300), AllOf(::testing::Ge(200u), ::testing::Le(240u)));
  EXPECT_THAT(Found(), ElementsAre("warning no_consumer q"));
}

TEST_F(HabitsTest, PermanentConsumerThatLeavesIsMissedSoon) {
  // Its late start is no habit.
  const auto load = [](uint64_t time) {
    if (time < 30) return Backlog(time, 0);
    return time <= 100 ? Backlog(time, time, 1) : Backlog(time, 100);
  };
  EXPECT_EQ(FirstWarning(load, 160), 140u);
  EXPECT_EQ(State().usual_seconds_without_consumer(), 0u);
  EXPECT_EQ(State().seconds_without_consumer(), 60u);
}

TEST_F(HabitsTest, QueueThatNeverHadAConsumerGetsTimeForAFirstVisit) {
  EXPECT_EQ(FirstWarning([](uint64_t time) { return Backlog(time, 0); }, 120), 90u);
  EXPECT_FALSE(State().has_seconds_without_consumer());
}

}  // namespace
}  // namespace warren::operations
