#include "auth/ldap/own_name.h"

#include <ldap.h>

#include <string_view>

#include "absl/strings/match.h"

namespace warren::auth::ldap {
namespace {

// Returns the unescaped values of the DN, each followed by a zero byte. Empty: it is no DN.
std::string ValuesOfDn(const std::string& text) {
  LDAPDN dn = nullptr;
  if (ldap_str2dn(text.c_str(), &dn, LDAP_DN_FORMAT_LDAP) != LDAP_SUCCESS) return "";
  std::string values;
  for (LDAPRDN* part = dn; part != nullptr && *part != nullptr; ++part) {
    for (LDAPAVA** pair = *part; *pair != nullptr; ++pair) {
      values.append((*pair)->la_value.bv_val, (*pair)->la_value.bv_len).push_back('\0');
    }
  }
  ldap_dnfree(dn);
  return values;
}

}  // namespace

std::string UserNameIn(const std::string& pattern, const std::string& text) {
  constexpr std::string_view kVariable = "${username}";
  const size_t at = pattern.find(kVariable);
  if (at == std::string::npos) return "";
  const std::string after = pattern.substr(at + kVariable.size());
  const bool fits = text.size() > at + after.size() &&
                    absl::StartsWithIgnoreCase(text, pattern.substr(0, at)) &&
                    absl::EndsWithIgnoreCase(text, after);
  return fits ? text.substr(at, text.size() - at - after.size()) : "";
}

std::string UserNameInDn(const std::string& pattern, const std::string& dn) {
  return UserNameIn(ValuesOfDn(pattern), ValuesOfDn(dn));
}

}  // namespace warren::auth::ldap
