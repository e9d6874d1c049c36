#include "management/route.h"

#include <algorithm>
#include <array>

#include "absl/strings/str_join.h"

#include "base/text/percent_encoding.h"

namespace warren::management {
namespace {

bool IsArgument(std::string_view segment) { return segment.starts_with('{'); }

std::string_view NameOf(std::string_view argument) {
  argument = argument.substr(1, argument.size() - 2);
  if (argument.ends_with('?')) argument.remove_suffix(1);
  return argument;
}

// The default exchange has an empty name: /api/exchanges/%2F//publish
bool MayBeEmpty(std::string_view resource, std::string_view argument) {
  if (resource == "exchanges") return argument == "{name}";
  return resource == "bindings" && (argument == "{source}" || argument == "{destination}");
}

bool Matches(const std::vector<std::string_view>& pattern,
             const std::vector<std::string_view>& path) {
  return std::equal(pattern.begin(), pattern.end(), path.begin(), path.end(),
                    [&pattern](std::string_view expected, std::string_view segment) {
                      if (!IsArgument(expected)) return expected == segment;
                      return !segment.empty() || MayBeEmpty(pattern[1], expected);
                    });
}

}  // namespace

RouteTable::RouteTable() {
  for (auto* const add :
       {AddOverviewRoutes,   AddLoginRoutes,      AddNodeRoutes,      AddHealthRoutes,
        AddVhostRoutes,      AddQueueRoutes,      AddReplicaRoutes,   AddMessageRoutes,
        AddPeekRoutes,       AddExchangeRoutes,   AddBindingRoutes,   AddUserRoutes,
        AddPermissionRoutes, AddPolicyRoutes,     AddLimitRoutes,     AddParameterRoutes,
        AddConnectionRoutes, AddDefinitionRoutes, AddShovelRoutes,    AddFederationRoutes,
        AddTraceRoutes,      AddFeatureRoutes,    AddStreamRoutes,    AddEventRoutes,
        AddFindingRoutes,    AddLiveRoutes,       AddRaftGroupRoutes, AddSelectionRoutes,
        AddDeadLetterRoutes, AddSearchRoutes,     AddBalanceRoutes,   AddStandbyRoutes,
        AddMqttRoutes}) {
    add(&routes_);
  }
  for (const Route& route : routes_) patterns_.push_back(SplitPath(route.path));
}

RouteTable::Match RouteTable::Find(std::string_view path) const {
  Match match;
  const std::vector<std::string_view> segments = SplitPath(path);
  const auto first = std::find_if(patterns_.begin(), patterns_.end(),
                                  [&](const auto& each) { return Matches(each, segments); });
  if (first == patterns_.end()) return match;
  const std::string_view found = routes_[static_cast<size_t>(first - patterns_.begin())].path;
  for (const Route& route : routes_) {
    if (route.path == found) match.routes.push_back(&route);
  }
  const std::vector<std::string_view>& pattern = *first;
  for (size_t i = 0; i < segments.size(); ++i) {
    if (!IsArgument(pattern[i])) continue;
    std::optional<std::string> value = base::DecodePercent(segments[i]);
    match.is_malformed = match.is_malformed || !value;
    match.arguments.emplace_back(NameOf(pattern[i]), std::move(value).value_or(""));
  }
  return match;
}

const Route* RouteTable::Match::Find(std::string_view method) const {
  if (method == "HEAD") method = "GET";
  const auto found = std::find_if(routes.begin(), routes.end(),
                                  [method](const Route* each) { return each->method == method; });
  return found == routes.end() ? nullptr : *found;
}

std::string RouteTable::Match::Allowed() const {
  std::vector<std::string> allowed;
  for (const char* const method : {"HEAD", "GET", "POST", "PUT", "DELETE"}) {
    if (Find(method) != nullptr) allowed.emplace_back(method);
  }
  allowed.emplace_back("OPTIONS");
  return absl::StrJoin(allowed, ", ");
}

bool IsAllowed(const Context& context, const Request& request,
               const broker::AccessRequest& access) {
  if (request.has_failed_check) return false;  // Does not wait for the backend again.
  const broker::Answer answer = context.broker.Ask(*request.caller.principal, access);
  request.has_failed_check = answer.is_error;
  return answer.is_allowed;
}

bool MayEnter(const Context& context, const Request& request, std::string_view vhost) {
  return IsAllowed(context, request, {.vhost = vhost});
}

bool MayRead(const Context& context, const Request& request, const cluster::Queue& queue) {
  return IsAllowed(context, request,
                   {.kind = broker::AccessRequest::Kind::kQueue,
                    .right = cluster::Right::kRead,
                    .vhost = queue.vhost,
                    .name = queue.name});
}

bool MaySee(const Context& context, const Request& request, std::string_view vhost) {
  return request.MayMonitor() || MayEnter(context, request, vhost);
}

}  // namespace warren::management
