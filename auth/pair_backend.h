// The backend for an entry with `authn` and `authz`.
#pragma once

#include <memory>

#include "broker/access/authenticator.h"

namespace warren::auth {

// `authn` checks the credentials and names the user. `authz` must know this user, too, and decides
// about its permissions. The user has the tags of both, except those of an HTTP server or a token
// as `authz`. The owner of a link is only looked up in `authz`.
std::shared_ptr<broker::AuthBackend> MakePairBackend(std::shared_ptr<broker::AuthBackend> authn,
                                                     std::shared_ptr<broker::AuthBackend> authz);

}  // namespace warren::auth
