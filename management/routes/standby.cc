// The routes for the pair of an active cluster and its standby.
#include "operations/standby.h"

#include <utility>

#include "management/route.h"

namespace warren::management {
namespace {

net::HttpResponse ShowStandby(const Context& context, const Request&) {
  return Json(200, json::value(operations::ToJson(operations::GetStandby(context))));
}

net::HttpResponse CheckStandby(const Context& context, const Request&) {
  const api::StandbyStatus status = operations::GetStandby(context);
  json::object answer{{"status", status.is_healthy() ? "ok" : "failed"},
                      {"role", Text(status.role())},
                      {"state", Text(status.state())}};
  if (!status.is_healthy()) answer["reason"] = Text(status.summary());
  return Json(status.is_healthy() ? 200 : 503, json::value(std::move(answer)));
}

}  // namespace

void AddStandbyRoutes(Routes* routes) {
  routes->push_back({"GET", "/api/standby", Access::kMonitoring, ShowStandby,
                     "The role of this site, and the lag of the standby. Not in RabbitMQ"});
  routes->push_back(
      {"GET", "/api/health/checks/standby", Access::kManagement, CheckStandby,
       "The standby follows the active site; either site can be asked. Not in RabbitMQ"});
}

}  // namespace warren::management
