// Commands that show facts about a node, for scripts and troubleshooting.
#include <algorithm>
#include <chrono>
#include <fstream>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"

#include "base/rabbitmq_version.h"
#include "cli/building.h"
#include "cli/status_text.h"
#include "cli/table.h"
#include "proto/admin.grpc.pb.h"

namespace warren::cli {
namespace {

using Nodes = admin::v1::NodeAdmin::Stub;

absl::Status IsRunning(Call& call) {
  admin::v1::Pong pong;
  WARREN_RETURN_IF_ERROR(call.node().Ask(&Nodes::Ping, admin::v1::PingRequest(), &pong));
  call.output().Write(pong.ready()
                          ? absl::StrCat("node ", pong.node(), " is fully booted and running\n")
                          : absl::StrCat("node ", pong.node(),
                                         " accepts no clients: ", pong.why_not_ready(), "\n"));
  return absl::OkStatus();
}

absl::StatusOr<admin::v1::NodeStatus::Runtime> ReadRuntime(Call& call) {
  admin::v1::NodeStatus status;
  WARREN_RETURN_IF_ERROR(
      call.node().Ask(&Nodes::GetStatus, admin::v1::GetStatusRequest(), &status));
  return status.runtime();
}

absl::Status ShowServerVersion(Call& call) {
  WARREN_RETURN_IF_ERROR(call.node().Connect());
  call.output().Write(absl::StrCat(base::kRabbitMqVersion, "\n"));
  return absl::OkStatus();
}

absl::Status ShowLogLocation(Call& call) {
  WARREN_ASSIGN_OR_RETURN(const admin::v1::NodeStatus::Runtime runtime, ReadRuntime(call));
  const int shown = call.Has("all") ? runtime.log_files_size() : 1;
  for (int i = 0; i < std::min(shown, runtime.log_files_size()); ++i) {
    call.output().Write(absl::StrCat(runtime.log_files(i), "\n"));
  }
  return absl::OkStatus();
}

// Prints the last lines of the log file, which must be on this machine.
absl::Status TailLog(Call& call) {
  constexpr std::streamoff kReadMax = 4 << 20;
  int64_t lines = 0;
  if (!absl::SimpleAtoi(call.Get("number", "50"), &lines) || lines < 0) {
    return absl::InvalidArgumentError("--number: not a number of lines");
  }
  WARREN_ASSIGN_OR_RETURN(const admin::v1::NodeStatus::Runtime runtime, ReadRuntime(call));
  const std::string path = runtime.log_files_size() == 0 ? "" : runtime.log_files(0);
  if (path.empty() || path.front() != '/') {
    return absl::FailedPreconditionError("the node writes no log file; see log_location --all");
  }
  std::ifstream file(path, std::ios::ate | std::ios::binary);
  if (!file) return absl::FailedPreconditionError(absl::StrCat("cannot read ", path));
  const std::streamoff size = file.tellg();
  file.seekg(std::max<std::streamoff>(0, size - kReadMax));
  const std::string text((std::istreambuf_iterator<char>(file)), std::istreambuf_iterator<char>());
  size_t begin = text.size();
  while (lines > 0 && begin > 0) {
    --begin;
    // The newline before the first wanted line ends the search.
    if (begin + 1 < text.size() && text[begin] == '\n' && --lines == 0) ++begin;
  }
  call.output().Write(text.substr(begin));
  return absl::OkStatus();
}

absl::StatusOr<int64_t> CountRunningNodes(Call& call) {
  admin::v1::ClusterStatus status;
  WARREN_RETURN_IF_ERROR(
      call.node().Ask(&Nodes::GetClusterStatus, admin::v1::GetClusterStatusRequest(), &status));
  return std::count_if(status.members().begin(), status.members().end(),
                       [](const auto& member) { return member.running(); });
}

absl::StatusOr<int64_t> ReadTargetSize(Call& call) {
  int64_t target = 1;
  WARREN_RETURN_IF_ERROR(call.node().Read(
      &Nodes::ListSettings, admin::v1::ListSettingsRequest(), [&](const admin::v1::Setting& each) {
        const bool is_target = each.key() == "cluster_formation.target_cluster_size_hint";
        if (is_target && !absl::SimpleAtoi(each.value(), &target)) target = 1;
      }));
  return target;
}

absl::Status CheckClusterSize(Call& call) {
  WARREN_ASSIGN_OR_RETURN(const int64_t target, ReadTargetSize(call));
  WARREN_ASSIGN_OR_RETURN(const int64_t running, CountRunningNodes(call));
  const std::string text = absl::StrCat(running, " of ", target, " nodes are running");
  if (running < target) return absl::UnavailableError(text);
  call.output().Remark(text);
  return absl::OkStatus();
}

// The startup probe of RabbitMQ's cluster operator searches the output for the line "true".
// Removes an Erlang string with its conversion from the beginning of `text`: list_to_binary("a").
std::optional<std::string> ConsumeBinary(absl::string_view* text) {
  *text = absl::StripLeadingAsciiWhitespace(*text);
  const bool is_call = absl::ConsumePrefix(text, "list_to_binary(\"");
  if (!is_call && !absl::ConsumePrefix(text, "<<\"")) return std::nullopt;
  std::string value;
  for (; !text->empty() && text->front() != '"'; text->remove_prefix(1)) {
    if (text->front() == '\\' && text->size() > 1) text->remove_prefix(1);
    value += text->front();
  }
  if (!absl::ConsumePrefix(text, is_call ? "\")" : "\">>")) return std::nullopt;
  return value;
}

// Puppet looks for the word "refused" in the answer. `arguments`: the text after the parenthesis.
absl::Status EvaluateLogin(Call& call, absl::string_view arguments) {
  const std::optional<std::string> user = ConsumeBinary(&arguments);
  const bool has_comma = absl::ConsumePrefix(&arguments, ",");
  const std::optional<std::string> password = ConsumeBinary(&arguments);
  if (!user || !has_comma || !password || absl::StripAsciiWhitespace(arguments) != ").") {
    return absl::InvalidArgumentError(
        R"(expected check_user_pass_login(list_to_binary("USER"), list_to_binary("PASSWORD")).)");
  }
  admin::v1::AuthenticateUserRequest request;
  request.set_user(*user);
  request.set_password(*password);
  admin::v1::Done done;
  const absl::Status checked =
      call.node().Ask(&admin::v1::UserAdmin::Stub::AuthenticateUser, request, &done);
  if (!checked.ok() && !absl::IsUnauthenticated(checked)) return checked;
  const std::string name = absl::StrCat("<<\"", absl::CEscape(*user), "\">>");
  call.output().Write(checked.ok()
                          ? absl::StrCat("{ok,{user,", name, "}}\n")
                          : absl::StrCat("{refused,", name,
                                         ",\"user '~ts' - invalid credentials\",[", name, "]}\n"));
  return absl::OkStatus();
}

absl::Status Evaluate(Call& call) {
  constexpr char kCheckLogin[] = "rabbit_access_control:check_user_pass_login(";
  constexpr char kReachedTarget[] = "rabbit_nodes:reached_target_cluster_size().";
  std::string expression = call.Get("expression");
  absl::string_view rest = absl::StripLeadingAsciiWhitespace(expression);
  if (absl::ConsumePrefix(&rest, kCheckLogin)) return EvaluateLogin(call, rest);
  std::erase_if(expression, [](char c) { return absl::ascii_isspace(static_cast<uint8_t>(c)); });
  if (expression != kReachedTarget) {
    return absl::InvalidArgumentError(absl::StrCat(
        "Warren does not run on Erlang, and answers only '", kReachedTarget, "' and '", kCheckLogin,
        "...).'; for the state of a node use status, memory_breakdown or report"));
  }
  WARREN_ASSIGN_OR_RETURN(const int64_t target, ReadTargetSize(call));
  WARREN_ASSIGN_OR_RETURN(const int64_t running, CountRunningNodes(call));
  call.output().Write(running >= target ? "true\n" : "false\n");
  return absl::OkStatus();
}

absl::Status AwaitOnlineNodes(Call& call) {
  constexpr std::chrono::milliseconds kAskAgain(500);
  int64_t wanted = 0;
  if (!absl::SimpleAtoi(call.Get("count"), &wanted)) {
    return absl::InvalidArgumentError(
        absl::StrCat("'", call.Get("count"), "' is not a number of nodes"));
  }
  while (true) {
    WARREN_ASSIGN_OR_RETURN(const int64_t running, CountRunningNodes(call));
    if (running >= wanted) break;
    std::this_thread::sleep_for(kAskAgain);
  }
  call.PrintResult(admin::v1::Done());
  return absl::OkStatus();
}

// Returns a command that is always successful, because Warren has no such feature.
Command NothingToDo(std::string_view name, std::string_view help, std::string_view result,
                    std::vector<Argument> arguments = {}, std::vector<Option> options = {}) {
  return {.name = name,
          .help = help,
          .arguments = std::move(arguments),
          .options = std::move(options),
          .run = [result](Call& call) -> absl::Status {
            WARREN_RETURN_IF_ERROR(call.node().Connect());
            call.output().Remark(result);
            return absl::OkStatus();
          }};
}

constexpr std::string_view kQueuesFreeMemory = "quorum queues free their memory continuously";

// RabbitMQ's scripts call this before they start the node.
Command ForceBoot() {
  return {
      .name = "force_boot",
      .help =
          "Return immediately: a node starts as soon as a majority of the cluster is running. If "
          "most nodes are lost permanently, use recover_majority.",
      .needs_node = false,
      .run = [](Call& call) -> absl::Status {
        call.output().Remark("the node starts as soon as a majority of the cluster is running");
        return absl::OkStatus();
      }};
}

// Features that Warren permits by default, and newer versions of RabbitMQ refuse.
constexpr char kGlobalQos[] = "global_qos";
constexpr char kTransientQueues[] = "transient_nonexcl_queues";

// Returns the names of the deprecated features that clients use now.
absl::StatusOr<std::set<std::string>> FindUsedFeatures(Call& call) {
  std::set<std::string> used;
  const auto add_channel = [&used](const admin::v1::Channel& channel) {
    if (channel.global_prefetch_count() > 0) used.insert(kGlobalQos);
  };
  const auto add_queue = [&used](const admin::v1::Queue& queue) {
    if (!queue.durable() && !queue.exclusive()) used.insert(kTransientQueues);
  };
  WARREN_RETURN_IF_ERROR(call.node().Read(&admin::v1::ConnectionAdmin::Stub::ListChannels,
                                          admin::v1::ListChannelsRequest(), add_channel));
  WARREN_ASSIGN_OR_RETURN(const std::vector<std::string> vhosts, call.ReadVhosts());
  for (const std::string& vhost : vhosts) {
    admin::v1::ListQueuesRequest request;
    request.set_vhost(vhost);
    WARREN_RETURN_IF_ERROR(
        call.node().Read(&admin::v1::QueueAdmin::Stub::ListQueues, request, add_queue));
  }
  return used;
}

absl::Status ListDeprecatedFeatures(Call& call) {
  std::set<std::string> shown = {kGlobalQos, kTransientQueues};
  if (call.Has("used")) {
    WARREN_ASSIGN_OR_RETURN(shown, FindUsedFeatures(call));
  }
  std::set<std::string> denied;  // Keys of the configuration.
  const auto add_denied = [&denied](const admin::v1::Setting& setting) {
    if (setting.value() == "false") denied.insert(setting.key());
  };
  WARREN_RETURN_IF_ERROR(
      call.node().Read(&Nodes::ListSettings, admin::v1::ListSettingsRequest(), add_denied));
  call.output().BeginRows(ColumnsOf(call.command(), call.line().columns));
  for (const std::string& name : shown) {
    const bool is_denied = denied.contains(absl::StrCat("deprecated_features.permit.", name));
    admin::v1::FeatureFlag row;
    row.set_name(name);
    row.set_state(is_denied ? "denied" : "permitted");
    row.set_desc(name == kGlobalQos ? "A prefetch count for all consumers of a channel together"
                                    : "Queues that are neither durable nor exclusive");
    call.output().AddRow(row);
  }
  call.output().EndRows(call.command().if_none);
  return absl::OkStatus();
}

absl::Status CheckDeprecatedFeatures(Call& call) {
  WARREN_ASSIGN_OR_RETURN(const std::set<std::string> used, FindUsedFeatures(call));
  if (!used.empty()) {
    return absl::UnavailableError(
        absl::StrCat("clients use deprecated features: ", absl::StrJoin(used, ", ")));
  }
  WARREN_RETURN_IF_ERROR(
      call.node().CheckLastReply(Node::Missing::kSilent, "the clients of some nodes are unknown"));
  call.output().Remark("no deprecated features are used");
  return absl::OkStatus();
}

// RabbitMQ's scripts use them.
std::vector<Command> CommandsWithoutEffect() {
  return {
      NothingToDo("activate_free_disk_space_monitoring",
                  "Return immediately: free disk space is always monitored.",
                  "free disk space is monitored"),
      NothingToDo("force_gc", "Return immediately: Warren has no garbage collector.",
                  "there is no garbage collector"),
      NothingToDo("force_checkpoint",
                  "Return immediately: quorum queues free their memory without a command.",
                  kQueuesFreeMemory, {},
                  {{"vhost-pattern", "regex", "accepted and ignored"},
                   {"queue-pattern", "regex", "accepted and ignored"}}),
      ForceBoot(),
      NothingToDo("reconcile_vhosts",
                  "Return immediately: each node always serves all virtual hosts.",
                  "all virtual hosts are available"),
      NothingToDo("restart_vhost", "Return immediately: each node always serves all virtual hosts.",
                  "all virtual hosts are available"),
      NothingToDo("reclaim_quorum_memory",
                  "Return immediately: quorum queues free their memory without a command.",
                  kQueuesFreeMemory, {{"queue", "accepted and ignored"}}),
  };
}

}  // namespace

CommandGroup DiagnosticCommands() {
  CommandGroup group = {
      "Diagnostics",
      {
          {.name = "is_running",
           .help = "Show whether clients can connect to the node. To fail if they cannot, use "
                   "check_running.",
           .aliases = {"is_booting"},
           .run = IsRunning},
          {.name = "server_version",
           .help = "Show the RabbitMQ version whose behaviour the node follows. For the node's own "
                   "version see status.",
           .run = ShowServerVersion},
          {.name = "tls_versions",
           .help = "List the TLS versions that Warren supports.",
           .run = [](Call& call) -> absl::Status {
             call.output().Write("tlsv1.3\ntlsv1.2\n");
             return absl::OkStatus();
           }},
          {.name = "log_location",
           .help = "Show the path of the node's log file.",
           .options = {{"all", "", "all log outputs", 'a'}},
           .run = ShowLogLocation},
          {.name = "log_tail",
           .help = "Show the end of the log file of a node on this machine.",
           .options = {{"number", "lines", "number of lines; default: 50", 'N'}},
           .run = TailLog},
          {.name = "has_reached_target_cluster_size",
           .help = "Check that as many nodes are running as "
                   "cluster_formation.target_cluster_size_hint says.",
           .run = CheckClusterSize},
          {.name = "eval",
           .help = "Answer two Erlang expressions: the probe of RabbitMQ's cluster operator, like "
                   "has_reached_target_cluster_size, and Puppet's check_user_pass_login. "
                   "Any other expression fails.",
           .arguments = {{"expression", "rabbit_nodes:reached_target_cluster_size()."}},
           .run = Evaluate},
          {.name = "await_online_nodes",
           .help = "Wait until this number of nodes of the cluster is running.",
           .arguments = {{"count", "number of nodes"}},
           .done = "{count} nodes are running",
           .timeout = absl::Minutes(5),
           .run = AwaitOnlineNodes},
          {.name = "list_deprecated_features",
           .help = "List features that newer versions of RabbitMQ refuse by default.",
           .options = {{"used", "", "only features that clients use now"}},
           .row = admin::v1::FeatureFlag::descriptor(),
           .columns = {"name", "state"},
           .blank_columns = {"deprecation_phase", "doc_url", "provided_by"},
           .if_none = "no deprecated features are used",
           .run = ListDeprecatedFeatures},
          {.name = "check_if_any_deprecated_features_are_used",
           .help = "Check that clients use no features that newer versions of RabbitMQ refuse.",
           .run = CheckDeprecatedFeatures},
      }};
  for (Command& command : CommandsWithoutEffect()) group.commands.push_back(std::move(command));
  return group;
}

}  // namespace warren::cli
