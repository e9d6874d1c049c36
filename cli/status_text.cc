#include "cli/status_text.h"

#include <cctype>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"

#include "base/rabbitmq_version.h"
#include "cli/columns.h"

namespace warren::cli {
namespace {

using admin::v1::ClusterStatus;
using admin::v1::NodeStatus;

// Converts "virtual_hosts" to "Virtual host count", and "messages_ready" to "Messages ready".
std::string TotalName(const std::string& field) {
  std::string name = absl::StrReplaceAll(field, {{"_", " "}});
  name[0] = static_cast<char>(std::toupper(static_cast<unsigned char>(name[0])));
  if (!absl::EndsWith(name, "s")) return name;
  name.pop_back();
  return absl::StrCat(name, " count");
}

std::string TotalsText(const NodeStatus::Totals& totals) {
  std::string text;
  for (int i = 0; i < totals.GetDescriptor()->field_count(); ++i) {
    const auto* const field = totals.GetDescriptor()->field(i);
    absl::StrAppend(&text, TotalName(field->name()), ": ", ToText(totals, {field->name(), field}),
                    "\n");
  }
  return text + "Consumers and messages are those of the queues that this node leads.\n";
}

std::string RuntimeText(const NodeStatus::Runtime& runtime) {
  return absl::StrCat(
      "OS PID: ", runtime.os_pid(), "\nOS: Linux\nUptime (seconds): ", runtime.uptime_seconds(),
      "\nIs under maintenance?: ", runtime.in_maintenance() ? "true" : "false",
      "\nWarren version: ", runtime.version(),
      "\nCompatible with RabbitMQ version: ", base::kRabbitMqVersion,
      "\nNode name: ", runtime.node(), "\nEvent loops: ", runtime.shards(), "\nAccepts clients: ",
      runtime.ready() ? "yes" : absl::StrCat("no, ", runtime.why_not_ready()), "\n");
}

template <typename Files>
std::string FilesText(const Files& files) {
  std::string text;
  for (const std::string& file : files) absl::StrAppend(&text, " * ", file, "\n");
  return text.empty() ? "(none)\n" : text;
}

template <typename Alarms>
std::string AlarmsText(const Alarms& alarms) {
  std::string text;
  for (const admin::v1::Alarm& alarm : alarms) {
    absl::StrAppend(&text, alarm.resource(), " alarm on node ", alarm.node(), "\n");
  }
  return text.empty() ? "(none)\n" : text;
}

std::string MemoryText(const NodeStatus::Memory& memory, const MemoryUnit& unit) {
  const std::string limit = memory.limit_bytes() == 0
                                ? "none"
                                : absl::StrCat("computed to: ", unit.ToText(memory.limit_bytes()));
  return absl::StrCat("Total memory used: ", unit.ToText(memory.used_bytes()),
                      "\nMemory high watermark setting: ", limit, "\n");
}

std::string LoadText(const NodeStatus::Load& load) {
  std::string text;
  const auto add = [&text](const char* name, bool is_known, double value, const char* unit) {
    if (is_known) absl::StrAppendFormat(&text, "%s: %.2f %s\n", name, value, unit);
  };
  add("CPU use", load.has_cpu_use(), load.cpu_use(), "cores");
  add("CPU limit", load.has_cpu_limit(), load.cpu_limit(), "cores");
  add("Throttled by that limit", load.has_cpu_throttled(), 100 * load.cpu_throttled(),
      "% of periods");
  add("Waiting for a core", load.has_cpu_waiting(), 100 * load.cpu_waiting(), "% of the time");
  add("Longest delay of an event loop", load.has_loop_delay_ms(), load.loop_delay_ms(), "ms");
  add("Mean time of a sync", load.has_io_sync_avg_time(), load.io_sync_avg_time(), "ms");
  add("Time to confirm, p99", load.has_confirm_latency_ms(), load.confirm_latency_ms(), "ms");
  if (load.has_elections())
    absl::StrAppend(&text, "Elections won since the start: ", load.elections(), "\n");
  return text.empty() ? "(not measured)\n" : text;
}

std::string ListenersText(const NodeStatus& status) {
  std::string text;
  for (const admin::v1::Listener& listener : status.listeners()) {
    absl::StrAppend(&text, "Interface: ", listener.interface(), ", port: ", listener.port(),
                    ", protocol: ", listener.protocol(), ", purpose: ", listener.purpose(), "\n");
  }
  return text;
}

std::string MemberText(const ClusterStatus::Member& member) {
  std::string text = absl::StrCat("Node: ", member.node());
  const auto add = [&text](const char* name, const std::string& value) {
    if (!value.empty()) absl::StrAppend(&text, ", ", name, ": ", value);
  };
  add("address", member.address());
  add("zone", member.zone());
  if (member.running()) {
    add("status", member.in_maintenance() ? "in maintenance" : "running");
    add("disk", member.disk_stalled() ? "stalled" : "");
    add("has a majority", member.has_majority() ? "yes" : "no");
    add("reaches", absl::StrJoin(member.reaches(), " "));
  } else {
    add("status", "down");
  }
  return text + "\n";
}

void AddSection(const char* title, const std::string& section, std::string* text) {
  absl::StrAppend(text, "\n", title, "\n\n", section);
}

}  // namespace

std::string StatusText(const NodeStatus& status, const MemoryUnit& unit) {
  std::string text = absl::StrCat("Status of node ", status.runtime().node(), " ...\n");
  AddSection("Runtime", RuntimeText(status.runtime()), &text);
  AddSection("Data directory",
             absl::StrCat("Node data directory: ", status.runtime().data_directory(), "\n"), &text);
  AddSection("Config files", FilesText(status.runtime().config_files()), &text);
  AddSection("Log file(s)", FilesText(status.runtime().log_files()), &text);
  AddSection("Alarms", AlarmsText(status.alarms()), &text);
  AddSection("Memory", MemoryText(status.memory(), unit), &text);
  AddSection("File Descriptors",
             absl::StrCat("Total: ", status.file_descriptors().used(),
                          ", limit: ", status.file_descriptors().limit(), "\n"),
             &text);
  AddSection(
      "Free Disk Space",
      absl::StrCat("Low free disk space watermark: ", unit.ToText(status.disk().limit_bytes()),
                   "\nFree disk space: ", unit.ToText(status.disk().free_bytes()), "\n"),
      &text);
  AddSection("Load of the last 30 seconds", LoadText(status.load()), &text);
  AddSection("Totals", TotalsText(status.totals()), &text);
  AddSection("Listeners", ListenersText(status), &text);
  return text;
}

std::string ClusterStatusText(const std::string& node, const ClusterStatus& status) {
  std::string running;
  std::string members;
  for (const ClusterStatus::Member& member : status.members()) {
    if (member.running()) absl::StrAppend(&running, member.node(), "\n");
    members.append(MemberText(member));
  }
  std::string text = absl::StrCat("Cluster status of node ", node, " ...\n");
  AddSection("Basics",
             absl::StrCat("Cluster name: ", status.cluster_name(),
                          "\nProtocol between nodes: ", status.protocol(), "\n"),
             &text);
  AddSection("Running Nodes", running, &text);
  AddSection("Members", members, &text);
  AddSection("Alarms", AlarmsText(status.alarms()), &text);
  return text;
}

}  // namespace warren::cli
