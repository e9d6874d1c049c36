#include "management/cluster_reports.h"

#include <utility>

#include "cluster/parameters/json_text.h"

namespace warren::management {

ClusterReport Collect(const Context& context, const ReportRequest& request) {
  ClusterReport report;
  report.rows = context.reporter.Report(request);
  if (IsFailure(report.rows)) {
    report.rows.clear();
    report.missing.push_back(context.host.facts().name);
  }
  for (Host::Answer& answer : context.host.AskOthers(NodeReporter::Encode(request))) {
    json::value rows =
        cluster::ParseJson(std::move(answer.text).value_or("")).value_or(json::value());
    if (!rows.is_array() || IsFailure(rows.get_array())) {
      report.missing.push_back(std::move(answer.node));
      continue;
    }
    for (json::value& row : rows.get_array()) {
      if (row.is_object()) report.rows.push_back(std::move(row));
    }
  }
  if (context.missing_nodes == nullptr) return report;
  context.missing_nodes->insert(report.missing.begin(), report.missing.end());
  const broker::MemberList members = context.Nodes();
  for (const broker::MemberList::Node& node : members.nodes()) {
    if (!node.is_up) context.missing_nodes->insert(node.name);
  }
  return report;
}

}  // namespace warren::management
