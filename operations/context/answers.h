// The answers of a node to the topics of questions. Each is in the file of its resource.
#pragma once

#include "absl/status/status.h"

#include "operations/context/context.h"

namespace warren::operations {

using AnswerFn = absl::Status(const Context& context, const Question& question, Report* report);
AnswerFn ReportBalances, ReportLosses, ReportSiteLink;
AnswerFn ReportConnections, ReportChannels, ReportConsumers, CloseOwnConnections, ReportQueues,
    ReportLogs, ReportQueueTraffic, ReportExchangeTraffic, ReportMembers, TransferOwnLeadership,
    ReportCritical, ReportNode, ReportEvents, ReportLinks, RestartOwnLink, ReportTraces, StartTrace,
    StopTrace, ReportTraceFiles, ReadTraceFile, DeleteTraceFile, ClearOwnAuthCache,
    ReportStreamClients, ReportStreamReplica, ReportRecent, ReportFlows, CancelOwnConsumer;

}  // namespace warren::operations
