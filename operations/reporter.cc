#include "operations/reporter.h"

#include <array>
#include <utility>

#include "operations/context/answers.h"
#include "operations/status/links.h"

namespace warren::operations {
namespace {

constexpr auto kAnswers = std::to_array<std::pair<Question::Topic, AnswerFn*>>({
    {Question::CONNECTIONS, ReportConnections},
    {Question::CHANNELS, ReportChannels},
    {Question::CONSUMERS, ReportConsumers},
    {Question::SOLE_CONSUMERS, ReportConsumers},
    {Question::CLOSE_CONNECTIONS, CloseOwnConnections},
    {Question::CANCEL_CONSUMER, CancelOwnConsumer},
    {Question::QUEUES, ReportQueues},
    {Question::LOSSES, ReportLosses},
    {Question::LOGS, ReportLogs},
    {Question::QUEUE_TRAFFIC, ReportQueueTraffic},
    {Question::EXCHANGE_TRAFFIC, ReportExchangeTraffic},
    {Question::MEMBERS, ReportMembers},
    {Question::TRANSFER_LEADERSHIP, TransferOwnLeadership},
    {Question::CRITICAL_QUEUES, ReportCritical},
    {Question::TOTALS, ReportNode},
    {Question::NODE, ReportNode},
    {Question::EVENTS, ReportEvents},
    {Question::LINKS, ReportLinks},
    {Question::RESTART_LINK, RestartOwnLink},
    {Question::TRACES, ReportTraces},
    {Question::START_TRACE, StartTrace},
    {Question::STOP_TRACE, StopTrace},
    {Question::TRACE_FILES, ReportTraceFiles},
    {Question::READ_TRACE_FILE, ReadTraceFile},
    {Question::DELETE_TRACE_FILE, DeleteTraceFile},
    {Question::CLEAR_AUTH_CACHE, ClearOwnAuthCache},
    {Question::STREAM_CLIENTS, ReportStreamClients},
    {Question::STREAM_REPLICA, ReportStreamReplica},
    {Question::STANDBY, ReportSiteLink},
    {Question::RECENT, ReportRecent},
    {Question::FLOWS, ReportFlows},
    {Question::BALANCES, ReportBalances},
});

}  // namespace

Reporter::Reporter(broker::Broker* broker, const Host* host, const base::Clock* clock,
                   base::Logger log)
    : broker_(*broker),
      host_(*host),
      clock_(*clock),
      log_(std::move(log)),
      events_(broker, host->facts().name),
      statistics_(broker, clock),
      tracers_({.broker = broker, .host = host, .clock = clock, .log = log_}) {
  statistics_.set_link_source([host] { return SampleLinks(*host); });
  statistics_.set_observer(
      [this](std::shared_ptr<const Sample> sample) { events_.Observe(std::move(sample)); });
}

Context Reporter::context() {
  return {.broker = broker_,
          .host = host_,
          .clock = clock_,
          .log = log_,
          .statistics = statistics_,
          .events = events_,
          .tracers = tracers_,
          .last_findings = last_findings_,
          .known_heads = known_heads_,
          .ledger_file = ledger_file_,
          .ask_here = [this](const Question& question, Report* report) {
            return Answer(question, report);
          }};
}

absl::Status Reporter::Answer(const Question& question, Report* report) {
  if (!question.node().empty() && question.node() != host_.facts().name) return absl::OkStatus();
  for (const auto& [topic, answer] : kAnswers) {
    if (topic == question.topic()) return answer(context(), question, report);
  }
  return absl::UnimplementedError("this node has an older version, and does not know the question");
}

}  // namespace warren::operations
