// Report: data that only one node has. The management API of any node can request it.
#pragma once

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/broker.h"
#include "management/cluster_events.h"
#include "management/host.h"
#include "management/numbers.h"
#include "management/reply.h"
#include "management/statistics.h"
#include "management/tracers.h"
#include "management/trends.h"

namespace warren::management {

// The names of reports in messages between nodes. If a newer node requests an unknown report, the
// answer is an empty list.
inline constexpr std::string_view kNodeReport = "node";      // The node's row in /api/nodes.
inline constexpr std::string_view kTotalsReport = "totals";  // Counters and gauges.
inline constexpr std::string_view kQueuesReport = "queues";  // Queues whose leader is this node.
// Counters of this node's clients, for each queue.
inline constexpr std::string_view kTrafficReport = "traffic";
// Messages published to exchanges.
inline constexpr std::string_view kExchangesReport = "exchanges";
// Connections of this node's clients.
inline constexpr std::string_view kConnectionsReport = "connections";
inline constexpr std::string_view kChannelsReport = "channels";
inline constexpr std::string_view kConsumersReport = "consumers";
inline constexpr std::string_view kCloseReport = "close";      // Closes connections.
inline constexpr std::string_view kShovelsReport = "shovels";  // Shovels that this node runs.
// Federation links that this node runs.
inline constexpr std::string_view kFederationReport = "federation";
inline constexpr std::string_view kRestartLinkReport = "restart_link";
inline constexpr std::string_view kEventsReport = "events";  // Events that this node has observed.
inline constexpr std::string_view kLogsReport = "logs";      // Logs of quorum queues' replicas.

// The traces that this node writes, and their files. Some of these reports execute a change, and
// have one row if the change succeeded. With the parameter `node`, only the node with this name
// answers with rows.
inline constexpr std::string_view kTracesReport = "traces";
inline constexpr std::string_view kStartTraceReport = "start_trace";
inline constexpr std::string_view kStopTraceReport = "stop_trace";
inline constexpr std::string_view kTraceFilesReport = "trace_files";
inline constexpr std::string_view kReadTraceFileReport = "read_trace_file";
inline constexpr std::string_view kDeleteTraceFileReport = "delete_trace_file";

// Parameters that request samples. Most reports support them.
inline constexpr char kLengthsRange[] = "lengths";     // Numbers of messages in queues.
inline constexpr char kMessagesRange[] = "msg_rates";  // Message counters.
inline constexpr char kDataRange[] = "data_rates";     // Byte counters.
inline constexpr char kNodeRange[] = "node_stats";     // Memory, disk and other resources.

// Limits reports about queues to the queue with this group id.
inline constexpr char kOnlyGroup[] = "group";
// Limits the report of consumers to exclusive and single active ones.
inline constexpr char kOnlySoleConsumers[] = "sole";

// A node that cannot make a report answers with this one, and counts as missing.
inline json::array FailedReport(std::string_view why) {
  return {json::object{{"report_failed", json::string_view(why.data(), why.size())}}};
}
inline bool IsFailure(const json::array& rows) {
  return rows.size() == 1 && rows[0].is_object() && rows[0].get_object().contains("report_failed");
}

class LoginCheck;

// The objects that reports read. Borrowed.
struct ReportSource {
  broker::Broker& broker;
  const Host& host;
  const Statistics& statistics;
  Tracers& tracers;
  const ClusterEvents& events;
  const LoginCheck& logins;
};

// `make` returns a list of objects. `details`: parameters, which may come from another node.
struct Report {
  std::string_view name;
  json::array (*make)(const ReportSource& source, const json::object& details) = nullptr;
};

// Each function adds the reports of one file.
using Reports = std::vector<Report>;
void AddNodeReports(Reports* reports);
void AddQueueReports(Reports* reports);
void AddClientReports(Reports* reports);
void AddLinkReports(Reports* reports);
void AddTraceReports(Reports* reports);
void AddEventReports(Reports* reports);
void AddLogReports(Reports* reports);

// Returns a row of the checks that precede the stop of a node.
json::object DescribeCritical(const Host::Critical& critical);

// ---- Parts of reports

// Returns the rates of the node's counters. Includes samples if `details` has the parameter `name`.
Trends NodeTrends(const ReportSource& source, const json::object& details, const char* name);
// Returns the rates of the counters of each queue, connection or other object. `objects`: the
// number of these objects. If there are many, omits the samples to limit the size of the response.
Trends ObjectTrends(const ReportSource& source, const json::object& details, const char* name,
                    size_t objects);

inline void PutDetails(json::object* object, const std::string& name, json::object details) {
  (*object)[name + "_details"] = std::move(details);
}

// Returns the field `value` of the map's entry; 0 if there is no entry.
template <typename Map, typename Value>
double ValueIn(const Map& map, const typename Map::key_type& key, Value value) {
  const auto found = map.find(key);
  return found == map.end() ? 0 : static_cast<double>(found->second.*value);
}

}  // namespace warren::management
