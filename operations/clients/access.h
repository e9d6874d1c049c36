// Operations on the authentication backends.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"

#include "operations/context/context.h"

namespace warren::operations {

// Returns the answers of this node's backends: first to the login, then to each permission.
absl::StatusOr<std::vector<api::AccessStep>> ExplainAccess(
    const Context& context, const api::ExplainAccessRequest& request);

// Returns UNAVAILABLE with the names of running nodes that did not answer.
absl::Status ClearAuthCache(const Context& context);

// Returns the owner for a link or a trace that `user` defines; see broker::OwnerName(). A backend
// may be unable to look up a user later, for example without the user's token. An administrator
// then gets the empty owner, which has all permissions, and other users get FAILED_PRECONDITION.
absl::StatusOr<std::string> OwnerFor(const Context& context, const broker::Principal& user);

}  // namespace warren::operations
