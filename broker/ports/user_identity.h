// UserIdentity: a backend, and that backend's own name for a user.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace warren::broker {

inline constexpr std::string_view kInternalBackend = "internal";

// Equal names of different backends are different users, and one user may log in with several
// spellings of a name. So ownership, limits and shares compare identities, never names.
struct UserIdentity {
  std::string backend = std::string(kInternalBackend);  // Contains no colon.
  std::string name = {};                                // Empty: the node itself.

  bool is_internal() const { return backend == kInternalBackend; }

  // Returns "ann" for an internal user, and "ldap:ann" for another backend's. Different identities
  // have different texts. Links store such texts, so the format must never change.
  std::string ToText() const {
    return is_internal() && !name.contains(':') ? name : backend + ":" + name;
  }
  // Returns the name of the user in the catalog that has this identity's own limits.
  std::string NameInCatalog() const { return is_internal() ? name : ToText(); }
  static UserIdentity Parse(std::string_view text) {
    const size_t colon = text.find(':');
    if (colon == std::string_view::npos) return {.name = std::string(text)};
    return {.backend = std::string(text.substr(0, colon)),
            .name = std::string(text.substr(colon + 1))};
  }

  friend bool operator==(const UserIdentity&, const UserIdentity&) = default;
};

}  // namespace warren::broker
