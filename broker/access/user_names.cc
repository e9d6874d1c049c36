#include "broker/access/user_names.h"

#include <algorithm>
#include <array>
#include <optional>

#include "absl/strings/str_cat.h"

#include "base/text.h"
#include "cluster/catalog/unfinished_restore.h"

namespace warren::broker {
namespace {

// The texts of identities, and the names under which restores and standbys declare queues.
constexpr std::array<std::string_view, 8> kReservedNamePrefixes = {
    "internal:", "ldap:",    "http:",    "oauth2:",
    "oauth2/",   "restore ", "standby ", cluster::kHoldingUserPrefix};

// Returns whether an external user must not go by this name. An internal user without a password
// and without permissions only holds the limits of external users.
bool IsNameTaken(std::string_view name, const Topology& topology, std::string_view vhost) {
  const auto is_prefix = [name](std::string_view prefix) { return name.starts_with(prefix); };
  if (std::ranges::any_of(kReservedNamePrefixes, is_prefix)) return true;
  const cluster::User* const internal = topology.FindUser(name);
  return internal != nullptr &&
         (!internal->password.bytes.empty() || topology.FindPermission(name, vhost) != nullptr);
}

}  // namespace

std::string DistinctName(const Principal& user, const Topology& topology, std::string_view vhost) {
  const UserIdentity identity = user.identity();
  const bool is_taken = !identity.is_internal() && IsNameTaken(user.login_name(), topology, vhost);
  return is_taken ? identity.ToText() : user.login_name();
}

Refusal CheckUserId(const Principal& user, std::string_view named, const Topology& topology,
                    std::string_view vhost) {
  const bool is_own = named == user.name() || named == user.login_name();
  if (is_own && (user.backend() == kInternalBackend || !IsNameTaken(named, topology, vhost))) {
    return std::nullopt;
  }
  const std::string identity = user.identity().ToText();
  if (named == identity || user.HasTag(topology, "impersonator")) return std::nullopt;
  return amqp::Refuse(
      amqp::ReplyCode::kPreconditionFailed,
      absl::StrCat("user_id property set to '", base::Text(named), "' but authenticated user was '",
                   is_own ? identity : user.name(), "'"));
}

}  // namespace warren::broker
