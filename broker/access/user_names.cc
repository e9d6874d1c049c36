#include "broker/access/user_names.h"

#include <algorithm>
#include <array>
#include <optional>

#include "absl/strings/str_cat.h"

#include "base/text/text.h"
#include "cluster/catalog/unfinished_restore.h"

namespace warren::broker {
namespace {

// The texts of identities, and the names under which restores and standbys declare queues.
constexpr std::array<std::string_view, 8> kReservedNamePrefixes = {
    "internal:", "ldap:",    "http:",    "oauth2:",
    "oauth2/",   "restore ", "standby ", cluster::kHoldingUserPrefix};

// Returns whether the user must not go by this name. Warren cannot list the users of an external
// backend, so only one such backend has plain names. An internal user without a password and
// without permissions only holds the limits of external users.
bool IsNameTaken(const UserIdentity& user, std::string_view name, const NameScope& scope) {
  if (user.is_internal()) return false;
  const std::string_view owner = scope.backend_of_plain_names;
  if (!owner.empty() && user.backend != owner) return true;
  const auto is_prefix = [name](std::string_view prefix) { return name.starts_with(prefix); };
  if (std::ranges::any_of(kReservedNamePrefixes, is_prefix)) return true;
  const cluster::User* const internal = scope.topology.FindUser(name);
  return internal != nullptr && (!internal->password.bytes.empty() ||
                                 scope.topology.FindPermission(name, scope.vhost) != nullptr);
}

}  // namespace

std::string DistinctName(const Principal& user, const NameScope& scope) {
  const UserIdentity identity = user.identity();
  return IsNameTaken(identity, user.login_name(), scope) ? identity.ToText() : user.login_name();
}

Refusal CheckUserId(const Principal& user, std::string_view named, const NameScope& scope) {
  const bool is_own = named == user.name() || named == user.login_name();
  if (is_own && (user.backend() == kInternalBackend || !IsNameTaken(user.identity(), named, scope)))
    return std::nullopt;
  const std::string identity = user.identity().ToText();
  if (named == identity || user.HasTag(scope.topology, "impersonator")) return std::nullopt;
  amqp::ReplyError error = amqp::Refuse(
      amqp::ReplyCode::kPreconditionFailed,
      absl::StrCat("user_id property set to '", base::Text(named), "' but authenticated user was '",
                   is_own ? identity : user.name(), "'"));
  error.cause = amqp::ReplyError::Cause::kOtherUsersId;
  return error;
}

}  // namespace warren::broker
