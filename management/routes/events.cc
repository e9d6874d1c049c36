// The route for the events of the cluster.
#include <algorithm>

#include "management/list.h"
#include "management/route.h"

namespace warren::management {
namespace {

net::HttpResponse ListClusterEvents(const Context& context, const Request& request) {
  const operations::ClusterReport report = context.AskAll(Question::EVENTS);
  std::vector<reports::Event> events(report.all.events().begin(), report.all.events().end());
  std::ranges::stable_sort(events, {}, &reports::Event::time);
  std::vector<json::object> rows;
  for (const reports::Event& event : events) {
    json::object row{
        {"time", event.time()}, {"node", Text(event.node())}, {"kind", Text(event.kind())}};
    if (!event.subject().empty()) row["subject"] = Text(event.subject());
    if (!event.vhost().empty()) row["vhost"] = Text(event.vhost());
    if (event.count() > 0) row["count"] = event.count();
    rows.push_back(std::move(row));
  }
  return AnswerList(request, RowsOf(std::move(rows)));
}

}  // namespace

void AddEventRoutes(Routes* routes) {
  routes->push_back({"GET", "/api/cluster-events", Access::kMonitoring, ListClusterEvents,
                     "The latest events that each node has observed: restarts, unreachable nodes, "
                     "alarms, elections, changed policies. Not in RabbitMQ"});
}

}  // namespace warren::management
