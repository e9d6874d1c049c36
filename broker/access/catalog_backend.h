// The backend for the users and permissions that the catalog stores.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "broker/access/authenticator.h"

namespace warren::broker {

// Answers during the call. Its principals read the topology that is passed to them, so changes of
// permissions and tags apply to clients that are logged in.
std::shared_ptr<AuthBackend> MakeCatalogBackend(TopologyFn topology);

// `owner` is a result of OwnerName(). Returns false for users of other backends.
bool IsCatalogAdministrator(const Topology& topology, std::string_view owner);
// The same, if that user also has all permissions in these vhosts.
bool IsUnrestrictedAdministrator(const Topology& topology, std::string_view owner,
                                 const std::vector<std::string>& vhosts);

}  // namespace warren::broker
