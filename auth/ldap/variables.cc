#include "auth/ldap/variables.h"

#include "absl/strings/ascii.h"

namespace warren::auth::ldap {
namespace {

bool IsSpecialInDn(std::string_view value, size_t at) {
  const char c = value[at];
  return c == '\0' || std::string_view(",+\"\\<>;").contains(c) || (c == '#' && at == 0) ||
         (c == ' ' && (at == 0 || at + 1 == value.size()));
}

void AppendEscaped(std::string_view value, Escaping escaping, std::string* text) {
  for (size_t at = 0; at < value.size(); ++at) {
    const auto byte = static_cast<unsigned char>(value[at]);
    const bool is_regex = escaping == Escaping::kRegex;
    if (is_regex ? byte < 0x80 && !absl::ascii_isalnum(byte) : IsSpecialInDn(value, at)) {
      text->push_back('\\');
    }
    if (byte == 0) {
      text->append(is_regex ? "x00" : "00");
    } else {
      text->push_back(value[at]);
    }
  }
}

// Returns the position of the backslash in DOMAIN\user, or 0. If the second half began with a
// special character, the backslash would cancel the escape of that character.
size_t DomainEnd(std::string_view name) {
  const size_t at = name.find('\\');
  const bool is_split = at != std::string_view::npos && at == name.rfind('\\') &&
                        at + 1 < name.size() && !IsSpecialInDn(name.substr(at + 1), 0);
  return is_split ? at : 0;
}

}  // namespace

Variables::Value Variables::Find(std::string_view variable) const {
  if (variable == "username") return username;
  if (variable == "user_dn") return user_dn;
  if (variable == "vhost") return vhost;
  if (variable == "resource") return resource;
  if (variable == "name") return name;
  if (variable == "permission") return permission;
  if (variable == "routing_key") return routing_key;
  if (variable == "client_id") return client_id;
  const size_t end = DomainEnd(username);
  if (end > 0 && variable == "ad_domain") return username.substr(0, end);
  if (end > 0 && variable == "ad_user") return username.substr(end + 1);
  return std::nullopt;
}

std::string Fill(std::string_view pattern, const Variables& variables, Escaping escaping) {
  constexpr size_t kNameBytesMax = 16;
  const bool keeps_domain = escaping == Escaping::kUserName && !pattern.contains('=') &&
                            DomainEnd(variables.username) > 0;
  std::string text;
  for (size_t begin = 0; (begin = pattern.find("${")) != std::string_view::npos;) {
    text.append(pattern.substr(0, begin));
    pattern.remove_prefix(begin + 2);
    const size_t end = pattern.substr(0, kNameBytesMax).find('}');
    const std::string_view name = pattern.substr(0, end == std::string_view::npos ? 0 : end);
    const Variables::Value value = variables.Find(name);
    if (!value.has_value()) {
      text.append("${");
      continue;
    }
    pattern.remove_prefix(end + 1);
    if (escaping == Escaping::kNone || (escaping == Escaping::kDn && name == "user_dn")) {
      text.append(*value);
    } else if (keeps_domain && name == "username") {
      text.append(Fill("${ad_domain}\\${ad_user}", variables, Escaping::kDn));
    } else {
      AppendEscaped(*value, escaping, &text);
    }
  }
  return text.append(pattern);
}

}  // namespace warren::auth::ldap
