// Reporter: answers the questions that Context::AskAll() puts to this node.
#pragma once

#include "absl/status/status.h"

#include "base/logging/logger.h"
#include "operations/cluster_events.h"
#include "operations/context.h"
#include "operations/finding.h"
#include "operations/ledger_file.h"
#include "operations/recent.h"
#include "operations/statistics.h"
#include "operations/tracers.h"

namespace warren::operations {

// Owns what the node records for operators: samples, events and traces.
//
// Thread safety: any thread except a shard's. Destroy it before the broker.
class Reporter {
 public:
  // Borrows the pointers.
  Reporter(broker::Broker* broker, const Host* host, const base::Clock* clock, base::Logger log);

  Context context() {
    return {.broker = broker_, .host = host_, .clock = clock_, .reporter = *this};
  }
  // The question may come from another node. Adds nothing to the report if it fails.
  absl::Status Answer(const Question& question, Report* report);

  const base::Logger& log() const { return log_; }
  Statistics& statistics() { return statistics_; }  // Has rates after its Start().
  Tracers& tracers() { return tracers_; }
  const ClusterEvents& events() const { return events_; }
  LastFindings& last_findings() { return last_findings_; }
  KnownHeads& known_heads() { return known_heads_; }
  LedgerFile& ledger_file() { return ledger_file_; }

 private:
  broker::Broker& broker_;
  const Host& host_;
  const base::Clock& clock_;
  const base::Logger log_;
  ClusterEvents events_;
  Statistics statistics_;  // Destroyed before events_, which its thread uses.
  Tracers tracers_;
  LastFindings last_findings_;
  KnownHeads known_heads_;
  LedgerFile ledger_file_{&broker_.losses(), &host_, log_};
};

// The answers to the topics, each in the file of its resource.
using AnswerFn = absl::Status(const Context& context, const Question& question, Report* report);
AnswerFn ReportBalances, ReportLosses, ReportSiteLink;
AnswerFn ReportConnections, ReportChannels, ReportConsumers, CloseOwnConnections, ReportQueues,
    ReportLogs, ReportQueueTraffic, ReportExchangeTraffic, ReportMembers, TransferOwnLeadership,
    ReportCritical, ReportNode, ReportEvents, ReportLinks, RestartOwnLink, ReportTraces, StartTrace,
    StopTrace, ReportTraceFiles, ReadTraceFile, DeleteTraceFile, ClearOwnAuthCache,
    ReportStreamClients, ReportStreamReplica, ReportRecent, ReportFlows, CancelOwnConsumer;

}  // namespace warren::operations
