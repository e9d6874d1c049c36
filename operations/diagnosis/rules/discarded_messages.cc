// Messages have left a queue, and neither a consumer nor another queue has got them.
#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"

#include "cluster/catalog/records/mqtt_names.h"
#include "operations/diagnosis/rule.h"

namespace warren::operations {
namespace {

using broker::LossReason;
using queue::Departure;
using queue::Fate;

struct DeathText {
  LossReason reason;
  Departure way;
  const char* what;
  std::string_view summary;  // Without a dead-letter exchange.
  const char* next_step;
};
constexpr auto kDeathTexts = std::to_array<DeathText>({
    {LossReason::kRejected, Departure::kRejected, "were rejected by a consumer",
     "Rejected messages are discarded",
     "The consumer's log should show why it rejects them. A dead-letter exchange would keep them."},
    {LossReason::kExpired, Departure::kExpired, "expired", "Messages expire and are discarded",
     "Make the consumers faster or the TTL longer. A dead-letter exchange would keep the "
     "messages."},
    {LossReason::kMaxLength, Departure::kMaxLength, "exceeded the length limit",
     "A length limit discards messages",
     "Make the consumers faster or the limit higher. With the overflow reject-publish, publishers "
     "are told."},
    {LossReason::kDeliveryLimit, Departure::kDeliveryLimit, "reached the delivery limit",
     "Messages are discarded at the delivery limit",
     "The consumer's log should show why it fails on them. A dead-letter exchange would keep "
     "them."},
});

// Such a queue holds the latest value, serves only a live subscriber, or is an archive.
bool SeemsMeantToDrop(const ObservedQueue& queue, Departure way) {
  const cluster::Queue& record = *queue.record;
  if (way == Departure::kRejected) return false;
  if (way == Departure::kMaxLength && record.config.max_length.value_or(2) <= 1) return true;
  if (way == Departure::kExpired && record.config.message_ttl == 0u) return true;
  if (HasNameOfWaitingQueue(record.name)) return true;
  return queue.outcome && queue.outcome->last.in[queue::Arrival::kPublished] == 0 &&
         Total(queue.outcome->Finished()) == 0;
}

Severity SeverityOfDeaths(const ObservedQueue& queue, const Recurrence& deaths, Departure way) {
  constexpr uint64_t kBurstMin = 50;
  constexpr double kLargeShare = 0.2;
  constexpr double kSmallShare = 0.02;
  if (deaths.topic.detail != NameOf(Fate::kNoExchange) || way == Departure::kDeliveryLimit)
    return Severity::kWarning;
  if (SeemsMeantToDrop(queue, way)) return Severity::kInfo;
  const std::optional<QueueOutcome>& outcome = queue.outcome;
  bool matters = false;
  if (outcome && IsSteady(outcome->Left({way}), 2)) {
    matters = outcome->Share(way) >= kLargeShare ||
              (outcome->Share(way) >= kSmallShare && outcome->HasRisen(way));
  } else if (deaths.Total() >= kBurstMin) {
    // A queue that has just begun to work has no samples, and then must be quiet again.
    matters = outcome ? static_cast<double>(deaths.Total()) >=
                                kLargeShare * static_cast<double>(outcome->last.out.Sum()) ||
                            deaths.Total() >= 20 * kBurstMin
                      : deaths.SinceLast() >= kBriefAbsence;
  }
  return matters ? Severity::kWarning : Severity::kInfo;
}

void ExplainFate(const cluster::Queue& queue, const std::string& fate, Finding* finding) {
  const std::string exchange = absl::StrCat("'", queue.dead_letter.exchange, "'");
  if (fate == NameOf(Fate::kMissingExchange)) {
    finding->summary = "Dead letters are discarded, because their exchange does not exist";
    finding->next_step =
        absl::StrCat("Declare the exchange ", exchange, ", and bind a queue to it.");
  } else if (fate == NameOf(Fate::kUnroutable)) {
    finding->summary = "Dead letters are discarded, because they match no binding";
    finding->next_step = absl::StrCat(
        "Bind a queue to the dead-letter exchange ", exchange, " with ",
        queue.dead_letter.routing_key ? "the key '" + *queue.dead_letter.routing_key + "'."
                                      : "the routing keys of these messages.");
  } else if (fate == NameOf(Fate::kCycle)) {
    finding->summary = "Dead letters are discarded, because they would go round in a cycle";
    finding->next_step = absl::StrCat("The dead-letter exchange ", exchange,
                                      " leads to a queue in which they have died before. Let it "
                                      "lead to a queue that keeps them.");
  } else if (fate == NameOf(Fate::kTargetRefused)) {
    finding->summary = "Dead letters are discarded, because their target is full or unavailable";
    finding->next_step = absl::StrCat("Look at the queues behind the exchange ", exchange,
                                      ". With at-least-once, dead letters wait instead.");
  }
}

std::optional<Finding> JudgeDeaths(const ObservedQueue& queue, const Recurrence& deaths) {
  const auto* const text = std::ranges::find_if(
      kDeathTexts, [&](const DeathText& each) { return NameOf(each.reason) == deaths.topic.kind; });
  if (text == kDeathTexts.end()) return std::nullopt;
  Finding finding{.severity = SeverityOfDeaths(queue, deaths, text->way),
                  .object = ObjectOf(queue),
                  .summary = text->summary,
                  .evidence = absl::StrCat(RecurrenceText(deaths, "message"), " ", text->what, "."),
                  .next_step = text->next_step};
  if (queue.outcome && IsSteady(queue.outcome->Left({text->way})))
    absl::StrAppend(&finding.evidence, " ", ShareText(*queue.outcome, text->way));
  ExplainFate(*queue.record, deaths.topic.detail, &finding);
  return finding;
}

// One purge or deletion is an operator's decision. The queue may be gone.
std::optional<Finding> JudgeRemovals(const Recurrence& event) {
  constexpr uint64_t kMessagesMin = 10;
  const std::string& kind = event.topic.kind;
  const bool repeats = event.ActiveIntervals() >= 3 && event.Total() >= kMessagesMin;
  Finding finding{
      .object = {.type = "queue", .vhost = event.topic.vhost, .name = event.topic.subject},
      .evidence = RecurrenceText(event, "message")};
  if (kind == NameOf(LossReason::kMissed)) {
    finding.summary = "A consumer of a stream has missed messages";
    finding.evidence += " had been removed when a consumer wanted them.";
    finding.next_step = "Make the consumer faster, or let the stream retain more.";
  } else if (event.topic.detail == cluster::kMqttSlowSubscriber) {
    finding.summary = "A slow MQTT subscriber loses messages with QoS 0";
    finding.evidence += " were dropped before it took them.";
    finding.next_step = "Make the subscriber faster, or raise warren.mqtt.qos0_backlog_max.";
  } else if (kind == NameOf(LossReason::kQueueExpired) && event.Total() >= kMessagesMin) {
    finding.summary = "A queue has expired with messages in it";
    finding.evidence += " were deleted with the queue, because it was unused.";
    finding.next_step = "Raise or remove its `expires`. Publishing does not count as a use.";
  } else if (kind == NameOf(LossReason::kQueueDeleted) && repeats) {
    finding.summary = "A queue is deleted again and again with messages in it";
    finding.evidence += " were deleted with the queue.";
    finding.next_step = event.topic.detail.empty()
                            ? "Find the client that deletes it."
                            : absl::StrCat("It is ", event.topic.detail,
                                           ", so it ends whenever its consumer disconnects.");
  } else if (kind == NameOf(LossReason::kPurged) && repeats) {
    finding.summary = "A queue is purged again and again";
    finding.evidence += " were purged.";
    finding.next_step = "Find the client that purges it.";
  } else {
    return std::nullopt;
  }
  return finding;
}

}  // namespace

void FindDiscardedMessages(const Observation& seen, Findings* found) {
  std::map<std::pair<std::string, std::string>, Finding> worst;
  for (const Recurrence& each : seen.recurrences) {
    if (each.SinceLast() > kRecurrenceLasts) continue;
    const ObservedQueue* const queue = seen.FindQueue(each.topic.vhost, each.topic.subject);
    std::optional<Finding> finding = queue == nullptr ? std::nullopt : JudgeDeaths(*queue, each);
    if (!finding) finding = JudgeRemovals(each);
    if (!finding) continue;
    finding->weight = static_cast<double>(each.Total());
    if (!each.example.empty()) finding->for_administrators = " The latest: " + each.example + ".";
    absl::StrAppend(
        &finding->next_step, " ",
        CommandText(each.topic.vhost,
                    queue == nullptr ? "balance" : "balance " + ShellWord(each.topic.subject)),
        " has the details.");
    const auto [known, is_new] =
        worst.try_emplace({each.topic.vhost, each.topic.subject}, *finding);
    if (std::pair(finding->severity, -finding->weight) <
        std::pair(known->second.severity, -known->second.weight))
      known->second = *std::move(finding);
  }
  for (auto& [queue, finding] : worst) found->push_back(std::move(finding));
}

}  // namespace warren::operations
