// The route for the problems of the cluster.
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "management/json/queue_rows.h"
#include "management/route.h"
#include "operations/diagnosis/diagnose.h"

namespace warren::management {
namespace {

using operations::Finding;

// Users without monitoring rights see their own objects, and why they cannot publish at all.
bool IsVisible(const Finding& finding, const Request& request, const VisibleVhosts& vhosts) {
  if (finding.kind == "unsafe_configuration") return request.IsAdministrator();
  if (request.MayMonitor()) return true;
  const std::string_view type = finding.object.type;
  if (type == "queue" || type == "exchange" || type == "quota" || type == "vhost")
    return vhosts.Has(finding.object.vhost);
  return finding.kind == "no_majority" || finding.kind == "blocked_publishers" ||
         finding.kind == "missing_data" || finding.kind == "replaced_site";
}

json::object FindingToJson(const api::Finding& row) {
  json::array others;
  for (const api::Finding::Other& other : row.others())
    others.push_back(json::object{{"vhost", Text(other.vhost())}, {"name", Text(other.name())}});
  return {{"severity", Text(row.severity())},
          {"kind", Text(row.kind())},
          {"object_type", Text(row.object_type())},
          {"vhost", Text(row.vhost())},
          {"name", Text(row.name())},
          {"summary", Text(row.summary())},
          {"evidence", Text(row.evidence())},
          {"next_step", Text(row.next_step())},
          {"count", row.count()},
          {"others", std::move(others)},
          {"help", Text(row.help())}};
}

// Puts the worst finding of each queue, for lists of queues.
void PutHealthOfQueues(const std::vector<Finding>& findings, json::object* answer) {
  constexpr size_t kQueuesMax = 1000;
  json::array rows;
  std::set<std::pair<std::string_view, std::string_view>> listed;
  for (const Finding& each : findings) {
    const Finding::Object& queue = each.object;
    if (queue.type != "queue" || !listed.emplace(queue.vhost, queue.name).second) continue;
    if (rows.size() == kQueuesMax) continue;
    rows.push_back(json::object{{"vhost", Text(queue.vhost)},
                                {"name", Text(queue.name)},
                                {"severity", NameOf(each.severity)},
                                {"kind", Text(each.kind)}});
  }
  if (listed.size() > rows.size()) (*answer)["queues_omitted"] = listed.size() - rows.size();
  (*answer)["queues"] = std::move(rows);
}

net::HttpResponse ListFindings(const Context& context, const Request& request) {
  const std::string* const vhost = request.query.Find("vhost");
  const std::string* const queue = request.query.Find("queue");
  if (queue != nullptr && vhost == nullptr)
    return BadRequest("the parameter queue requires the parameter vhost");
  const VisibleVhosts vhosts(context, request);
  const auto all = operations::Diagnose(context, absl::Seconds(3));
  std::vector<Finding> findings;
  for (const Finding& each : *all) {
    if (vhost != nullptr && each.object.vhost != *vhost) continue;
    if (queue != nullptr && (each.object.type != "queue" || each.object.name != *queue)) continue;
    if (!IsVisible(each, request, vhosts)) continue;
    findings.push_back(each);
    if (!request.MayMonitor()) findings.back().for_monitors.clear();
    if (!request.IsAdministrator()) findings.back().for_administrators.clear();
  }
  json::array rows;
  for (const api::Finding& row : ToMergedRows(findings)) rows.push_back(FindingToJson(row));
  json::object answer{{"findings", std::move(rows)}};
  PutHealthOfQueues(findings, &answer);
  return Json(200, json::value(std::move(answer)));
}

}  // namespace

void AddFindingRoutes(Routes* routes) {
  routes->push_back({"GET", "/api/findings", Access::kManagement, ListFindings,
                     "The problems that `warrenctl doctor` shows, and the worst one of each queue. "
                     "Parameters: vhost, queue. Not in RabbitMQ"});
}

}  // namespace warren::management
