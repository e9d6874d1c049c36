#include "cli/migration/findings.h"

#include "absl/strings/str_cat.h"

#include "cli/call.h"
#include "cli/migration/json_fields.h"
#include "cli/migration/old_cluster.h"

namespace warren::cli {

void Findings::Add(const char* result, const std::string& subject, const std::string& detail) {
  admin::v1::MigrationFinding& row = rows.emplace_back();
  row.set_result(result);
  row.set_subject(subject);
  row.set_detail(detail);
}

absl::Status Findings::Print(Output& output) const {
  output.BeginRows(
      ColumnsOf({.name = "", .help = "", .row = admin::v1::MigrationFinding::descriptor()}, {}));
  int failures = 0;
  for (const char* const result : {kWorks, kDiffers, kFails}) {
    for (const admin::v1::MigrationFinding& row : rows) {
      if (row.result() != result) continue;
      output.AddRow(row);
      if (row.result() == kFails) ++failures;
    }
  }
  output.EndRows("");
  if (failures == 0) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(failures, " checks have failed"));
}

absl::Status Findings::RequireNoFailure(const char* heading) const {
  std::string refused;
  for (const admin::v1::MigrationFinding& row : rows) {
    if (row.result() == kFails) absl::StrAppend(&refused, "\n  ", row.subject(), " ", row.detail());
  }
  if (refused.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(heading, ":", refused));
}

void CheckConnectionLimits(const boost::json::value& definitions, Findings* findings) {
  for (const boost::json::value& each : ListOf(definitions, "parameters")) {
    const auto limit = CountOf(FieldOf(each, "value"), "max-connections");
    if (!limit || TextOf(each, "component") != "vhost-limits") continue;
    findings->Add(kDiffers, absl::StrCat("vhost '", TextOf(each, "vhost"), "'"),
                  absl::StrCat("allows ", *limit,
                               " connections, and each queue needs one or two for its link in both "
                               "clusters: raise max-connections first, or clients may be refused"));
  }
}

void CheckOrderedQueues(const boost::json::value& definitions, Findings* findings) {
  for (const boost::json::value& queue : ListOf(definitions, "queues")) {
    if (IsTrue(FieldOf(queue, "arguments"), "x-single-active-consumer")) {
      findings->Add(kDiffers, DescribeObject("queue", queue),
                    "can have an active consumer in each cluster if its link reconnects, if "
                    "consumers have priorities, or if a "
                    "publisher moves first: move all its consumers together");
    }
    if (CountOf(FieldOf(queue, "arguments"), "x-max-priority") > 0) {
      findings->Add(kDiffers, DescribeObject("queue", queue),
                    "has priorities, but a message cannot overtake those that have already moved: "
                    "move its publishers soon after its consumers");
    }
  }
}

std::string DescribeObject(const std::string& kind, const boost::json::value& object) {
  return Describe(kind, TextOf(object, "vhost"), TextOf(object, "name"));
}

}  // namespace warren::cli
