// Reports of shovels and federation links, and a report that restarts a link.
#include <boost/json/array.hpp>
#include <utility>

#include "federation/link_data.h"
#include "federation/link_json.h"
#include "management/numbers.h"
#include "management/report.h"
#include "shovel/shovel_status.h"
#include "shovel/shovels.h"

namespace warren::management {
namespace {

template <typename ToRow>
json::array ReportLinks(const ReportSource& source, std::string_view component, ToRow to_row) {
  json::array rows;
  links::LinkSupervisor* const links = source.host.links();
  if (links == nullptr) return rows;
  const absl::StatusOr<std::vector<links::LinkStatus>> list = links->List();
  if (!list.ok()) return FailedReport(std::string(list.status().message()));
  for (const links::LinkStatus& status : *list) {
    if (status.id.component == component) rows.push_back(to_row(status, source.host.facts().name));
  }
  return rows;
}

json::array ReportShovels(const ReportSource& source, const json::object&) {
  return ReportLinks(source, shovel::kComponent, shovel::StatusJson);
}

json::array ReportFederationLinks(const ReportSource& source, const json::object&) {
  return ReportLinks(source, federation::kComponent, federation::LinkJson);
}

// Returns one row if this node runs the link, otherwise none.
json::array RestartLink(const ReportSource& source, const json::object& details) {
  links::LinkSupervisor* const links = source.host.links();
  const links::LinkId id = {.component = TextAt(details, "component"),
                            .vhost = TextAt(details, "vhost"),
                            .name = TextAt(details, "name")};
  if (links == nullptr || !links->Restart(id).ok()) return {};
  return {json::object{{"node", Text(source.host.facts().name)}}};
}

}  // namespace

void AddLinkReports(Reports* reports) {
  reports->push_back({kShovelsReport, ReportShovels});
  reports->push_back({kFederationReport, ReportFederationLinks});
  reports->push_back({kRestartLinkReport, RestartLink});
}

}  // namespace warren::management
