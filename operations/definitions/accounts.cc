#include "operations/definitions/accounts.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

#include "base/status_macros.h"
#include "base/text/text.h"
#include "cluster/access/password.h"

namespace warren::operations {

std::vector<std::shared_ptr<const cluster::User>> ListUsers(const Context& context) {
  std::vector<std::shared_ptr<const cluster::User>> users;
  context.LookAtState([&users](const cluster::State& state) {
    for (const auto& [name, user] : state.users()) users.push_back(user);
  });
  return users;
}

absl::StatusOr<cluster::PasswordHash> HashOf(const Context& context,
                                             const api::Password& password) {
  if (!password.clear().empty()) return context.broker.HashPassword(base::Secret(password.clear()));
  if (password.hashed().base64().empty()) return cluster::PasswordHash();
  const std::string& name = password.hashed().algorithm();
  const auto algorithm =
      name.empty() ? context.broker.config().password_hashing : cluster::FindAlgorithm(name);
  if (!algorithm)
    return absl::NotFoundError(absl::StrCat("unknown hashing algorithm '", name, "'"));
  auto hash = cluster::FromBase64(*algorithm, password.hashed().base64());
  if (!hash.ok()) return absl::DataLossError(hash.status().message());
  if (cluster::HasRightLength(*hash)) return hash;
  return absl::InvalidArgumentError(absl::StrCat("the password hash has a wrong length for ",
                                                 std::string(cluster::AlgorithmName(*algorithm))));
}

std::string DefaultQueueType(const Context& context, const cluster::Vhost& vhost) {
  if (!vhost.default_queue_type.empty()) return vhost.default_queue_type;
  return std::string(cluster::QueueTypeName(context.broker.config().clients.default_queue_type));
}

absl::Status SetLimit(std::string_view name, const boost::json::value& value,
                      std::span<const cluster::Limit> limits) {
  const auto limit = std::ranges::find(limits, name, &cluster::Limit::name);
  if (limit == limits.end()) {
    const std::string known = absl::StrJoin(
        limits, ", ", [](std::string* out, const cluster::Limit& each) { out->append(each.name); });
    return absl::NotFoundError(
        absl::StrCat("unknown limit '", base::Text(name), "'; the limits are ", known));
  }
  if (!value.is_int64())
    return absl::InvalidArgumentError(
        absl::StrCat("the limit '", base::Text(name), "' must be an integer"));
  *limit->value = value.get_int64();
  return absl::OkStatus();
}

absl::StatusOr<std::vector<std::shared_ptr<const cluster::Policy>>> ListPolicies(
    const Context& context, const std::string& vhost, cluster::PolicyKind kind) {
  std::vector<std::shared_ptr<const cluster::Policy>> policies;
  WARREN_RETURN_IF_ERROR(context.LookAtVhost(vhost, [&](const cluster::VhostContent& content) {
    for (const auto& [name, compiled] : content.Policies(kind)) policies.push_back(compiled.policy);
  }));
  return policies;
}

}  // namespace warren::operations
