// Health checks for probes and scripts. They return an error if the check fails.
#include <algorithm>
#include <set>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"

#include "cli/building.h"
#include "cli/commands/doctor.h"
#include "cli/connection/port_probe.h"
#include "cli/table.h"
#include "proto/admin.grpc.pb.h"
#include "proto/standby_admin.grpc.pb.h"

namespace warren::cli {
namespace {

using Nodes = admin::v1::NodeAdmin::Stub;

absl::Status Ping(Call& call) {
  WARREN_RETURN_IF_ERROR(call.node().Connect());
  call.output().Remark(absl::StrCat("node ", call.node().ToText(), " answers"));
  return absl::OkStatus();
}

absl::Status CheckRunning(Call& call) {
  admin::v1::Pong pong;
  WARREN_RETURN_IF_ERROR(call.node().Ask(&Nodes::Ping, admin::v1::PingRequest(), &pong));
  const std::string text = absl::StrCat(
      "node ", pong.node(),
      pong.ready() ? " accepts clients" : " accepts no clients: ", pong.why_not_ready());
  // The nodes of a standby run, although they refuse clients.
  admin::v1::StandbyReply reply;
  const auto check = &admin::v1::StandbyAdmin::Stub::CheckOperable;
  if (!pong.ready() && !call.node().Ask(check, admin::v1::StandbyRequest(), &reply).ok())
    return absl::UnavailableError(text);
  call.output().Remark(text);
  return absl::OkStatus();
}

absl::Status CheckThreads(Call& call) {
  admin::v1::Pong pong;
  WARREN_RETURN_IF_ERROR(call.node().Ask(&Nodes::Ping, admin::v1::PingRequest(), &pong));
  if (!pong.why_stuck().empty()) return absl::UnavailableError(pong.why_stuck());
  call.output().Remark(absl::StrCat("no thread of node ", pong.node(), " is stuck"));
  return absl::OkStatus();
}

std::string AlarmText(const std::string& resource) {
  // Only nodes of earlier versions report it.
  if (resource == "standby_lag") return "blocks publishers, because the standby is too far behind";
  if (resource == "disk_stalled") return "has a disk that hangs";
  return "is low on " + resource;
}

enum class AlarmScope { kNode, kCluster };

absl::Status CheckAlarms(Call& call, AlarmScope scope) {
  std::vector<std::string> alarms;
  const auto add = [&alarms](const admin::v1::Alarm& alarm) {
    alarms.push_back(absl::StrCat("node ", alarm.node(), " ", AlarmText(alarm.resource())));
  };
  if (scope == AlarmScope::kNode) {  // Must not wait for other nodes.
    admin::v1::NodeStatus status;
    WARREN_RETURN_IF_ERROR(
        call.node().Ask(&Nodes::GetStatus, admin::v1::GetStatusRequest(), &status));
    for (const admin::v1::Alarm& alarm : status.alarms()) add(alarm);
  } else {
    WARREN_RETURN_IF_ERROR(
        call.node().Read(&Nodes::ListAlarms, admin::v1::ListAlarmsRequest(), add));
  }
  if (!alarms.empty()) return absl::UnavailableError(absl::StrJoin(alarms, "; "));
  WARREN_RETURN_IF_ERROR(
      call.node().CheckLastReply(Node::Missing::kSilent, "the alarms of some nodes are unknown"));
  call.output().Remark(scope == AlarmScope::kNode
                           ? absl::StrCat("node ", call.node().ToText(), " has no alarms")
                           : "no node of the cluster has alarms");
  return absl::OkStatus();
}

// Joins the first names.
std::string First(std::vector<std::string> names) {
  constexpr size_t kNamed = 10;
  const bool has_more = names.size() > kNamed;
  names.resize(std::min(names.size(), kNamed));
  return absl::StrCat(absl::StrJoin(names, ", "), has_more ? ", ..." : "");
}

absl::Status CheckQuorumCritical(Call& call) {
  std::vector<std::string> names;
  WARREN_RETURN_IF_ERROR(call.node().Read(
      &Nodes::ListCriticalQueues, admin::v1::ListCriticalQueuesRequest(),
      [&](const admin::v1::CriticalQueue& queue) {
        names.push_back(absl::StrCat(queue.name().empty() ? "the catalog" : queue.name(),
                                     queue.vhost().empty() ? "" : " in ", queue.vhost(), " ",
                                     queue.why()));
      }));
  if (names.empty()) {
    call.output().Remark("the other nodes do not need this node for a majority");
    return absl::OkStatus();
  }
  return absl::UnavailableError(absl::StrCat("this node is needed: ", First(names)));
}

absl::Status UnknownQueues(const std::vector<std::string>& names) {
  return absl::UnavailableError(
      absl::StrCat("the state of ", names.size(), " replicated queues is unknown: ", First(names)));
}

absl::Status CheckLeaders(Call& call) {
  std::vector<std::string> vhosts = {call.vhost()};
  if (call.Has("across-all-vhosts")) {
    WARREN_ASSIGN_OR_RETURN(vhosts, call.ReadVhosts());
  }
  std::vector<std::string> names;
  std::vector<std::string> unknown;
  for (const std::string& vhost : vhosts) {
    admin::v1::ListQueuesRequest request;
    request.set_vhost(vhost);
    request.set_queue_pattern(call.Get("pattern"));
    WARREN_RETURN_IF_ERROR(call.node().Read(
        &admin::v1::QueueAdmin::Stub::ListQueues, request, [&](const admin::v1::Queue& queue) {
          const bool is_replicated = queue.type() != "classic" || queue.members_size() > 1;
          if (!is_replicated || !queue.leader().empty()) return;
          (queue.state() == "unknown" ? unknown : names)
              .push_back(absl::StrCat(queue.name(), " in ", vhost));
        }));
  }
  if (!names.empty()) {
    return absl::UnavailableError(
        absl::StrCat(names.size(), " replicated queues have no leader: ", First(names)));
  }
  if (!unknown.empty()) return UnknownQueues(unknown);
  call.output().Remark("all replicated queues have a leader");
  return absl::OkStatus();
}

// A new replica does not vote until it has a copy of the queue. One that has missed messages is not
// online until it has them.
absl::Status CheckNewReplicas(Call& call) {
  WARREN_ASSIGN_OR_RETURN(const std::vector<std::string> vhosts, call.ReadVhosts());
  std::vector<std::string> names;
  std::vector<std::string> unknown;
  std::vector<admin::v1::ListMembersRequest> incomplete;
  const auto has_this_node = [&call](const auto& nodes) {
    return std::find(nodes.begin(), nodes.end(), call.node().ToText()) != nodes.end();
  };
  for (const std::string& vhost : vhosts) {
    admin::v1::ListQueuesRequest request;
    request.set_vhost(vhost);
    const auto look = [&](const admin::v1::Queue& queue) {
      if (queue.state() == "unknown" && has_this_node(queue.members()))
        unknown.push_back(absl::StrCat(queue.name(), " in ", vhost));
      if (queue.missing_members() == 0) return;
      if (has_this_node(queue.members()) && !has_this_node(queue.online())) {
        return names.push_back(absl::StrCat(queue.name(), " in ", vhost));
      }
      incomplete.emplace_back().set_vhost(vhost);
      incomplete.back().set_queue(queue.name());
    };
    WARREN_RETURN_IF_ERROR(
        call.node().Read(&admin::v1::QueueAdmin::Stub::ListQueues, request, look));
  }
  for (const admin::v1::ListMembersRequest& queue : incomplete) {
    WARREN_RETURN_IF_ERROR(call.node().Read(
        &admin::v1::QueueAdmin::Stub::ListMembers, queue,
        [&](const admin::v1::QueueMember& member) {
          if (member.node() != call.node().ToText() || member.membership() == "voter") return;
          names.push_back(absl::StrCat(queue.queue(), " in ", queue.vhost()));
        }));
  }
  if (!names.empty()) {
    return absl::UnavailableError(absl::StrCat(
        names.size(), " replicated queues are still being copied to this node: ", First(names)));
  }
  if (!unknown.empty()) return UnknownQueues(unknown);
  call.output().Remark("all replicas on this node are complete");
  return absl::OkStatus();
}

absl::Status CheckPortConnectivity(Call& call) {
  const std::string node_host = call.Get("address", call.node().where().host);
  std::vector<std::string> closed;
  uint64_t open = 0;
  WARREN_RETURN_IF_ERROR(call.node().Read(
      &Nodes::ListListeners, admin::v1::ListListenersRequest(),
      [&](const admin::v1::Listener& listener) {
        const std::string host = HostToProbe(node_host, listener.interface());
        const absl::Status probed = ProbePort(host, listener.port());
        if (probed.ok()) {
          ++open;
        } else {
          closed.push_back(absl::StrCat(listener.port(), " (", probed.message(), ")"));
        }
      }));
  if (!closed.empty()) {
    return absl::UnavailableError(
        absl::StrCat("cannot connect to ports: ", absl::StrJoin(closed, ", ")));
  }
  call.output().Remark(absl::StrCat("all ", open, " ports accept connections"));
  return absl::OkStatus();
}

// Returns an error unless the node has a matching listener that accepts connections.
absl::Status CheckListener(Call& call, const std::string& protocol, const std::string& port) {
  const std::string what = port.empty() ? "protocol " + protocol : "port " + port;
  admin::v1::ListListenersRequest request;
  request.set_protocol(protocol);
  absl::Status found = absl::UnavailableError("the node has none");
  WARREN_RETURN_IF_ERROR(
      call.node().Read(&Nodes::ListListeners, request, [&](const admin::v1::Listener& listener) {
        if (found.ok() || (protocol.empty() && absl::StrCat(listener.port()) != port)) return;
        found =
            ProbePort(HostToProbe(call.node().where().host, listener.interface()), listener.port());
      }));
  WARREN_RETURN_IF_ERROR(found, absl::StrCat("listener for ", what));
  call.output().Remark(absl::StrCat("the node has a listener for ", what));
  return absl::OkStatus();
}

absl::Status CheckPortListener(Call& call) { return CheckListener(call, "", call.Get("port")); }

absl::Status CheckProtocolListener(Call& call) {
  return CheckListener(call, call.Get("protocol"), "");
}

absl::Status CheckCertificates(Call& call) {
  admin::v1::ListExpiringCertificatesRequest request;
  request.set_within(call.Get("within", "4"));
  request.set_unit(call.Get("unit", "weeks"));
  std::set<std::string> expiring;  // Listeners can share a file.
  WARREN_RETURN_IF_ERROR(call.node().Read(
      &Nodes::ListExpiringCertificates, request, [&](const admin::v1::ExpiringCertificate& row) {
        expiring.insert(row.file() + (row.expires().empty()
                                          ? " contains no certificate that the node can read"
                                          : " expires on " + row.expires()));
      }));
  if (!expiring.empty()) return absl::UnavailableError(absl::StrJoin(expiring, "; "));
  call.output().Remark(
      absl::StrCat("no certificate expires within ", request.within(), " ", request.unit()));
  return absl::OkStatus();
}

// A node always serves either all virtual hosts or none.
absl::Status CheckVirtualHosts(Call& call) {
  WARREN_RETURN_IF_ERROR(CheckRunning(call));
  WARREN_ASSIGN_OR_RETURN(const std::vector<std::string> vhosts, call.ReadVhosts());
  call.output().Remark(absl::StrCat("all ", vhosts.size(), " virtual hosts are available"));
  return absl::OkStatus();
}

absl::Status CheckDefinitions(Call& call) {
  WARREN_ASSIGN_OR_RETURN(const std::vector<std::string> vhosts, call.ReadVhosts());
  if (vhosts.empty()) return absl::UnavailableError("the node has no definitions yet");
  call.output().Remark("the node has the cluster's definitions");
  return absl::OkStatus();
}

}  // namespace

CommandGroup HealthCommands() {
  return {
      "Health checks",
      {
          DoctorCommand(),
          MarkIntendedCommand(),
          UnmarkIntendedCommand(),
          {.name = "ping",
           .help = "Check that the node answers.",
           .aliases = {"node_health_check"},
           .run = Ping},
          {.name = "check_running",
           .help = "Check that clients can connect to the node. On a standby, check that they "
                   "could if it were active; see `standby check`.",
           .run = CheckRunning},
          {.name = "check_threads",
           .help = "Check that the node's event loops, its log and the thread of its links make "
                   "progress.",
           .run = CheckThreads},
          {.name = "check_local_alarms",
           .help = "Check that this node has no alarm: memory, disk, or the lag of the standby.",
           .run = [](Call& call) { return CheckAlarms(call, AlarmScope::kNode); }},
          {.name = "check_alarms",
           .help = "Check that no node of the cluster has an alarm. An alarm on one "
                   "node blocks publishers on all nodes.",
           .run = [](Call& call) { return CheckAlarms(call, AlarmScope::kCluster); }},
          {.name = "check_if_node_is_quorum_critical",
           .help = "Check that the other nodes keep a majority, in the cluster and in all queues, "
                   "if this node stops. Also fails if a queue of the node has no leader. Queues "
                   "with a single replica are ignored.",
           .run = CheckQuorumCritical},
          {.name = "check_for_quorum_queues_without_an_elected_leader",
           .help = "Check that all quorum queues, mirrored queues and streams have a leader.",
           .arguments = {{"pattern", "regular expression for names of queues; default: all",
                          Count::kOptional}},
           .options = {{"across-all-vhosts", "", "check the queues of all virtual hosts"}},
           .run = CheckLeaders},
          {.name = "check_if_new_quorum_queue_replicas_have_finished_initial_sync",
           .help =
               "Check that new replicas of quorum queues and streams on this node are complete.",
           .run = CheckNewReplicas},
          {.name = "check_if_metadata_store_is_initialized",
           .help = "Check that the node has the cluster's definitions.",
           .aliases = {"check_if_metadata_store_is_initialized_with_data"},
           .run = CheckDefinitions},
          {.name = "check_port_connectivity",
           .help = "Check that all ports of the node accept connections from this machine.",
           .options = {{"address", "host", "connect to this address of the node", 'a'}},
           .run = CheckPortConnectivity},
          {.name = "check_port_listener",
           .help = "Check that the node listens on a port.",
           .arguments = {{"port", "port number"}},
           .run = CheckPortListener},
          {.name = "check_protocol_listener",
           .help = "Check that the node has a listener for a protocol.",
           .arguments = {{"protocol", "protocol name as shown by listeners, or amqp091 or amqps"}},
           .run = CheckProtocolListener},
          {.name = "check_certificate_expiration",
           .help = "Check that no certificate of the node's listeners expires soon.",
           .options = {{"within", "number", "number of time units; default: 4"},
                       {"unit", "unit", "days, weeks, months or years; default: weeks"}},
           .run = CheckCertificates},
          {.name = "check_virtual_hosts",
           .help = "Check that all virtual hosts are available.",
           .run = CheckVirtualHosts},
      }};
}

}  // namespace warren::cli
