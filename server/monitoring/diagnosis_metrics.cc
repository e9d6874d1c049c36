#include "server/monitoring/diagnosis_metrics.h"

#include <map>
#include <utility>

#include "operations/diagnosis/rule.h"
#include "operations/statistics/queue_facts.h"

namespace warren::server {
namespace {

std::optional<double> MetricValueOf(uint64_t count) { return static_cast<double>(count); }
std::optional<double> MetricValueOf(std::optional<absl::Duration> time) {
  return time ? std::optional(absl::ToDoubleSeconds(*time)) : std::nullopt;
}

}  // namespace

void AddDiagnosisMetrics(const NodeSnapshot& node, MetricsText* page) {
  using operations::Severity;
  const auto gauge = [page](std::string_view name, std::string_view help, bool is_known,
                            double value) {
    page->Family(name, MetricsText::Type::kGauge, help);
    if (is_known) page->Value(value);
  };
  const auto& load = node.load;
  gauge("warren_cpu_limit_cores", "The CPU limit of the container or service, if it has one.",
        load.has_cpu_limit(), load.cpu_limit());
  gauge("warren_cpu_throttled_ratio",
        "Share of the kernel's periods in which the node reached that limit, in the last 30 s.",
        load.has_cpu_throttled(), load.cpu_throttled());
  gauge("warren_cpu_waiting_ratio",
        "Share of the last 30 s in which the event loops waited for a core.",
        load.has_cpu_waiting(), load.cpu_waiting());
  gauge("warren_loop_delay_seconds",
        "Longest wait of a probe for an event loop in the last 30 s. A probe is sent every 5 s.",
        load.has_loop_delay_ms(), load.loop_delay_ms() / 1000);
  page->Counter("warren_elections_total",
                "Elections that this node has won after a group had lost its leader.",
                node.totals.elections);

  page->Family("warren_findings", MetricsText::Type::kGauge,
               "Objects with a problem, in the whole cluster as this node sees it. `warrenctl "
               "doctor` names them.");
  if (node.findings == nullptr) return;
  std::map<std::pair<std::string_view, Severity>, uint64_t> counts;
  for (const operations::Finding& each : *node.findings) ++counts[{each.kind, each.severity}];
  for (const operations::Rule& rule : operations::kRules) {
    for (const Severity severity : {Severity::kCritical, Severity::kWarning, Severity::kInfo})
      page->Value(counts[{rule.kind, severity}],
                  {{"kind", rule.kind}, {"severity", NameOf(severity)}});
  }
}

void AddQueueFactMetrics(const ObjectSnapshot& objects, const std::vector<broker::QueueRow>& led,
                         MetricsText* page) {
  const auto put = [page](const broker::QueueRow& row, auto value) {
    page->Value(value, {{"vhost", row.queue->vhost}, {"queue", row.queue->name}});
  };
  for (const auto& [name, help] :
       {std::pair("queue_consumer_capacity",
                  "Share of the last minute in which no message waited for a consumer; 0 without a "
                  "consumer."),
        {"queue_consumer_utilisation", "Same as the metric before, with an older name."}}) {
    page->Family(name, MetricsText::Type::kGauge, help);
    for (const broker::QueueRow& row : led) {
      if (const auto capacity = operations::ConsumerCapacity(row, *objects.samples))
        put(row, *capacity);
    }
  }
  page->Family("queue_head_message_timestamp", MetricsText::Type::kGauge,
               "The timestamp property of the next message, if it has one.");
  for (const broker::QueueRow& row : led) {
    const auto found = objects.head_timestamps.find(row.queue->group);
    if (found != objects.head_timestamps.end()) put(row, found->second);
  }
}

void AddConsumerMetrics(const std::vector<broker::ConsumerRow>& consumers,
                        const ChannelNames& channels, MetricsText* page) {
  if (consumers.empty()) return;
  using Progress = broker::ConsumerProgress;
  const auto add = [&](std::string_view name, std::string_view help, auto Progress::*figure) {
    const bool is_counter = name.ends_with("_total");
    page->Family(name, is_counter ? MetricsText::Type::kCounter : MetricsText::Type::kGauge, help);
    for (const broker::ConsumerRow& row : consumers) {
      const auto channel = channels.find({row.connection, row.channel});
      if (!row.progress || channel == channels.end()) continue;
      const std::optional<double> value = MetricValueOf((*row.progress).*figure);
      if (!value) continue;
      page->Value(*value, {{"vhost", row.vhost},
                           {"queue", row.queue},
                           {"channel", channel->second},
                           {"consumer_tag", row.tag}});
    }
  };
  add("warren_consumer_messages_delivered_total", "Messages delivered.", &Progress::delivered);
  add("warren_consumer_messages_acked_total", "Messages acknowledged.", &Progress::acknowledged);
  add("warren_consumer_messages_unacked", "Messages delivered but not acknowledged.",
      &Progress::unacknowledged);
  add("warren_consumer_oldest_unacked_age_seconds",
      "Time since the delivery of the oldest of them.", &Progress::oldest_age);
  add("warren_consumer_last_ack_age_seconds", "Time since the last acknowledgement.",
      &Progress::since_acknowledgement);
}

}  // namespace warren::server
