// Variables: the values of ${username} and the like, and how they are escaped.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace warren::auth::ldap {

// The strings are borrowed. nullopt: the request has no such variable.
struct Variables {
  using Value = std::optional<std::string_view>;
  std::string_view username = {};
  Value user_dn = {};
  Value vhost = {};
  Value resource = {};
  Value name = {};
  Value permission = {};
  Value routing_key = {};
  Value client_id = {};
  bool is_for_every_key = false;  // The result must hold for all values of routing_key.

  // Also knows ad_domain and ad_user, if the user's name has the form DOMAIN\user.
  Value Find(std::string_view variable) const;
};

enum class Escaping : uint8_t {
  kNone,
  kDn,        // RFC 4514. ${user_dn} is a DN already, and is inserted as it is.
  kUserName,  // Likewise, but a pattern without '=' is no DN, and keeps the \ of DOMAIN\user.
  kRegex,     // The values match literally.
};

// Replaces the variables in `pattern`, but not those in the inserted values. Unknown variables
// stay.
std::string Fill(std::string_view pattern, const Variables& variables, Escaping escaping);

}  // namespace warren::auth::ldap
