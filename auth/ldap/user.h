// User: a user of the directory who has logged in.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

#include "auth/ldap/pool.h"
#include "broker/access/principal.h"

namespace warren::auth::ldap {

inline constexpr std::string_view kBackendName = "ldap";

struct User {
  std::string name = {};        // In the directory's spelling, if that is known. For queries.
  std::string login_name = {};  // In the client's spelling.
  std::string identity = {};    // The same for all spellings.
  std::string dn = {};
  std::vector<std::string> tags = {};
  // Whether the account for queries could read the entry `dn` at the login.
  bool has_entry = false;
  // Kept only if queries run as the user.
  std::string bind_name = {};
  base::Secret password = {};
};

inline bool IsTheUser(const Searcher& searcher) {
  return searcher.kind == Searcher::Kind::kUser && searcher.dn.empty();
}

// Returns the directory's spelling of `dn`, or UNAUTHENTICATED if the entry does not exist or is
// hidden.
absl::StatusOr<std::string> FindEntry(Directory* directory, const std::string& dn);

// The principal uses the rules that the pool has at the time of each request.
broker::PrincipalPointer MakePrincipal(User user, std::shared_ptr<Pool> pool);

}  // namespace warren::auth::ldap
