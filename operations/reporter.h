// Reporter: answers the questions that Context::AskAll() puts to this node.
#pragma once

#include "absl/status/status.h"

#include "base/logging/logger.h"
#include "operations/context/context.h"
#include "operations/statistics/cluster_events.h"
#include "operations/statistics/ledger_file.h"
#include "operations/statistics/statistics.h"
#include "operations/status/finding.h"
#include "operations/status/recent.h"
#include "operations/tracing/tracers.h"

namespace warren::operations {

// Owns what the node records for operators: samples, events and traces.
//
// Thread safety: any thread except a shard's. Destroy it before the broker.
class Reporter {
 public:
  // Borrows the pointers.
  Reporter(broker::Broker* broker, const Host* host, const base::Clock* clock, base::Logger log);

  Context context();
  Statistics& statistics() { return statistics_; }  // Has rates after its Start().
  Tracers& tracers() { return tracers_; }
  LastFindings& last_findings() { return last_findings_; }
  LedgerFile& ledger_file() { return ledger_file_; }

 private:
  absl::Status Answer(const Question& question, Report* report);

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

}  // namespace warren::operations
