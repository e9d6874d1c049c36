#include "cli/run.h"

#include <utility>
#include <variant>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

#include "base/status_macros.h"
#include "base/text/spelling.h"
#include "base/text/text.h"
#include "cli/call.h"
#include "cli/connection/exit_code.h"
#include "cli/help.h"
#include "cli/table.h"

namespace warren::cli {
namespace {

// The values of the general options.
struct General {
  OutputSettings output;
  absl::Duration timeout;
  NodeAddress where;
  TlsPaths tls;
};

absl::StatusOr<absl::Duration> TimeoutOf(const Line& line) {
  const std::string text = line.Get("timeout");
  if (text.empty()) return line.command->timeout;
  if (text == "infinity") return absl::InfiniteDuration();
  double seconds = 0;
  if (!absl::SimpleAtod(text, &seconds) || !(seconds >= 0) || seconds > 1e9) {
    return absl::InvalidArgumentError(
        absl::StrCat("--timeout: '", text, "' is not a number of seconds"));
  }
  return seconds == 0 ? absl::InfiniteDuration() : absl::Seconds(seconds);
}

absl::StatusOr<General> GeneralOf(const Line& line, NodeChoice choice) {
  General general;
  const std::string format = line.Get("formatter", "table");
  const auto found = FindFormat(format);
  if (!found) {
    constexpr std::string_view kFormats[] = {"table", "pretty_table", "json", "json_stream", "csv"};
    const std::string_view nearest = base::NearestWord(format, kFormats);
    return absl::InvalidArgumentError(absl::StrCat(
        "unknown formatter '", format, "'; use table, pretty_table, json, json_stream or csv",
        nearest.empty() ? "" : absl::StrCat(": did you mean ", base::Text(nearest), "?")));
  }
  general.output.format = *found;
  general.output.is_quiet = line.Has("quiet") || line.Has("silent");
  general.output.has_headers = !line.Has("silent") && !line.Has("no-table-headers");
  WARREN_ASSIGN_OR_RETURN(general.timeout, TimeoutOf(line));
  general.tls = {.authorities = line.Get("tls-ca-cert-file"),
                 .certificate = line.Get("tls-cert-file"),
                 .key = line.Get("tls-key-file")};
  // Tools such as Ansible always pass the default name, which must not override WARRENCTL_NODE.
  const std::string named = line.Get("node", choice.node);
  if (choice.node.empty() || !IsDefaultNodeName(named)) choice.node = named;
  choice.has_certificates = !general.tls.authorities.empty();
  choice.is_harmful = line.command->is_harmful;
  if (line.command->needs_node) {
    WARREN_ASSIGN_OR_RETURN(general.where, FindNode(choice));
  }
  return general;
}

int Refuse(const UsageError& error, const std::string& program, std::ostream* err) {
  *err << "error: " << error.text << "\n";
  if (error.command == nullptr) {
    *err << program << " help lists all commands\n";
  } else {
    *err << program << " help " << error.command->name << " describes its arguments and options\n";
  }
  return kUsage;
}

}  // namespace

int Run(std::span<const std::string> given, const Environment& environment, std::ostream* out,
        std::ostream* err) {
  const std::string& program = environment.program;
  const std::vector<CommandGroup>& table =
      program == "rabbitmq-plugins" ? AllPluginCommands() : AllCommands();
  const std::string version = "version";
  const bool is_version = given.size() == 1 && given.front() == "--version";
  auto parsed = ParseLine(is_version ? std::span<const std::string>(&version, 1) : given, table);
  if (const auto* const error = std::get_if<UsageError>(&parsed)) {
    return Refuse(*error, program, err);
  }
  const Line& line = std::get<Line>(parsed);
  if (line.Has("help")) {
    *out << (line.command == nullptr ? HelpOnAll(table) : HelpOn(*line.command));
    return 0;
  }
  if (line.command == nullptr) {
    *err << HelpOnAll(table);
    return kUsage;
  }
  absl::StatusOr<General> general = GeneralOf(line, environment.node);
  if (!general.ok()) {
    return Refuse({std::string(general.status().message()), line.command}, program, err);
  }
  const auto& run = line.Has("dry-run") ? line.command->preview : line.command->run;
  if (run == nullptr) {
    *err << "warning: this command has no preview; only its arguments were checked\n";
    return 0;
  }
  Node node(general->where, general->tls, general->timeout);
  const bool changes =
      line.command->is_harmful || !line.command->done.empty() || line.command->preview != nullptr;
  if (changes && !line.Has("dry-run")) node.ExpectChanges();
  Output output(general->output, out);
  Call call(line, table, &node, &output);
  const absl::Status status = run(call);
  if (status.ok()) output.Finish();
  output.Flush();
  if (status.ok() && node.is_superseded()) {
    output.Warn(
        "the cluster has continued without this node after recover_majority; commands on this node "
        "neither show nor change the recovered cluster");
  }
  for (const std::string& warning : node.warnings()) output.Warn(warning);
  if (!node.missing_nodes().empty()) {
    output.Warn(absl::StrCat("the result lacks the data of nodes that did not answer: ",
                             absl::StrJoin(node.missing_nodes(), ", ")));
  }
  for (const std::string& warning : output.warnings()) *err << "warning: " << warning << "\n";
  if (status.ok()) return call.exit_code();
  *err << "error: " << status.message() << "\n";
  const bool is_refused = status.code() == absl::StatusCode::kNotFound ||
                          status.code() == absl::StatusCode::kFailedPrecondition;
  return is_refused && line.command->refused != 0 ? line.command->refused : ExitCodeOf(status);
}

}  // namespace warren::cli
