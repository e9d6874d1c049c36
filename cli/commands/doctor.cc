#include "cli/commands/doctor.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

#include "base/status_macros.h"
#include "cli/call.h"
#include "cli/columns.h"
#include "cluster/parameters/intended_finding.h"
#include "proto/admin.grpc.pb.h"

namespace warren::cli {
namespace {

using admin::v1::Finding;

std::string PrintableField(const google::protobuf::Message& message, const std::string& name) {
  return ToText(message, {name, message.GetDescriptor()->FindFieldByName(name)});
}

template <typename Object>
std::string ObjectText(const Object& object) {
  const bool has_vhost = !object.vhost().empty() && object.vhost() != "/";
  return absl::StrCat("'", PrintableField(object, "name"), "'",
                      has_vhost ? " in vhost '" + PrintableField(object, "vhost") + "'" : "");
}

std::string FindingText(const Finding& finding) {
  std::string text =
      absl::StrCat(absl::AsciiStrToUpper(finding.severity()), ": ", finding.summary(), ": ",
                   finding.object_type(), " ", ObjectText(finding),
                   finding.count() > 1 ? absl::StrCat(" and ", finding.count() - 1, " more") : "",
                   "\n  Seen: ", PrintableField(finding, "evidence"), "\n");
  std::vector<std::string> others;
  for (const Finding::Other& other : finding.others()) others.push_back(ObjectText(other));
  if (finding.count() > others.size() + 1) others.emplace_back("... (--all lists them)");
  if (!others.empty()) absl::StrAppend(&text, "  Also: ", absl::StrJoin(others, ", "), "\n");
  absl::StrAppend(&text, "  Next: ", PrintableField(finding, "next_step"), "\n  Help: docs/",
                  finding.help(), "\n");
  return text;
}

absl::Status RunDoctor(Call& call) {
  admin::v1::ListFindingsRequest request;
  request.set_all(call.Has("all"));
  std::vector<Finding> findings;
  WARREN_RETURN_IF_ERROR(call.node().Read(&admin::v1::NodeAdmin::Stub::ListFindings, request,
                                          [&](const Finding& row) { findings.push_back(row); }));
  call.set_exit_code(ExitCodeOf(findings));
  if (call.output().WritesText() && call.line().columns.empty()) {
    call.output().Write(FindingsText(findings));
    return absl::OkStatus();
  }
  call.output().BeginRows(ColumnsOf(call.command(), call.line().columns));
  for (const Finding& finding : findings) call.output().AddRow(finding);
  call.output().EndRows("");
  return absl::OkStatus();
}

std::string NameOfMark(const Call& call) { return call.Get("kind") + " " + call.Get("object"); }

absl::Status RunMarkIntended(Call& call) {
  admin::v1::Parameter request;
  request.set_vhost(call.vhost());
  request.set_component(cluster::kIntendedFindingComponent);
  request.set_name(NameOfMark(call));
  request.mutable_value()->set_text(boost::json::serialize(boost::json::object{
      {"kind", call.Get("kind")}, {"object", call.Get("object")}, {"reason", call.Get("reason")}}));
  admin::v1::Done done;
  WARREN_RETURN_IF_ERROR(
      call.node().Ask(&admin::v1::ParameterAdmin::Stub::SetParameter, request, &done));
  call.PrintResult(done);
  return absl::OkStatus();
}

absl::Status RunUnmarkIntended(Call& call) {
  admin::v1::ClearParameterRequest request;
  request.set_vhost(call.vhost());
  request.set_component(cluster::kIntendedFindingComponent);
  request.set_name(NameOfMark(call));
  admin::v1::Done done;
  WARREN_RETURN_IF_ERROR(
      call.node().Ask(&admin::v1::ParameterAdmin::Stub::ClearParameter, request, &done));
  call.PrintResult(done);
  return absl::OkStatus();
}

}  // namespace

Command MarkIntendedCommand() {
  return {.name = "mark_intended",
          .help =
              "Mark a warning of `doctor` as intended, for one object of a virtual host. It then "
              "has the severity info. The mark is a parameter, and so a part of the definitions.",
          .arguments = {{"kind", "the kind of the finding, such as discarded_messages"},
                        {"object", "the name of its queue, exchange, policy or client"},
                        {"reason", "why it is intended"}},
          .done = "{kind} of '{object}' is marked as intended",
          .run = RunMarkIntended};
}

Command UnmarkIntendedCommand() {
  return {.name = "unmark_intended",
          .help = "Remove a mark of `mark_intended`. `list_parameters` shows the marks.",
          .arguments = {{"kind", "the kind of the finding"}, {"object", "the name of its object"}},
          .done = "{kind} of '{object}' is no longer marked",
          .run = RunUnmarkIntended};
}

std::string FindingsText(std::span<const Finding> findings) {
  std::string text;
  for (const Finding& finding : findings)
    absl::StrAppend(&text, text.empty() ? "" : "\n", FindingText(finding));
  return text.empty() ? "No finding.\n" : text;
}

int ExitCodeOf(std::span<const Finding> findings) {
  if (std::ranges::count(findings, "critical", &Finding::severity) > 0) return 2;
  return std::ranges::count(findings, "warning", &Finding::severity) > 0 ? 1 : 0;
}

Command DoctorCommand() {
  return {
      .name = "doctor",
      .help =
          "Show the problems of the whole cluster, worst first, each with its evidence and a next "
          "step. "
          "The exit code is 1 if there is a warning, and 2 if a problem is critical.",
      .options = {{"all", "",
                   "show each object, instead of the worst one of those with the same problem"}},
      .row = Finding::descriptor(),
      .run = RunDoctor};
}

}  // namespace warren::cli
