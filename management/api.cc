#include "management/api.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"

#include "base/plugins.h"
#include "base/text/text.h"
#include "broker/access/principal.h"
#include "cluster/access/permissions.h"
#include "management/http/reply.h"
#include "management/request_audit.h"

namespace warren::management {
namespace {

constexpr std::array<std::string_view, 7> kMethods = {"GET",    "HEAD",    "POST", "PUT",
                                                      "DELETE", "OPTIONS", "PATCH"};

// Returns whether the client accepts responses of this type.
bool Accepts(std::string_view accept, std::string_view content_type) {
  if (accept.empty()) return true;
  const std::string any_subtype =
      absl::StrCat(base::Text(content_type.substr(0, content_type.find('/'))), "/*");
  for (const absl::string_view range : absl::StrSplit(base::Text(accept), ',')) {
    const std::string type = absl::AsciiStrToLower(
        absl::StripAsciiWhitespace(range.substr(0, std::min(range.find(';'), range.size()))));
    if (type == "*/*" || type == any_subtype || type == content_type) return true;
  }
  return false;
}

net::HttpResponse WithAllow(int status, const std::string& allowed) {
  net::HttpResponse response = Empty(status);
  response.headers.Add("allow", allowed);
  return response;
}

net::HttpResponse WithCommonHeaders(net::HttpResponse response) {
  // Definitions, users and parameters contain secrets, and messages may.
  response.headers.Add("cache-control", "no-cache, no-store");
  response.headers.Add("vary", "accept, accept-encoding, origin");
  response.headers.Add("content-security-policy",
                       "default-src 'self'; object-src 'none'; frame-ancestors 'none'");
  response.headers.Add("x-content-type-options", "nosniff");
  return response;
}

bool MayManage(const Request& request) {
  const std::vector<std::string>& tags = request.caller.tags;
  return request.MayMonitor() || request.MayMakePolicies() ||
         std::find(tags.begin(), tags.end(), "management") != tags.end();
}

// Returns whether the configuration forbids the change.
bool IsLocked(const operations::NodeFacts& facts, const Route& route) {
  if (route.method == "GET") return false;
  return (facts.locks_operator_policies && route.path.starts_with("/api/operator-policies/")) ||
         (facts.locks_replicas && route.path.starts_with("/api/queues/quorum/"));
}

bool IsOfDisabledPlugin(const operations::Host& host, std::string_view path) {
  return std::ranges::any_of(base::AllPlugins(), [&](const base::Plugin& plugin) {
    return !plugin.routes.empty() && path.starts_with(plugin.routes) &&
           !host.IsPluginEnabled(plugin.name);
  });
}

size_t BodyBytesMax(const Route& route) {
  if (route.access == Access::kPublic) return net::HttpScreen::kSmallBodyBytesMax;
  const bool may_be_large = route.path.starts_with("/api/definitions") ||
                            route.path == "/api/all-configuration" ||
                            route.path.ends_with("/publish");
  return may_be_large ? SIZE_MAX : size_t{2} << 20;  // A parameter's value may have 1 MiB.
}

Lane LaneOf(const Route& route, const net::HttpRequest& http) {
  const auto is_below = [&route](std::string_view path) { return route.path.starts_with(path); };
  if (is_below("/api/health") || is_below("/api/aliveness-test/")) return Lane::kHealthCheck;
  if (route.method == "GET") return Lane::kRead;
  const bool takes_messages = route.method == "POST" && is_below("/api/queues/{vhost}/");
  // A policy is compared with all names of its vhost. A parsed body needs many times its size.
  const bool is_costly = takes_messages || is_below("/api/policies/") ||
                         http.body.size() > net::HttpScreen::kSmallBodyBytesMax ||
                         (route.has_dry_run && Query(http.query).Find("dry_run") != nullptr);
  return is_costly ? Lane::kCostlyChange : Lane::kChange;
}

// Returns whether the route collects a list of clients, even if it only wants one of them.
bool ListsClients(const Route& route) {
  for (const char* const part : {"/connections", "/channels", "/consumers", "/stream/publishers",
                                 "/overview", "/deprecated-features/used"}) {
    if (route.path.contains(part)) return true;
  }
  return route.method == "GET" && route.path == "/api/queues/{vhost}/{name}";
}

// A list of a vhost's clients needs about as much memory as they do. No server is asked, so the
// users of LDAP and HTTP backends count for all vhosts.
bool IsLargeTenant(broker::Broker& broker, const Caller& caller) {
  constexpr uint64_t kSmallBytesMax = 16 << 20;
  for (const char* const tag : {"administrator", "monitoring"}) {
    if (std::ranges::count(caller.tags, tag) > 0) return false;
  }
  const broker::Principal& user = *caller.principal;
  cluster::AccessRules rules;
  return std::ranges::any_of(broker.core().shared().quotas.All(), [&](const auto& quota) {
    if (quota->KnownBytes().memory_bytes <= kSmallBytesMax) return false;
    return user.Decide({.vhost = quota->vhost()}, *broker.topology(), &rules) !=
           broker::Decision::kRefused;
  });
}

// Returns the only vhost that the user may enter, if the cluster has others; otherwise "". No
// server is asked, so the users of LDAP and HTTP backends have none.
std::string TenantOf(const broker::Principal& user, const broker::Topology& topology) {
  cluster::AccessRules rules;
  std::string tenant;
  size_t count = 0;
  topology.ForEachVhost([&](const broker::VhostView& vhost) {
    const std::string& name = vhost.record().name;
    if (count > 1 || user.Decide({.vhost = name}, topology, &rules) != broker::Decision::kAllowed)
      return;
    tenant = name;
    ++count;
  });
  return count == 1 && topology.vhost_count() > 1 ? tenant : "";
}

base::Share ShareOf(const broker::Broker& broker, const Caller& caller, Lane lane) {
  base::Share share{.owner = "user " + caller.identity,
                    .is_privileged = std::ranges::count(caller.tags, "administrator") > 0};
  if (lane == Lane::kCostlyChange && !share.is_privileged)
    share.tenant = TenantOf(*caller.principal, *broker.topology());
  return share;
}

net::HttpResponse NoSuchVhost(const Request& request) {
  const bool creates = request.http.method == "PUT" || request.http.method == "POST";
  return creates ? NotFound("vhost_not_found") : NotFound();
}

net::HttpResponse BackendFailed() {
  return RefuseRequest(503, "an authentication backend could not check a permission; try again");
}

// Sets Request::is_dry_run. Returns an error message if the caller may expect a dry run, and would
// not get one.
std::string ReadDryRun(const Route& route, Request* request) {
  for (const char* const misspelt : {"dry-run", "dryrun", "dryRun", "DRY_RUN"}) {
    if (request->query.Find(misspelt) != nullptr)
      return absl::StrCat("unknown parameter ", misspelt, "; use dry_run=true");
  }
  const std::vector<std::string> values = request->query.FindAll("dry_run");
  if (values.empty()) return "";
  if (!route.has_dry_run) return "this route has no dry run; nothing was changed";
  if (values.size() > 1 || (values.front() != "true" && values.front() != "false"))
    return "dry_run must be given once, as true or false; nothing was changed";
  request->is_dry_run = values.front() == "true";
  return "";
}

// An object that no report contains may be on a missing node. The clients of a node that is down
// are not listed, but a change must not pass them over.
void NameMissingNodes(const Route& route, const operations::MissingNodes& missing,
                      net::HttpResponse* response) {
  if (!missing.HasAny(Absence::kDown)) return;
  if (response->status == 404) {
    const absl::Status known = missing.Check(
        route.method == "GET" ? Absence::kSilent : Absence::kDown, "the object may exist");
    if (!known.ok()) *response = Refused(known);
  }
  response->headers.Add("x-warren-missing-nodes",
                        absl::StrJoin(missing.Names(Absence::kDown), ", "));
}

// Null: the path has no such argument.
const std::string* FindArgument(const Request& request, std::string_view name) {
  for (const auto& [each, value] : request.arguments) {
    if (each == name) return &value;
  }
  return nullptr;
}

}  // namespace

Api::Api(Platform platform)
    : log_(platform.log),
      cors_(std::move(platform.cors)),
      logins_(&platform.reporter->context().broker, platform.log, platform.weakest_scheme),
      policy_turns_(&platform.reporter->context().clock),
      context_{platform.reporter->context(), logins_, policy_turns_} {}

void Api::Receive(const net::HttpRequest& http, base::Callback<void(Reception)> done) const {
  Reception reception{.share = {"address " + http.peer_address}};
  const Route* const route = routes_.Find(http.path).Find(http.method);
  if (route == nullptr) return done(std::move(reception));
  reception.lane = LaneOf(*route, http);
  reception.may_wait_for_backend = route->path.starts_with("/api/auth/oauth/");
  const bool is_form = route->method == "POST" && route->path == "/api/login";
  if (!is_form && (route->access == Access::kPublic || IsForged(cors_, http)))
    return done(std::move(reception));
  logins_.Begin(http, is_form,
                [reception, broker = &context_.broker, lists_clients = ListsClients(*route),
                 done = std::move(done)](std::optional<Caller> login) mutable {
                  if (login && login->principal != nullptr) {
                    reception.share = ShareOf(*broker, *login, reception.lane);
                    reception.may_wait_for_backend = login->principal->check_interval().has_value();
                    if (lists_clients && IsLargeTenant(*broker, *login))
                      reception.lane = Lane::kLargeRead;
                  }
                  reception.login = std::move(login);
                  done(std::move(reception));
                });
}

net::HttpResponse Api::Answer(const net::HttpRequest& http, const Reception& reception) const {
  std::string methods;
  net::HttpResponse response = Dispatch(
      http, reception,
      [this](const Route& route, Request& request) {
        net::HttpResponse served = Serve(route, request);
        if (!request.is_dry_run) AuditRequest(route, request, served.status);
        return served;
      },
      &methods);
  return Finish(http, std::move(response), methods);
}

net::HttpAdmission Api::Admit(const net::HttpRequest& head) const {
  // The server's thread must not wait for a backend. Such logins are checked after the body has
  // arrived. Credentials that were never accepted share the room of one user.
  const Route* const wanted = routes_.Find(head.path).Find(head.method);
  if (wanted != nullptr && wanted->access != Access::kPublic && !logins_.AnswersAtOnce(head)) {
    const std::string user = logins_.LastIdentityOf(head);
    return {.body_bytes_max = BodyBytesMax(*wanted), .user = user.empty() ? "\nunchecked" : user};
  }
  std::optional<net::HttpAdmission> admission;
  const auto admit = [&](const Route& route, Request& request) {
    admission = {.body_bytes_max = BodyBytesMax(route), .user = request.caller.identity};
    return Empty(204);
  };
  std::string methods;
  net::HttpResponse refusal = Dispatch(head, Reception(), admit, &methods);
  if (admission) return *std::move(admission);
  return {.refusal = Finish(head, std::move(refusal), methods)};
}

net::HttpResponse Api::Finish(const net::HttpRequest& http, net::HttpResponse response,
                              const std::string& methods) const {
  response = WithCommonHeaders(std::move(response));
  AllowOrigin(cors_, http, methods, &response);
  Compress(http, &response);
  return response;
}

// Finds the route of a request, checks the login and the access, and calls `serve`. Sets `methods`
// to the methods that the path supports.
net::HttpResponse Api::Dispatch(const net::HttpRequest& http, const Reception& reception,
                                Serving serve, std::string* methods) const {
  if (std::find(kMethods.begin(), kMethods.end(), http.method) == kMethods.end()) return Empty(501);
  RouteTable::Match match = routes_.Find(http.path);
  if (match.routes.empty() || IsOfDisabledPlugin(context_.host, match.routes.front()->path))
    return NotFound();
  *methods = match.Allowed();
  if (http.method == "OPTIONS") return WithAllow(200, *methods);
  const Route* const route = match.Find(http.method);
  if (route == nullptr) return WithAllow(405, *methods);
  if (match.is_malformed) return Empty(400);
  Request request{.http = http,
                  .reception = &reception,
                  .peer = PeerOf(http),
                  .query = Query(http.query),
                  .arguments = std::move(match.arguments)};
  if (IsLocked(context_.host.facts(), *route)) return Empty(405);
  // The user may have been deleted meanwhile, and this node could still change the cluster.
  const bool is_check = route->access == Access::kPublic || route->path.starts_with("/api/health");
  if (!is_check && context_.broker.core().catalog().is_outdated()) {
    return RefuseRequest(503, broker::CatalogHost::kWhyOutdated);
  }
  if (route->access != Access::kPublic) {
    if (std::optional<net::HttpResponse> refusal = LogIn(&request)) return *std::move(refusal);
    request.auditor =
        std::make_shared<broker::Auditor>(context_.broker.config().audit, ActorOf(*route, request));
  }
  if (std::optional<net::HttpResponse> refusal = CheckAccess(route->access, request)) {
    if (request.has_failed_check) refusal = BackendFailed();
    AuditRequest(*route, request, refusal->status);
    return *std::move(refusal);
  }
  return serve(*route, request);
}

net::HttpResponse Api::Serve(const Route& route, Request& request) const {
  const std::string wrong_dry_run = ReadDryRun(route, &request);
  if (!wrong_dry_run.empty()) return BadRequest(wrong_dry_run);
  if (!Accepts(request.http.headers.Get("accept"), route.content_type)) return Empty(406);
  const std::string* const vhost = FindArgument(request, "vhost");
  const bool must_exist = !absl::StrContains(base::Text(route.path), "{vhost?}");
  if (vhost != nullptr && must_exist && context_.broker.topology()->FindVhost(*vhost) == nullptr) {
    return NoSuchVhost(request);
  }
  const std::string wrong_range = request.ReadSampleRanges();
  if (!wrong_range.empty()) return BadRequest(wrong_range);
  // A superseded node would accept messages and definitions that the cluster never gets.
  if (route.method != "GET" && route.access != Access::kPublic) {
    const std::string why = context_.host.DescribeSecondCluster().why_superseded;
    if (!why.empty()) return Refused(absl::UnavailableError(why));
  }
  if (!request.MayMonitor())
    request.list_bytes_max = context_.broker.core().catalog().default_quota() / 10;
  operations::MissingNodes missing;
  Context context = context_;
  context.missing = &missing;
  context.note_missing = [&missing](const operations::MissingNodes& more) { missing.Add(more); };
  context.auditor = request.auditor.get();
  const auto is_deleted = [this, user = request.caller.principal] {
    return user != nullptr && user->IsDeleted(*context_.broker.topology());
  };
  context.is_cancelled = [&is_deleted, client = request.reception->replier] {
    return (client != nullptr && !client->IsWanted()) || is_deleted();
  };
  net::HttpResponse response = route.handler(context, request);
  if (response.status >= 400 && is_deleted()) return NotAuthorised("The user was deleted");
  if (request.has_failed_check) return BackendFailed();  // The response would hide objects.
  NameMissingNodes(route, missing, &response);
  response.user = request.reception->share.owner;
  if (route.method != "GET" && !request.is_dry_run) LogChange(request, response);
  return response;
}

std::optional<net::HttpResponse> Api::LogIn(Request* request) const {
  if (IsForged(cors_, request->http)) {
    return Failure(403, "forbidden", Text("Another web site has sent this request"));
  }
  const std::string_view authorization = request->http.headers.Get("authorization");
  if (authorization.empty()) return logins_.AskForLogin(Empty(401));
  const std::string_view token = ParseBearer(authorization);
  if (const std::optional<Caller>& checked = request->reception->login) {
    request->caller = *checked;
    // The user may have been changed or deleted while the request has waited.
    if (checked->principal != nullptr)
      request->caller.tags = checked->principal->Tags(*context_.broker.topology());
  } else if (!token.empty()) {
    request->caller = logins_.CheckToken(token, request->peer);
  } else if (IsBasic(authorization)) {
    if (!logins_.accepts_basic()) return logins_.RefuseBasic();
    const std::optional<amqp::Credentials> credentials = ParseBasic(authorization);
    if (!credentials) return Empty(400);
    request->caller = logins_.Check(*credentials, request->peer);
  } else {
    return logins_.AskForLogin(
        Failure(401, "not_authorized", Text("Only Basic and Bearer authentication work")));
  }
  if (request->caller.principal == nullptr) {
    return logins_.Refuse(request->caller, token.empty() ? Scheme::kBasic : Scheme::kBearer);
  }
  if (MayManage(*request)) return std::nullopt;
  broker::AuditRefusedLogin(context_.broker.config().audit,
                            {.user = request->caller.user,
                             .backend = std::string(request->caller.principal->backend()),
                             .interface = "HTTP",
                             .address = request->peer.address},
                            "the user has no tag that permits management");
  return NotAuthorised("Not management user");
}

std::optional<net::HttpResponse> Api::CheckAccess(Access access, const Request& request) const {
  switch (access) {
    case Access::kPublic:
    case Access::kManagement:
      break;
    case Access::kVhostVisible:
      return CheckVhost(request, /*sees_all=*/request.MayMonitor());
    case Access::kVhost:
      return CheckVhost(request, /*sees_all=*/false);
    case Access::kPolicymaker:
      if (!request.MayMakePolicies()) {
        return NotAuthorised("User not authorised to access object");
      }
      return CheckVhost(request, /*sees_all=*/request.IsAdministrator());
    case Access::kMonitoring:
      if (!request.MayMonitor()) return NotAuthorised("Not monitor user");
      break;
    case Access::kAdministrator:
      if (!request.IsAdministrator()) return NotAuthorised("Not administrator user");
      break;
  }
  return std::nullopt;
}

// Checks that the user has permissions in the path's vhost. Other users get the same answer
// whether it exists or not, so that they cannot find out its name.
std::optional<net::HttpResponse> Api::CheckVhost(const Request& request, bool sees_all) const {
  const std::string* const vhost = FindArgument(request, "vhost");
  if (vhost == nullptr || sees_all || MayEnter(context_, request, *vhost)) return std::nullopt;
  const bool exists = context_.broker.topology()->FindVhost(*vhost) != nullptr;
  return exists && request.IsAdministrator() ? NotAuthorised("Access refused.")
                                             : NoSuchVhost(request);
}

// Logs a successful change with its user and address.
void Api::LogChange(const Request& request, const net::HttpResponse& response) const {
  if (response.status >= 400) return;
  log_.Info("management.changed", {{"user", request.caller.user},
                                   {"from", request.peer.address},
                                   {"method", request.http.method},
                                   {"path", request.http.path}});
}

}  // namespace warren::management
