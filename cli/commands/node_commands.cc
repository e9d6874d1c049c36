#include <chrono>
#include <initializer_list>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/str_cat.h"

#include "base/text/text.h"
#include "cli/building.h"
#include "cli/status_json.h"
#include "cli/status_text.h"
#include "cli/table.h"
#include "proto/admin.grpc.pb.h"

namespace warren::cli {
namespace {

using Nodes = admin::v1::NodeAdmin::Stub;

absl::Status ShowStatus(Call& call) {
  WARREN_ASSIGN_OR_RETURN(const MemoryUnit unit, FindMemoryUnit(call.Get("unit", "gb")));
  admin::v1::NodeStatus status;
  WARREN_RETURN_IF_ERROR(
      call.node().Ask(&Nodes::GetStatus, admin::v1::GetStatusRequest(), &status));
  if (call.output().WritesText()) {
    call.output().Write(StatusText(status, unit));
  } else if (call.output().WritesJson()) {
    call.output().Write(StatusJson(status));
  } else {
    call.output().Show(status);
  }
  return absl::OkStatus();
}

absl::Status RunPart(Call& call, std::string_view name, const std::string& vhost) {
  Line line{.command = FindCommand(name, call.table())};
  if (!vhost.empty()) line.values["vhost"] = {vhost};
  if (name == "list_parameters") line.values["hide-secrets"] = {"true"};
  call.output().Write(
      absl::StrCat("\n== ", base::Text(name), vhost.empty() ? "" : " in ", vhost, "\n\n"));
  Call part(line, call.table(), &call.node(), &call.output());
  return line.command->run(part);
}

absl::Status RunParts(Call& call, std::initializer_list<const char*> names,
                      const std::string& vhost) {
  for (const char* const name : names) WARREN_RETURN_IF_ERROR(RunPart(call, name, vhost));
  return absl::OkStatus();
}

// Prints the output of several other commands.
absl::Status Report(Call& call) {
  WARREN_RETURN_IF_ERROR(RunParts(
      call,
      {"status", "cluster_status", "memory_breakdown", "environment", "list_feature_flags",
       "partition_history", "healing_history", "list_users", "list_connections", "list_channels"},
      ""));
  WARREN_ASSIGN_OR_RETURN(const std::vector<std::string> vhosts, call.ReadVhosts());
  for (const std::string& vhost : vhosts) {
    WARREN_RETURN_IF_ERROR(
        RunParts(call,
                 {"list_queues", "list_exchanges", "list_bindings", "list_consumers",
                  "list_permissions", "list_policies", "list_operator_policies", "list_parameters"},
                 vhost));
  }
  return absl::OkStatus();
}

// Repeats the question until the node may stop.
absl::StatusOr<admin::v1::StopAdvice> AwaitAdvice(Call& call) {
  constexpr std::chrono::seconds kAskAgain(1);
  std::string why_not;
  while (true) {
    admin::v1::StopAdvice advice;
    const absl::Status asked =
        call.node().Ask(&Nodes::AskToStop, admin::v1::AskToStopRequest(), &advice);
    // --timeout has expired.
    if (absl::IsDeadlineExceeded(asked) && !why_not.empty()) {
      return absl::DeadlineExceededError(why_not);
    }
    WARREN_RETURN_IF_ERROR(asked);
    if (advice.may_stop()) return advice;
    why_not = advice.why_not();
    std::this_thread::sleep_for(kAskAgain);
  }
}

absl::Status PrepareToStop(Call& call) {
  while (true) {
    WARREN_ASSIGN_OR_RETURN(const admin::v1::StopAdvice advice, AwaitAdvice(call));
    if (advice.is_shutdown()) break;
    admin::v1::Done done;
    const absl::Status drained = call.node().Ask(&Nodes::Drain, admin::v1::DrainRequest(), &done);
    if (drained.ok()) break;
    // Another node may have failed or been drained since the advice. An error would end the hook,
    // and Kubernetes would stop the node.
    bool is_needed = false;
    const absl::Status listed =
        call.node().Read(&Nodes::ListCriticalQueues, admin::v1::ListCriticalQueuesRequest(),
                         [&is_needed](const admin::v1::CriticalQueue&) { is_needed = true; });
    if (!listed.ok() || !is_needed) return drained;
    const absl::Status revived = call.node().Ask(&Nodes::Revive, admin::v1::ReviveRequest(), &done);
    if (!revived.ok()) {
      call.output().Warn(absl::StrCat("the node waits in maintenance mode: ", revived.message()));
    }
  }
  call.PrintResult(admin::v1::Done());
  return absl::OkStatus();
}

Command PrepareToStopCommand() {
  return {
      .name = "prepare_to_stop",
      .help =
          "Wait until every queue keeps its majority without the node, then drain it. For the "
          "preStop hook of Kubernetes. The node logs node.waits_to_stop while it waits; "
          "stop_waiting ends the wait. If no other node keeps running, the wait ends by itself.",
      .done = "the node can be stopped",
      .timeout = absl::InfiniteDuration(),
      .is_harmful = true,
      .run = PrepareToStop};
}

Command AwaitQuorumCommand() {
  return {.name = "await_online_quorum_plus_one",
          .help =
              "Wait until every queue keeps its majority without the node. RabbitMQ's upgrade "
              "scripts call this before drain.",
          .done = "the other nodes do not need this node for a majority",
          .timeout = absl::InfiniteDuration(),
          .run = [](Call& call) -> absl::Status {
            WARREN_RETURN_IF_ERROR(AwaitAdvice(call).status());
            call.PrintResult(admin::v1::Done());
            return absl::OkStatus();
          }};
}

}  // namespace

CommandGroup NodeCommands() {
  return {
      "Node",
      {
          {.name = "status",
           .help =
               "Show the node's version, alarms, memory, disk space, listeners and object counts.",
           .options = {{"unit", "name",
                        "bytes, kb, mb, gb, tb, kib, mib, gib or tib; default: gb"}},
           .run = ShowStatus},
          {.name = "report",
           .help = "Print a full report for a support request: status, configuration and all "
                   "definitions, without secrets and messages.",
           .run = Report},
          Lists({.name = "environment",
                 .help = "List the effective configuration and the source of each value. Secrets "
                         "are redacted.",
                 .columns = {"key", "value", "origin"}},
                &Nodes::ListSettings),
          Lists({.name = "listeners",
                 .help = "List the node's listeners.",
                 .columns = {"node", "interface", "port", "protocol", "purpose"}},
                &Nodes::ListListeners),
          Lists({.name = "certificates",
                 .help = "List the certificates of the node's listeners.",
                 .columns = {"node", "interface", "port", "protocol", "certificate",
                             "certificate_expires", "ca_certificate", "ca_certificate_expires"}},
                &Nodes::ListListeners, nullptr,
                [](const Call&, const admin::v1::Listener& listener) {
                  return !listener.certificate().empty();
                }),
          Lists({.name = "alarms",
                 .help = "List active alarms: memory and disk, which block publishers, and "
                         "disk_stalled.",
                 .if_none = "no alarms"},
                &Nodes::ListAlarms),
          Changes(
              {.name = "drain",
               .help = "Put the node into maintenance mode: disconnect its clients and transfer "
                       "queue leadership to other nodes, so that it can be stopped safely.",
               .options = {{"wait-seconds", "number", "time limit; default: 30"}},
               .done = "the node is in maintenance mode and can be stopped; it accepts clients "
                       "again after revive or a restart",
               .is_harmful = true},
              &Nodes::Drain),
          Changes({.name = "revive",
                   .help = "End maintenance mode: accept clients again after drain.",
                   .done = "the node is not in maintenance mode"},
                  &Nodes::Revive),
          PrepareToStopCommand(),
          AwaitQuorumCommand(),
          Changes(
              {.name = "stop_waiting",
               .help = "End the wait of prepare_to_stop or await_online_quorum_plus_one on this "
                       "node. Queues that need the node are unavailable after it has stopped.",
               .done = "the node no longer waits",
               .is_harmful = true},
              &Nodes::StopWaiting),
          Lists({.name = "list_critical_queues",
                 .help = "List queues that would lose their majority if this node, or another one, "
                         "stopped, and its queues that have no leader.",
                 .options = {{"member", "name", "the node to check; default: this one"}},
                 .columns = {"name", "vhost", "type", "why"},
                 .if_none = "none: the other nodes keep their majority"},
                &Nodes::ListCriticalQueues),
      }};
}

}  // namespace warren::cli
