#include "management/request_audit.h"

#include <string>
#include <string_view>

#include "absl/strings/str_cat.h"

#include "base/text/text.h"

namespace warren::management {
namespace {

// The routes that change no definitions, with the action that warrenctl has for the same.
struct RouteAction {
  std::string_view method;
  std::string_view prefix;
  std::string_view suffix;
  base::LogName event;
};
constexpr RouteAction kRouteActions[] = {
    {"GET", "/api/definitions", "", {"definitions.exported"}},
    {"GET", "/api/all-configuration", "", {"definitions.exported"}},
    {"GET", "/api/queues/", "/messages", {"messages.viewed"}},
    {"POST", "/api/queues/", "/get", {"messages.viewed"}},
    {"GET", "/api/vhosts/", "/find-message", {"messages.viewed"}},
    {"GET", "/api/trace-files/", "/{name}", {"messages.viewed"}},
    {"DELETE", "/api/connections/", "", {"connection.closed_by_operator"}},
    {"DELETE", "/api/consumers/", "", {"consumer.cancelled_by_operator"}},
    {"POST", "/api/queues/", "/redrive", {"messages.redriven"}},
    {"PUT", "/api/queues/", "/type", {"queue.type_changed"}},
    {"POST", "/api/rebalance/", "", {"cluster.rebalanced"}},
    {"POST", "/api/queues/quorum/", "/add", {"queue.member_added"}},
    {"DELETE", "/api/queues/quorum/", "/delete", {"queue.member_deleted"}},
    {"POST", "/api/queues/quorum/", "/grow", {"cluster.members_changed"}},
    {"DELETE", "/api/queues/quorum/", "/shrink", {"cluster.members_changed"}},
    {"DELETE", "/api/shovels/", "/restart", {"shovel.restarted"}},
    {"DELETE", "/api/federation-links/", "/restart", {"federation.link_restarted"}},
    {"POST", "/api/standby/set-aside/", "/return", {"standby.copy_returned"}},
    {"DELETE", "/api/standby/set-aside/", "", {"standby.copy_discarded"}},
};

const RouteAction* FindAction(const Route& route) {
  for (const RouteAction& action : kRouteActions) {
    if (route.method == action.method && route.path.starts_with(action.prefix) &&
        route.path.ends_with(action.suffix)) {
      return &action;
    }
  }
  return nullptr;
}

bool MayChange(const Route& route) {
  return route.method != "GET" && route.path != "/api/login" && !route.path.ends_with("/publish") &&
         !route.path.ends_with("/route");
}

}  // namespace

broker::Actor ActorOf(const Route& route, const Request& request) {
  return {.user = request.caller.user,
          .backend = std::string(request.caller.principal->backend()),
          .interface = "HTTP",
          .address = request.peer.address,
          .request = absl::StrCat(base::Text(route.method), " ", base::Text(route.path))};
}

void AuditRequest(const Route& route, const Request& request, int status) {
  const RouteAction* const action = FindAction(route);
  if (request.auditor == nullptr || (action == nullptr && !MayChange(route))) return;
  // A trace may also change its vhost, and that line does not name the trace.
  if (request.auditor->is_handled() && !route.path.starts_with("/api/traces/")) return;
  broker::AuditEntry entry{.event = "operator.request"};
  if (action != nullptr) entry.event = action->event;
  for (const auto& [name, value] : request.arguments) {
    if (name == "vhost") {
      entry.vhost = value;
    } else if (name == "user") {
      entry.user = value;
    } else if (name == "name") {
      entry.name = value;
    } else {
      entry.details.emplace_back(name, value);
    }
  }
  const absl::StatusCode code = status < 400   ? absl::StatusCode::kOk
                                : status < 500 ? absl::StatusCode::kFailedPrecondition
                                               : absl::StatusCode::kUnavailable;
  request.auditor->Record(entry, {code, absl::StrCat("HTTP status ", status)});
}

}  // namespace warren::management
