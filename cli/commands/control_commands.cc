#include "absl/strings/str_format.h"

#include "cli/building.h"
#include "cli/memory_unit.h"
#include "cli/table.h"
#include "proto/admin.grpc.pb.h"

namespace warren::cli {
namespace {

using Control = admin::v1::ControlAdmin::Stub;
using ControlledNode = admin::v1::NodeAdmin::Stub;

// The process of a remote node may still run: its port is also closed during a start or a stop.
void PrintStopped(const Call& call) {
  if (call.node().where().host.empty()) return call.PrintResult(admin::v1::Done());
  call.output().Remark("the node does not answer; check on its machine that its process has ended");
}

absl::Status StopProcess(Call& call) {
  const absl::Status asked = call.node().Stop();
  if (call.Has("idempotent") && absl::IsUnavailable(asked) && call.node().IsStopped()) {
    // Shows a mistake in the path.
    if (const std::string& folder = call.node().where().folder; !folder.empty())
      call.output().Remark("no node is running with data directory " + folder);
    PrintStopped(call);
    return absl::OkStatus();
  }
  WARREN_RETURN_IF_ERROR(asked);
  if (call.Has("no-wait")) return absl::OkStatus();
  WARREN_RETURN_IF_ERROR(call.node().AwaitEnd());
  PrintStopped(call);
  return absl::OkStatus();
}

absl::Status StartApp(Call& call) {
  admin::v1::Done done;
  WARREN_RETURN_IF_ERROR(
      call.node().Ask(&ControlledNode::Revive, admin::v1::ReviveRequest(), &done));
  WARREN_RETURN_IF_ERROR(call.node().AwaitReady());
  call.PrintResult(done);
  return absl::OkStatus();
}

absl::Status AwaitStartup(Call& call) {
  WARREN_RETURN_IF_ERROR(call.node().AwaitReady());
  call.PrintResult(admin::v1::Done());
  return absl::OkStatus();
}

// Prints text like RabbitMQ, such as "total: 0.12 gb (100.0%)", or rows for programs.
Command MemoryBreakdown() {
  Command command = Lists(
      {.name = "memory_breakdown",
       .help = "Show the node's memory use by category.",
       .options = {{"unit", "name", "bytes, kb, mb, gb, tb, kib, mib, gib or tib; default: mb"}}},
      &Control::ListMemoryUse);
  command.run = [rows = std::move(command.run)](Call& call) -> absl::Status {
    if (!call.output().WritesText()) return rows(call);
    WARREN_ASSIGN_OR_RETURN(const MemoryUnit unit, FindMemoryUnit(call.Get("unit", "mb")));
    return call.node().Read(
        &Control::ListMemoryUse, admin::v1::ListMemoryUseRequest(),
        [&](const admin::v1::MemoryUse& use) {
          call.output().Write(absl::StrFormat("%s: %s (%.1f%%)\n", use.name(),
                                              unit.ToText(use.bytes()), use.percentage()));
        });
  };
  return command;
}

std::vector<Command> ProcessCommands() {
  return {
      Changes({.name = "stop_app",
               .help = "Disconnect all clients and refuse new ones until start_app. The process "
                       "keeps running and keeps its data; other nodes take over queue leadership.",
               .done = "the node does not accept clients until start_app",
               .is_harmful = true},
              &ControlledNode::Drain,
              [](const Call&, admin::v1::DrainRequest* request) { request->set_at_once(true); }),
      {.name = "start_app",
       .help = "Accept clients again after stop_app, and wait until they can connect.",
       .done = "clients can connect",
       .run = StartApp},
      {.name = "stop",
       .help = "Stop the node and wait until its process has exited. On another machine, wait "
               "only until the node no longer answers. If systemd or Kubernetes manages the node, "
               "stop it there, because they can start it again.",
       .arguments = {{"pid-file", "accepted and ignored", Count::kOptional}},
       .options = {{"idempotent", "", "succeed if the node is not running"},
                   {"no-wait", "", "wait only until the node has received the request"},
                   {"wait", "", "accepted and ignored"}},
       .aliases = {"shutdown"},
       .done = "the node has stopped",
       .is_harmful = true,
       .run = StopProcess},
      {.name = "await_startup",
       .help = "Wait until clients can connect to the node, or could without maintenance mode, "
               "suspended listeners and the role of a standby. The node may be started later.",
       .arguments = {{"pid-file", "accepted and ignored", Count::kOptional}},
       .options = {{"pid", "number", "accepted and ignored", 'P'}},
       .aliases = {"wait"},
       .done = "the node has started",
       .timeout = absl::Minutes(5),
       .run = AwaitStartup},
      Changes({.name = "suspend_listeners",
               .help = "Stop accepting client connections. Existing connections stay open.",
               .done = "the node does not accept new clients until resume_listeners",
               .is_harmful = true},
              &Control::SuspendListeners),
      Changes({.name = "resume_listeners",
               .help = "Accept client connections again after suspend_listeners.",
               .done = "the listeners are not suspended"},
              &Control::ResumeListeners),
  };
}

std::vector<Command> SettingCommands() {
  return {
      Changes(
          {.name = "set_vm_memory_high_watermark",
           .help = "Set the memory threshold above which the node blocks publishers. Applies until "
                   "the node restarts.",
           .arguments = {{"limit", "a fraction of available memory, such as 0.4; or \"absolute\""},
                         {"amount", "after \"absolute\": a size, such as 2GB", Count::kOptional}},
           .done = "the limit applies until the node restarts"},
          &Control::SetMemoryLimit),
      Changes({.name = "set_disk_free_limit",
               .help = "Set the free disk space below which the node blocks publishers. Applies "
                       "until the node restarts.",
               .arguments = {{"limit", "a size, such as 2GB; or \"mem_relative\""},
                             {"amount", "after \"mem_relative\": a multiple of available memory",
                              Count::kOptional}},
               .done = "the limit applies until the node restarts"},
              &Control::SetDiskLimit),
      Changes({.name = "set_log_level",
               .help = "Set the minimum log level. Applies until the node restarts or reloads its "
                       "configuration.",
               .arguments = {{"level", "debug, info, warning, error or none"}},
               .done = "the minimum log level is {level}"},
              &Control::SetLogLevel),
      Changes({.name = "rotate_logs",
               .help = "Reopen the log file after an external program, such as logrotate, has "
                       "moved it. Rotation by size needs no command.",
               .done = "the log outputs were reopened"},
              &Control::RotateLogs),
      MemoryBreakdown(),
      Lists(
          {.name = "list_feature_flags",
           .help = "List the RabbitMQ feature flags that Warren supports. All of them are enabled.",
           .columns = {"name", "state"},
           .blank_columns = {"doc_url", "provided_by"}},
          &Control::ListFeatureFlags),
      Changes(
          {.name = "enable_feature_flag",
           .help = "Check that Warren supports a feature flag. Supported flags are always enabled.",
           .arguments = {{"flag", "name of the feature flag, or \"all\""}},
           .options = {{"experimental", "", "accepted and ignored"},
                       {"opt-in", "", "accepted and ignored"}},
           .done = "{flag}: enabled"},
          &Control::EnableFeatureFlag),
  };
}

}  // namespace

CommandGroup ControlCommands() {
  CommandGroup group{"Process and settings", ProcessCommands()};
  for (Command& command : SettingCommands()) group.commands.push_back(std::move(command));
  return group;
}

}  // namespace warren::cli
