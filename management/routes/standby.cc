// The routes for the pair of an active cluster and its standby, and for backups.
#include "operations/standby/standby.h"

#include <utility>

#include "absl/strings/numbers.h"

#include "management/http/body.h"
#include "management/route.h"
#include "operations/backup/backup_status.h"

namespace warren::management {
namespace {

constexpr absl::Duration kReturnRequestTakes = absl::Seconds(15);  // The work continues afterwards.

net::HttpResponse ShowStandby(const Context& context, const Request&) {
  return Json(200, json::value(operations::ToJson(operations::GetStandby(context))));
}

net::HttpResponse CheckStandby(const Context& context, const Request&) {
  const api::StandbyStatus status = operations::CheckStandby(context);
  json::object answer{{"status", status.is_healthy() ? "ok" : "failed"},
                      {"role", Text(status.role())},
                      {"state", Text(status.state())}};
  if (!status.is_healthy()) answer["reason"] = Text(status.summary());
  return Json(status.is_healthy() ? 200 : 503, json::value(std::move(answer)));
}

uint64_t IdOfCopy(const Request& request) {  // No copy has the id 0.
  uint64_t id = 0;
  return absl::SimpleAtoi(request.Argument("copy"), &id) ? id : 0;
}

net::HttpResponse ReturnCopy(const Context& context, const Request& request) {
  Body body(request.http.body);
  api::SetAsideRequest asked;
  asked.set_id(IdOfCopy(request));
  asked.set_force(body.Flag("force").value_or(false));
  if (auto refusal = body.Refusal()) return *std::move(refusal);
  Context brief = context;
  brief.time_left = kReturnRequestTakes;
  const auto returned = operations::ReturnCopy(brief, asked, operations::Effect::kChange);
  if (!returned.ok()) return Refused(returned.status());
  return Json(200, json::value(json::object{{"messages", returned->messages()},
                                            {"is_exact", returned->is_exact()}}));
}

net::HttpResponse DiscardCopy(const Context& context, const Request& request) {
  const absl::Status status = operations::DiscardCopy(context, IdOfCopy(request));
  return status.ok() ? Empty(204) : Refused(status);
}

net::HttpResponse ShowBackup(const Context& context, const Request&) {
  return Json(200, json::value(operations::ToJson(operations::GetBackupStatus(context))));
}

}  // namespace

void AddStandbyRoutes(Routes* routes) {
  routes->push_back({"GET", "/api/backup", Access::kMonitoring, ShowBackup,
                     "The age of the last backup. Not in RabbitMQ"});
  routes->push_back({"GET", "/api/standby", Access::kMonitoring, ShowStandby,
                     "The role of this site, and the lag of the standby. Not in RabbitMQ"});
  routes->push_back(
      {"GET", "/api/health/checks/standby", Access::kManagement, CheckStandby,
       "The standby follows the active site; either site can be asked. Not in RabbitMQ"});
  routes->push_back({"POST", "/api/standby/set-aside/{copy}/return", Access::kAdministrator,
                     ReturnCopy,
                     "Publishes the messages of a copy that the active site lacks, and deletes the "
                     "copy: force. Repeat it after status 503. Not in RabbitMQ"});
  routes->push_back({"DELETE", "/api/standby/set-aside/{copy}", Access::kAdministrator, DiscardCopy,
                     "Deletes a copy that was set aside, with its messages. Not in RabbitMQ"});
}

}  // namespace warren::management
