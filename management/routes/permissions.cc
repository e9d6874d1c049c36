// Routes for permissions and topic permissions.
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"

#include "cluster/catalog/pattern.h"
#include "management/http/body.h"
#include "management/list.h"
#include "management/route.h"

namespace warren::management {
namespace {

using net::HttpResponse;

json::object PermissionToJson(const cluster::Permission& permission) {
  return {{"user", Text(permission.user)},
          {"vhost", Text(permission.vhost)},
          {"configure", Text(permission.configure)},
          {"write", Text(permission.write)},
          {"read", Text(permission.read)}};
}

json::object PermissionToJson(const cluster::TopicPermission& permission) {
  return {{"user", Text(permission.user)},
          {"vhost", Text(permission.vhost)},
          {"exchange", Text(permission.exchange)},
          {"write", Text(permission.write)},
          {"read", Text(permission.read)}};
}

// Returns the permissions for the vhost and the user in the path. Without these arguments, returns
// the permissions for all vhosts or users. `all`: the member of VhostContent that contains the
// permissions.
template <typename Map>
std::vector<typename Map::mapped_type> Select(const Context& context, const Request& request,
                                              const Map cluster::VhostContent::*all) {
  const auto matches = [&](std::string_view argument, const std::string& value) {
    for (const auto& [name, wanted] : request.arguments) {
      if (name == argument) return wanted == value;
    }
    return true;
  };
  std::vector<typename Map::mapped_type> found;
  context.broker.ReadCatalog([&](const cluster::Catalog& catalog) {
    for (const auto& [name, content] : catalog.state().vhosts()) {
      if (!matches("vhost", name)) continue;
      for (const auto& [key, permission] : content.*all) {
        if (matches("user", permission->user)) found.push_back(permission);
      }
    }
  });
  return found;
}

template <typename Permission>
std::vector<json::object> RowsFor(const std::vector<std::shared_ptr<const Permission>>& found) {
  std::vector<json::object> rows;
  for (const auto& permission : found) rows.push_back(PermissionToJson(*permission));
  return rows;
}

// Returns false if the path contains an unknown user.
bool HasUser(const Context& context, const Request& request) {
  for (const auto& [name, value] : request.arguments) {
    if (name == "user") return context.broker.topology()->FindUser(value) != nullptr;
  }
  return true;
}

HttpResponse ListPermissions(const Context& context, const Request& request) {
  if (!HasUser(context, request)) return NotFound();
  return AnswerList(request,
                    RowsOf(RowsFor(Select(context, request, &cluster::VhostContent::permissions))));
}

HttpResponse GetPermission(const Context& context, const Request& request) {
  const auto found = Select(context, request, &cluster::VhostContent::permissions);
  return found.empty() ? NotFound() : AnswerObject(request, PermissionToJson(*found.front()));
}

std::string ReadPattern(std::string_view name, Body* body) {
  std::string pattern = body->RequireText(name);
  if (!cluster::Pattern::Compile(pattern).ok()) {
    body->Fail(json::array{"invalid_regexp", Text(pattern)});
  }
  return pattern;
}

HttpResponse PutPermission(const Context& context, const Request& request) {
  const std::string& user = request.Argument("user");
  const std::string& vhost = request.Argument("vhost");
  Body body(request.http.body);
  cluster::Permission permission{.user = user,
                                 .vhost = vhost,
                                 .configure = ReadPattern("configure", &body),
                                 .write = ReadPattern("write", &body),
                                 .read = ReadPattern("read", &body)};
  if (auto refusal = body.Refusal()) return *std::move(refusal);
  const std::shared_ptr<const broker::Topology> topology = context.broker.topology();
  if (topology->FindUser(user) == nullptr || topology->FindVhost(vhost) == nullptr) {
    return BadRequest("vhost_or_user_not_found");
  }
  const bool is_new = topology->FindPermission(user, vhost) == nullptr;
  const absl::Status status = context.Submit(cluster::PutPermission{std::move(permission)});
  return status.ok() ? Empty(is_new ? 201 : 204) : Refused(status);
}

HttpResponse DeletePermission(const Context& context, const Request& request) {
  const std::string& user = request.Argument("user");
  const std::string& vhost = request.Argument("vhost");
  if (context.broker.topology()->FindPermission(user, vhost) == nullptr) return NotFound();
  const absl::Status status =
      context.Submit(cluster::ClearPermission{.user = user, .vhost = vhost});
  return status.ok() ? Empty(204) : Refused(status);
}

// ---- Topics -------------------------------------------------------------------------------------

std::vector<std::shared_ptr<const cluster::TopicPermission>> SelectTopics(const Context& context,
                                                                          const Request& request) {
  auto found = Select(context, request, &cluster::VhostContent::topics);
  for (const auto& [name, value] : request.arguments) {
    if (name != "exchange") continue;
    std::erase_if(found,
                  [&exchange = value](const auto& each) { return each->exchange != exchange; });
  }
  return found;
}

HttpResponse ListTopicPermissions(const Context& context, const Request& request) {
  if (!HasUser(context, request)) return NotFound();
  return AnswerList(request, RowsOf(RowsFor(SelectTopics(context, request))));
}

// Returns a user's topic permissions in a vhost. An empty list is an error, like in RabbitMQ.
HttpResponse GetTopicPermissions(const Context& context, const Request& request) {
  const auto found = SelectTopics(context, request);
  return found.empty() ? NotFound() : AnswerList(request, RowsOf(RowsFor(found)));
}

HttpResponse PutTopicPermission(const Context& context, const Request& request) {
  const std::string& user = request.Argument("user");
  const std::string& vhost = request.Argument("vhost");
  Body body(request.http.body);
  cluster::TopicPermission permission{.user = user,
                                      .vhost = vhost,
                                      .exchange = body.RequireText("exchange"),
                                      .write = ReadPattern("write", &body),
                                      .read = ReadPattern("read", &body)};
  if (auto refusal = body.Refusal()) return *std::move(refusal);
  const std::shared_ptr<const broker::Topology> topology = context.broker.topology();
  if (topology->FindUser(user) == nullptr || topology->FindVhost(vhost) == nullptr) {
    return BadRequest("vhost_or_user_not_found");
  }
  const bool is_new = SelectTopics(context, request).empty();
  const absl::Status status = context.Submit(cluster::PutTopicPermission{std::move(permission)});
  return status.ok() ? Empty(is_new ? 201 : 204) : Refused(status);
}

HttpResponse DeleteTopicPermissions(const Context& context, const Request& request) {
  if (SelectTopics(context, request).empty()) return NotFound();
  cluster::ClearTopicPermission clear{
      .user = request.Argument("user"), .vhost = request.Argument("vhost"), .exchange = {}};
  for (const auto& [name, value] : request.arguments) {
    if (name == "exchange") clear.exchange = value;
  }
  const absl::Status status = context.Submit(std::move(clear));
  return status.ok() ? Empty(204) : Refused(status);
}

}  // namespace

void AddPermissionRoutes(Routes* routes) {
  constexpr Access kAdministrator = Access::kAdministrator;
  routes->insert(
      routes->end(),
      {{"GET", "/api/permissions", kAdministrator, ListPermissions, "All permissions"},
       {"GET", "/api/users/{user}/permissions", kAdministrator, ListPermissions,
        "Permissions of a user"},
       {"GET", "/api/vhosts/{vhost}/permissions", kAdministrator, ListPermissions,
        "Permissions in a virtual host"},
       {"GET", "/api/permissions/{vhost?}/{user}", kAdministrator, GetPermission,
        "Permissions of a user in a virtual host"},
       {"PUT", "/api/permissions/{vhost?}/{user}", kAdministrator, PutPermission,
        "Sets the permissions: configure, write, read (regular expressions)"},
       {"DELETE", "/api/permissions/{vhost?}/{user}", kAdministrator, DeletePermission,
        "Removes the permissions"},
       {"GET", "/api/topic-permissions", kAdministrator, ListTopicPermissions,
        "All topic permissions"},
       {"GET", "/api/users/{user}/topic-permissions", kAdministrator, ListTopicPermissions,
        "Topic permissions of a user"},
       {"GET", "/api/vhosts/{vhost}/topic-permissions", kAdministrator, ListTopicPermissions,
        "Topic permissions in a virtual host"},
       {"GET", "/api/topic-permissions/{vhost?}/{user}", kAdministrator, GetTopicPermissions,
        "Topic permissions of a user in a virtual host"},
       {"PUT", "/api/topic-permissions/{vhost?}/{user}", kAdministrator, PutTopicPermission,
        "Sets the topic permissions for one exchange: exchange, write, read"},
       {"DELETE", "/api/topic-permissions/{vhost?}/{user}", kAdministrator, DeleteTopicPermissions,
        "Removes all topic permissions of a user in a virtual host"},
       {"GET", "/api/topic-permissions/{vhost?}/{user}/{exchange}", kAdministrator,
        GetTopicPermissions, "Topic permissions for one exchange"},
       {"DELETE", "/api/topic-permissions/{vhost?}/{user}/{exchange}", kAdministrator,
        DeleteTopicPermissions, "Removes the topic permissions for one exchange"}});
}

}  // namespace warren::management
