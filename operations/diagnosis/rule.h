// The rules, each in its file in rules/, and what they share. A rule is a pure function.
#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/time/time.h"

#include "operations/diagnosis/observation.h"
#include "operations/status/finding.h"

namespace warren::operations {

using Findings = std::vector<Finding>;
using RuleFn = void(const Observation& seen, Findings* found);
RuleFn FindNoMajority, FindNodeDown, FindMissingData, FindBlockedPublishers, FindQueueUnavailable,
    FindCpuStarvation, FindSlowDisk, FindRepeatedElections, FindAlarmForecast, FindLaggingReplica,
    FindLostRedundancy, FindDeadLink, FindStuckConsumer, FindRequeueLoop, FindNoConsumer,
    FindGrowingQueue, FindLaggingLink, FindUnroutableMessages, FindConnectionChurn, FindQueueChurn,
    FindExpiringCertificate, FindUnsafeConfiguration, FindReplacedSite, FindStandbyBehind,
    FindStandbyPolicy;
RuleFn FindLostMessages;
RuleFn FindUnfinishedRestore;
RuleFn FindOverdueBackup;
RuleFn FindOutdatedPolicy;
RuleFn FindSecondCluster;
RuleFn FindUnmergedDefinitions;
RuleFn FindHungDisk;
RuleFn FindMirroredQueues;
RuleFn FindCopySetAside;
RuleFn FindUncopiedStream;
RuleFn FindVhostQuota;
RuleFn FindDiscardedMessages, FindUnfinishedWork, FindAgingMessages, FindFailingClient,
    FindGrowingUse, FindIneffectiveSetting;

struct Rule {
  std::string_view kind;  // docs/troubleshooting.md has a section with this name.
  RuleFn* find;
  // It only says that a queue does not get ahead. A rule that knows why replaces its finding.
  bool yields_to_cause = false;
};
// Failures of the cluster come before their effects. Then come the rules that measure outcomes,
// whatever their cause, and then the causes that are known.
inline constexpr auto kRules = std::to_array<Rule>({
    {"second_cluster", FindSecondCluster},
    {"no_majority", FindNoMajority},
    {"node_down", FindNodeDown},
    {"unmerged_definitions", FindUnmergedDefinitions},
    {"hung_disk", FindHungDisk},
    {"missing_data", FindMissingData},
    {"replaced_site", FindReplacedSite},
    {"copy_set_aside", FindCopySetAside},
    {"standby_behind", FindStandbyBehind},
    {"blocked_publishers", FindBlockedPublishers},
    {"unfinished_restore", FindUnfinishedRestore},
    {"queue_unavailable", FindQueueUnavailable},
    {"cpu_starvation", FindCpuStarvation},
    {"slow_disk", FindSlowDisk},
    {"repeated_elections", FindRepeatedElections},
    {"alarm_forecast", FindAlarmForecast},
    {"vhost_quota", FindVhostQuota},
    {"lagging_replica", FindLaggingReplica},
    {"lost_redundancy", FindLostRedundancy},
    {"mirrored_queues", FindMirroredQueues},
    {"lost_messages", FindLostMessages},
    {"dead_link", FindDeadLink},
    {"discarded_messages", FindDiscardedMessages},
    {"unfinished_work", FindUnfinishedWork, true},
    {"aging_messages", FindAgingMessages, true},
    {"failing_client", FindFailingClient},
    {"growing_use", FindGrowingUse},
    {"ineffective_setting", FindIneffectiveSetting},
    {"stuck_consumer", FindStuckConsumer},
    {"requeue_loop", FindRequeueLoop},
    {"no_consumer", FindNoConsumer},
    {"growing_queue", FindGrowingQueue},
    {"lagging_link", FindLaggingLink},
    {"uncopied_stream", FindUncopiedStream},
    {"unroutable_messages", FindUnroutableMessages},
    {"connection_churn", FindConnectionChurn},
    {"queue_churn", FindQueueChurn},
    {"overdue_backup", FindOverdueBackup},
    {"expiring_certificate", FindExpiringCertificate},
    {"unsafe_configuration", FindUnsafeConfiguration},
    {"outdated_policy", FindOutdatedPolicy},
    {"standby_policy", FindStandbyPolicy},
});

// Applies all rules, and the marks for intended findings. Sorts by severity, rule, summary and
// weight.
Findings Judge(const Observation& seen);

// ---- For rules

Finding::Object ObjectOf(const ObservedQueue& queue);
Finding::Object ObjectOf(const reports::Recent& node);
Finding::Object ObjectOf(const reports::Recent::Link& link);
Finding::Object ClusterOf(const Observation& seen);

// Returns whether a counter has increased by `least` in both halves of the period. One burst seldom
// does that, and the finding ends half a period after its cause.
inline bool IsSteady(const reports::Increase& increase, uint64_t least = 1) {
  return increase.earlier() >= least && increase.later() >= least;
}
inline void AddTo(const reports::Increase& more, reports::Increase* sum) {
  sum->set_earlier(sum->earlier() + more.earlier());
  sum->set_later(sum->later() + more.later());
}
inline uint64_t Total(const reports::Increase& increase) {
  return increase.earlier() + increase.later();
}
inline std::span<const uint64_t> SpanOf(const google::protobuf::RepeatedField<uint64_t>& samples) {
  return {samples.data(), static_cast<size_t>(samples.size())};
}
// Returns the lowest sample of each quarter of the period; all 0 if there are too few samples.
std::array<uint64_t, 4> LowsOf(std::span<const uint64_t> samples);
// Returns whether a backlog has grown all the time, and by enough to matter.
bool Grows(std::span<const uint64_t> samples);

// A finding about a past event lasts this long.
inline constexpr absl::Duration kRecurrenceLasts = absl::Minutes(2);
std::string RecurrenceText(const Recurrence& event,
                           const char* noun);  // "In the last 40 s, 3 messages"
std::string ShareText(const QueueOutcome& outcome, queue::Departure way);  // A sentence.

bool HasNameOfWaitingQueue(const std::string& name);
// Returns whether the queue's messages are meant to wait without a consumer.
bool IsMeantToWait(const ObservedQueue& queue);

// Returns Finding::for_monitors of an alarm. Stored messages can need memory too.
std::string LargestVhostsText(const Observation& seen, bool is_memory);

std::string TimeText(absl::Duration duration);            // "45 s", "14 min", "3 h"
std::string BytesText(uint64_t bytes);                    // "1.5 GB"
std::string RateText(double per_second);                  // "12/s"
std::string CountText(uint64_t count, const char* noun);  // "1 message", "2 messages"
std::string ShellWord(std::string_view word);             // In quotes if it needs them.
// Returns for example "`warrenctl -p orders peek invoices 1`".
std::string CommandText(const std::string& vhost, const std::string& command);

}  // namespace warren::operations
