// Resource servers: the names under which tokens address the broker, and their rules for claims.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"

#include "auth/oauth/settings.h"
#include "auth/oauth/token.h"

namespace warren::auth::oauth {

// Returns all resource servers, with inherited values and defaults filled in: no member is nullopt.
absl::StatusOr<std::vector<ServerSettings>> ResolveServers(const Settings& settings);

// Returns the server that the claim `aud` names.
absl::StatusOr<const ServerSettings*> ChooseServer(const std::vector<ServerSettings>& servers,
                                                   const json::object& claims);

struct Scopes {
  std::vector<std::string> plain = {};  // Without the prefix, in the syntax of the server.
  std::vector<std::string> rich = {};   // From rich requests (RFC 9396), always with wildcards.
};
// Returns the scopes for this server from all claims and aliases, or an error if they are too many.
absl::StatusOr<Scopes> CollectScopes(const ServerSettings& server, const json::object& claims);

}  // namespace warren::auth::oauth
