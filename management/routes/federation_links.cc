// The state of federation links. Their definitions are runtime parameters and policies.
#include <utility>

#include "federation/link_data.h"
#include "federation/link_json.h"
#include "management/json/queue_rows.h"
#include "management/list.h"
#include "management/route.h"
#include "management/routes/parameters.h"
#include "operations/status/links.h"

namespace warren::management {
namespace {

using net::HttpResponse;

// Returns the links that match the path's arguments. `state` "down" matches all links that are
// neither running nor starting.
std::vector<reports::Link> FederationLinks(const Context& context, const Request& request) {
  const VisibleVhosts visible(context, request);
  const auto is_wanted = [&](const api::FederationLink& link) {
    for (const auto& [argument, value] : request.arguments) {
      if (argument == "vhost" && value != link.vhost()) return false;
      if (argument == "id" && value != link.id()) return false;
      if (argument != "state" || value == link.status()) continue;
      if (value != "down" || !federation::IsDown(link.status())) return false;
    }
    return visible.Has(link.vhost()) && !IsHiddenParameter(request, link.upstream());
  };
  std::vector<reports::Link> links;
  reports::Report report = operations::ListLinks(context, federation::kComponent);
  for (reports::Link& link : *report.mutable_links()) {
    if (is_wanted(link.federation())) links.push_back(std::move(link));
  }
  return links;
}

HttpResponse ListFederationLinks(const Context& context, const Request& request) {
  std::vector<json::object> rows;
  for (const reports::Link& link : FederationLinks(context, request))
    rows.push_back(ParseObject(link.description().text()));
  return AnswerList(request, RowsOf(std::move(rows)));
}

HttpResponse RestartFederationLink(const Context& context, const Request& request) {
  const std::vector<reports::Link> found = FederationLinks(context, request);
  if (found.empty()) return NotFound();
  const auto restarted = operations::RestartLink(context, {.component = federation::kComponent,
                                                           .vhost = request.Argument("vhost"),
                                                           .name = found.front().name()});
  return restarted.ok() ? Empty(204) : Refused(restarted.status());
}

}  // namespace

void AddFederationRoutes(Routes* routes) {
  constexpr Access kMonitoring = Access::kMonitoring;
  routes->insert(routes->end(),
                 {{"GET", "/api/federation-links", kMonitoring, ListFederationLinks,
                   "The state of all federation links"},
                  {"GET", "/api/federation-links/{vhost}", kMonitoring, ListFederationLinks,
                   "Federation links of a virtual host"},
                  {"GET", "/api/federation-links/state/{state}", kMonitoring, ListFederationLinks,
                   "Federation links in a state. The state down selects all links that are neither "
                   "running nor starting"},
                  {"GET", "/api/federation-links/{vhost}/state/{state}", kMonitoring,
                   ListFederationLinks, "Federation links of a virtual host in a state"},
                  {"DELETE", "/api/federation-links/vhost/{vhost}/{id}/{node}/restart",
                   Access::kPolicymaker, RestartFederationLink, "Restarts a federation link"}});
}

}  // namespace warren::management
