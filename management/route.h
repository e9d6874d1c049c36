// Route: a method and a path of the API, with the required permissions and the handler.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "management/context.h"
#include "management/request.h"
#include "net/http/http_handler.h"

namespace warren::management {

// The permissions that a user needs.
enum class Access : uint8_t {
  kPublic,        // No login.
  kManagement,    // One of the tags management, policymaker, monitoring and administrator.
  kVhostVisible,  // kManagement, and either permissions in the vhost or kMonitoring.
  kVhost,         // kManagement, and permissions in the vhost.
  kPolicymaker,   // policymaker with permissions in the vhost, or administrator.
  kMonitoring,    // monitoring or administrator.
  kAdministrator,
};

using Handler = net::HttpResponse (*)(const Context& context, const Request& request);

struct Route {
  std::string_view method;  // "GET" also matches HEAD.
  // For example "/api/queues/{vhost}/{name}". The handler is only called if the vhost exists,
  // unless the path contains "{vhost?}".
  std::string_view path;
  Access access = Access::kManagement;
  Handler handler = nullptr;
  std::string_view summary;  // For docs/http-api.md.
  std::string_view content_type = "application/json";
  // The handler obeys Request::is_dry_run. Other routes refuse the parameter dry_run.
  bool has_dry_run = false;
};

inline Route WithDryRun(Route route) {
  route.has_dry_run = true;
  return route;
}

// RouteTable: all routes of the API. If several paths match a request, the first one is used.
class RouteTable {
 public:
  RouteTable();

  using Arguments = std::vector<std::pair<std::string_view, std::string>>;  // By name.
  struct Match {
    // The path's routes, one for each method. Empty: unknown path.
    std::vector<const Route*> routes;
    Arguments arguments;
    bool is_malformed = false;  // The path contains an invalid escape sequence.

    const Route* Find(std::string_view method) const;  // Null: the path does not allow the method.
    std::string Allowed() const;                       // "HEAD, GET, PUT, DELETE, OPTIONS"
  };
  Match Find(std::string_view path) const;

  const std::vector<Route>& routes() const { return routes_; }

 private:
  std::vector<Route> routes_;
  std::vector<std::vector<std::string_view>> patterns_;  // The segments of each route's path.
};

// Returns whether the user has permissions in the vhost, or may monitor all vhosts.
bool MaySee(const Context& context, const Request& request, std::string_view vhost);
// Returns whether the user has permissions in the vhost.
bool MayEnter(const Context& context, const Request& request, std::string_view vhost);
// If the backend fails, this returns false, and the request is answered with status 503.
bool IsAllowed(const Context& context, const Request& request, const broker::AccessRequest& access);
bool MayRead(const Context& context, const Request& request, const cluster::Queue& queue);

// Each function adds the routes of one file.
using Routes = std::vector<Route>;
void AddOverviewRoutes(Routes* routes);
void AddLoginRoutes(Routes* routes);
void AddNodeRoutes(Routes* routes);
void AddHealthRoutes(Routes* routes);
void AddVhostRoutes(Routes* routes);
void AddQueueRoutes(Routes* routes);
void AddReplicaRoutes(Routes* routes);
void AddMessageRoutes(Routes* routes);
void AddPeekRoutes(Routes* routes);
void AddDeadLetterRoutes(Routes* routes);
void AddSearchRoutes(Routes* routes);
void AddBalanceRoutes(Routes* routes);
void AddExchangeRoutes(Routes* routes);
void AddBindingRoutes(Routes* routes);
void AddUserRoutes(Routes* routes);
void AddPermissionRoutes(Routes* routes);
void AddPolicyRoutes(Routes* routes);
void AddParameterRoutes(Routes* routes);
void AddLimitRoutes(Routes* routes);
void AddConnectionRoutes(Routes* routes);
void AddDefinitionRoutes(Routes* routes);
void AddShovelRoutes(Routes* routes);
void AddFederationRoutes(Routes* routes);
void AddTraceRoutes(Routes* routes);
void AddFeatureRoutes(Routes* routes);
void AddMqttRoutes(Routes* routes);
void AddStreamRoutes(Routes* routes);
void AddEventRoutes(Routes* routes);
void AddFindingRoutes(Routes* routes);
void AddStandbyRoutes(Routes* routes);
void AddLiveRoutes(Routes* routes);
void AddRaftGroupRoutes(Routes* routes);
void AddSelectionRoutes(Routes* routes);

}  // namespace warren::management
