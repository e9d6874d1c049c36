// Rules: settings that were checked, with their parsed queries.
#pragma once

#include <memory>

#include "absl/status/statusor.h"

#include "auth/ldap/query.h"
#include "auth/ldap/settings.h"
#include "auth/ldap/stream.h"

namespace warren::auth::ldap {

struct Rules {
  Settings settings = {};  // With the default of group_lookup_base.
  Query vhost = {};
  Query resource = {};
  Query topic = {};
  TagQueries tags = {};
  TlsContext tls = nullptr;
};
using RulesPointer = std::shared_ptr<const Rules>;

// Errors name the key to correct.
absl::StatusOr<RulesPointer> MakeRules(Settings settings);

}  // namespace warren::auth::ldap
