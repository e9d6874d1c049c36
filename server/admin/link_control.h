#pragma once

#include <boost/json/value.hpp>
#include <string_view>

#include "server/admin/admin_context.h"

namespace warren::server {

// A new value for a key of the parameters of one component; null removes the key.
struct KeyChange {
  std::string_view component;
  std::string_view key;
  boost::json::value value;
};

// Changes the parameter that defines a shovel or an upstream; `entry` names it. The change is
// permanent and applies on all nodes.
grpc::Status ChangeLinks(const AdminContext& admin, const grpc::ServerContext& call,
                         const AuditEntry& entry, const KeyChange& change);

// Null for 0, which means no limit.
boost::json::value RateLimitJson(uint32_t rate);

}  // namespace warren::server
