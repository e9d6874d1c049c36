// Settings: the keys auth_ldap.*. Texts that are empty were not set.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/time/time.h"

#include "base/secret.h"
#include "net/client_tls.h"

namespace warren::auth::ldap {

// The account that runs searches. If `dn` is set, it is used with `password`, whatever `kind` is.
struct Searcher {
  enum class Kind : uint8_t { kUser, kAnonymous };
  Kind kind = Kind::kUser;
  std::string dn = {};
  base::Secret password = {};
};

// Plain keys for common rules. Each stands for a query, and is used if that query is not set.
struct PlainRules {
  std::map<std::string, std::string> tag_groups = {};  // By tag.
  std::string vhost_group = {};
  std::map<std::string, std::string> resource_groups = {};  // By "configure", "write" or "read".
  std::string name_match = {};
  std::map<std::string, std::string> key_matches = {};  // By "write" or "read".
  bool is_nested = false;
  std::string member_attribute = "member";
};

struct Settings {
  std::vector<std::string> servers = {};
  uint16_t port = 389;
  // For a whole login or permission check, including its wait for a worker. It then fails.
  absl::Duration timeout = absl::Seconds(15);
  uint32_t workers_max = 64;  // Each has one thread and one connection. Further requests wait.
  absl::Duration idle_timeout = absl::Minutes(5);  // An idle worker then ends.
  bool logs_decisions = false;

  bool uses_ldaps = false;
  bool uses_starttls = false;
  net::ClientTls tls = {};

  std::string user_dn_pattern = "${username}";
  std::string user_bind_pattern = {};
  std::string dn_lookup_attribute = {};
  std::string dn_lookup_base = {};
  std::string group_lookup_base = {};  // Empty: dn_lookup_base.
  Searcher dn_lookup_bind = {};
  Searcher other_bind = {};

  // Terms of the query language.
  std::string vhost_query = {};
  std::string resource_query = {};
  std::string topic_query = {};
  std::string tag_queries = {};
  PlainRules plain = {};
};

}  // namespace warren::auth::ldap
