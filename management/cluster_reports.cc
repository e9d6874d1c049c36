#include "management/cluster_reports.h"

#include <boost/json/parse.hpp>
#include <utility>

namespace warren::management {

ClusterReport Collect(const Context& context, const ReportRequest& request) {
  ClusterReport report;
  report.rows = context.reporter.Report(request);
  for (Host::Answer& answer : context.host.AskOthers(NodeReporter::Encode(request))) {
    boost::system::error_code error;
    json::value rows = answer.text ? json::parse({answer.text->data(), answer.text->size()}, error)
                                   : json::value();
    if (error || !rows.is_array()) {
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
