// The rules of the health checks.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

#include "operations/context/context.h"

namespace warren::operations {

std::vector<api::Alarm> OwnAlarms(const Context& context, const broker::Alarms& alarms);
std::vector<api::Alarm> ListAlarms(const Context& context);  // Of all nodes that answer.

// Host::WhyNotOperable() during a stop, unless that takes unusually long.
inline constexpr char kWhyStopping[] = "the node is stopping";

// Returns an empty text unless this node is stalled.
std::string WhyDiskHangs(const replication::Node& node);
// Returns true if this node is stalled and most nodes are much faster, or if its disk has stopped.
// If every stalled node were not ready, a slow cluster would become an unreachable one.
bool ShouldClientsLeave(const replication::Node& node);
// Like Host::WhyStuck(), and includes the thread that writes the log.
std::string WhyThreadsWait(const Context& context);

// Without the ports for clients while these are closed.
std::vector<api::Listener> OpenListeners(const Context& context);
// Returns the name that listeners have for the protocol. RabbitMQ has several names for some.
std::string ProtocolNamed(std::string_view name);

// Also returns the files in which the node cannot read a certificate.
absl::StatusOr<std::vector<api::ExpiringCertificate>> ListExpiringCertificates(
    const Context& context, const std::string& within, const std::string& unit);

// Returns one row for each queue, and for the catalog, that would lose its majority without the
// node or has no leader. A running node that does not answer gets a row too, because it may lead
// such queues. All checks before a stop use it.
std::vector<api::CriticalQueue> ListCritical(const Context& context, cluster::NodeId without);
api::CriticalQueue SilentNodeRow(const std::string& name);
std::string ReadableName(const api::CriticalQueue& row);
// Describes the first row and counts the other ones. Requires: `rows` is not empty.
std::string Summarize(const std::vector<api::CriticalQueue>& rows);

}  // namespace warren::operations
