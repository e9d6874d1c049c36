// Reads users, passwords, limits and policies.
#pragma once

#include <boost/json/object.hpp>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

#include "cluster/catalog/records/limits.h"
#include "operations/context/context.h"

namespace warren::operations {

std::vector<std::shared_ptr<const cluster::User>> ListUsers(const Context& context);

// With an empty password or hash, the user cannot log in with a password. Returns NOT_FOUND for an
// unknown algorithm, and DATA_LOSS if the hash is not Base64.
absl::StatusOr<cluster::PasswordHash> HashOf(const Context& context, const api::Password& password);

// Returns only the limits that are set.
template <typename Limits>
boost::json::object LimitsToJson(Limits limits) {
  boost::json::object object;
  for (const cluster::Limit& limit : cluster::LimitsOf(&limits)) {
    if (*limit.value) object[{limit.name.data(), limit.name.size()}] = **limit.value;
  }
  return object;
}
// Returns NOT_FOUND for an unknown limit, and INVALID_ARGUMENT if the value is not an integer.
absl::Status SetLimit(std::string_view name, const boost::json::value& value,
                      std::span<const cluster::Limit> limits);

std::string DefaultQueueType(const Context& context, const cluster::Vhost& vhost);

// Sorted by name.
absl::StatusOr<std::vector<std::shared_ptr<const cluster::Policy>>> ListPolicies(
    const Context& context, const std::string& vhost, cluster::PolicyKind kind);

}  // namespace warren::operations
