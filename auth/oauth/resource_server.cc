#include "auth/oauth/resource_server.h"

#include <algorithm>
#include <map>
#include <set>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

#include "auth/oauth/scope_pattern.h"

namespace warren::auth::oauth {
namespace {

constexpr size_t kScopesMax = 2048;
constexpr size_t kScopesBytesMax = size_t{256} << 10;

// Stops growing at the limits, because aliases and rich requests multiply the size of a token.
struct ScopeSet {
  std::set<std::string> all = {};
  size_t bytes = 0;

  bool IsOverLimit() const { return all.size() > kScopesMax || bytes > kScopesBytesMax; }
  void Add(const std::string& prefix, const std::string& rest) {
    if (!IsOverLimit() && all.insert(prefix + rest).second) bytes += prefix.size() + rest.size();
  }
};

ServerSettings Inherit(ServerSettings server, const ServerSettings& root) {
  const auto inherit = [&](auto member, const auto& fallback) {
    if (!(server.*member).has_value()) server.*member = (root.*member).value_or(fallback);
  };
  inherit(&ServerSettings::scope_prefix, server.id + ".");
  inherit(&ServerSettings::has_regex_scopes, false);
  inherit(&ServerSettings::verifies_audience, true);
  inherit(&ServerSettings::requires_expiry, true);
  if (server.provider.empty()) server.provider = root.provider;
  server.has_own_provider = server.provider != root.provider;
  if (server.scope_claims.empty()) server.scope_claims = root.scope_claims;
  if (server.aliases.empty()) server.aliases = root.aliases;
  if (server.type.empty()) server.type = root.type;
  if (server.name_claims.empty()) server.name_claims = root.name_claims;
  if (server.name_claims.empty()) server.name_claims = {"sub", "client_id"};
  return server;
}

// Adds the scopes at a path such as "realm_access.roles". A name in the path may contain dots.
void AddClaim(const json::object& object, std::string_view path, ScopeSet* scopes) {
  if (const json::value* const value = object.if_contains(path)) {
    for (const std::string& scope : WordsIn(value)) scopes->Add("", scope);
    if (!value->is_object()) return;
    for (const auto& of_server : value->get_object()) {
      const std::string prefix = std::string(of_server.key()) + ".";
      for (const std::string& scope : WordsIn(&of_server.value())) scopes->Add(prefix, scope);
    }
    return;
  }
  const size_t dot = path.find('.');
  const json::value* const inner = object.if_contains(path.substr(0, dot));
  if (inner == nullptr) return;
  if (inner->is_object()) AddClaim(inner->get_object(), path.substr(dot + 1), scopes);
  if (!inner->is_array()) return;
  for (const json::value& each : inner->get_array()) {
    if (each.is_object()) AddClaim(each.get_object(), path.substr(dot + 1), scopes);
  }
}

// Converts "cluster:c/vhost:v/queue:q/routing-key:k" to "v/q/k". Empty: not for this server.
std::string PatternsOfLocation(const std::string& location, const std::string& server) {
  std::map<std::string, std::string> parts;
  for (const absl::string_view part : absl::StrSplit(location, '/')) {
    const std::pair<std::string, std::string> pair = absl::StrSplit(part, absl::MaxSplits(':', 1));
    parts.insert(pair);
  }
  ptrdiff_t bytes_left = kTokenBytesMax;
  const auto cluster = ScopePattern::Parse(parts["cluster"], Syntax::kWildcard, {}, &bytes_left);
  if (!cluster || !cluster->Matches(server, "", nullptr)) return "";
  if (parts.contains("exchange") &&
      parts.emplace("queue", parts["exchange"]).first->second != parts["exchange"]) {
    return "";
  }
  const auto or_all = [&parts](const char* name) { return parts.emplace(name, "*").first->second; };
  return absl::StrCat(or_all("vhost"), "/", or_all("queue"), "/", or_all("routing-key"));
}

void AddRichRequest(const json::object& request, const ServerSettings& server, ScopeSet* scopes) {
  if (TextIn(request, "type") != server.type) return;
  std::set<std::string> actions;
  for (const std::string& action : WordsIn(request.if_contains("actions"))) actions.insert(action);
  for (const std::string& location : WordsIn(request.if_contains("locations"))) {
    const std::string patterns = PatternsOfLocation(location, server.id);
    if (patterns.empty()) continue;
    for (const std::string right : {"configure", "read", "write"}) {
      if (actions.contains(right)) scopes->Add(right + ":", patterns);
    }
    for (const std::string tag : {"administrator", "monitoring", "management", "policymaker"}) {
      if (actions.contains(tag) || actions.contains("tag:" + tag)) scopes->Add("tag:", tag);
    }
  }
}

}  // namespace

absl::StatusOr<std::vector<ServerSettings>> ResolveServers(const Settings& settings) {
  std::vector<ServerSettings> servers;
  for (auto [name, server] : settings.servers) {
    if (server.id.empty()) server.id = name;
    if (std::ranges::count(servers, server.id, &ServerSettings::id) > 0) {
      return absl::InvalidArgumentError(
          absl::StrCat("auth_oauth2.resource_servers: two servers have the id '", server.id, "'"));
    }
    servers.push_back(Inherit(std::move(server), settings.server));
  }
  const std::string& root = settings.server.id;
  if (!root.empty() && std::ranges::count(servers, root, &ServerSettings::id) == 0) {
    servers.push_back(Inherit(settings.server, settings.server));
  }
  if (servers.empty()) {
    return absl::InvalidArgumentError(
        "set auth_oauth2.resource_server_id to the name that tokens have in their claim aud");
  }
  for (const ServerSettings& server : servers) {
    for (const auto& [name, alias] : server.aliases) {
      if (!alias.alias.empty() && !alias.scopes.empty()) continue;
      return absl::InvalidArgumentError(
          absl::StrCat("auth_oauth2: scope_aliases.", name, " needs both keys, alias and scope"));
    }
  }
  return servers;
}

absl::StatusOr<const ServerSettings*> ChooseServer(const std::vector<ServerSettings>& servers,
                                                   const json::object& claims) {
  const std::vector<std::string> audiences = WordsIn(claims.if_contains("aud"));
  std::vector<const ServerSettings*> named;
  std::vector<const ServerSettings*> lenient;
  for (const ServerSettings& server : servers) {
    if (std::ranges::count(audiences, server.id) > 0) named.push_back(&server);
    if (server.verifies_audience == false) lenient.push_back(&server);
  }
  if (named.size() == 1) return named.front();
  if (named.empty() && lenient.size() == 1) return lenient.front();
  return absl::UnauthenticatedError(
      named.empty() ? "the token's claim aud names no resource server of the configuration"
                    : "the token's claim aud names several resource servers");
}

absl::StatusOr<Scopes> CollectScopes(const ServerSettings& server, const json::object& claims) {
  ScopeSet plain;
  const std::string paths = "scope authorization.permissions.scopes " + server.scope_claims;
  for (const absl::string_view path : absl::StrSplit(paths, ' ', absl::SkipEmpty())) {
    AddClaim(claims, {path.data(), path.size()}, &plain);
  }
  const std::set<std::string> given = plain.all;  // The scopes of an alias are not aliases again.
  for (const auto& [name, alias] : server.aliases) {
    if (!given.contains(alias.alias)) continue;
    for (const absl::string_view scope : absl::StrSplit(alias.scopes, ' ', absl::SkipEmpty())) {
      plain.Add("", std::string(scope));
    }
  }
  ScopeSet rich;
  const json::value* const requests = claims.if_contains("authorization_details");
  if (!server.type.empty() && requests != nullptr && requests->is_array()) {
    for (const json::value& each : requests->get_array()) {
      if (each.is_object()) AddRichRequest(each.get_object(), server, &rich);
    }
  }
  if (plain.IsOverLimit() || rich.IsOverLimit() ||
      plain.all.size() + rich.all.size() > kScopesMax) {
    return absl::UnauthenticatedError("the token has more than 2048 scopes, or 256 KiB of scopes");
  }
  Scopes scopes{.rich = {rich.all.begin(), rich.all.end()}};
  const std::string prefix = server.scope_prefix.value_or("");
  for (const std::string& scope : plain.all) {
    if (scope.starts_with(prefix)) scopes.plain.push_back(scope.substr(prefix.size()));
  }
  return scopes;
}

}  // namespace warren::auth::oauth
