// Finds the directory's own spelling of a user's name. A server also accepts other spellings.
#pragma once

#include <string>

namespace warren::auth::ldap {

// Returns the value of ${username} with which `pattern` yields `text`, ignoring the case of the
// rest. Empty: there is none.
std::string UserNameIn(const std::string& pattern, const std::string& text);
// The same for two DNs, in any of their notations.
std::string UserNameInDn(const std::string& pattern, const std::string& dn);

}  // namespace warren::auth::ldap
