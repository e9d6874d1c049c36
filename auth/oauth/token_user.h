// The user of a token: a principal whose permissions are the token's scopes.
#pragma once

#include <string_view>

#include "absl/status/statusor.h"
#include "absl/time/time.h"

#include "auth/oauth/settings.h"
#include "auth/oauth/token.h"
#include "broker/access/principal.h"

namespace warren::auth::oauth {

inline constexpr std::string_view kBackendName = "oauth2";

// Checks the claim `exp`, and returns the user. Its decisions are never pending and never change.
// Requires: the signature of the claims is verified; `server` is a result of ResolveServers().
absl::StatusOr<broker::PrincipalPointer> MakeTokenUser(const json::object& claims,
                                                       const ServerSettings& server,
                                                       absl::Time now);

// Checks the claim `nbf`, if there is one. The provider's clock may be a minute ahead.
absl::Status CheckNotBefore(const json::object& claims, absl::Time now);

}  // namespace warren::auth::oauth
