// Keys: the LDAP backend.
#include "server/config/key_builder.h"

namespace warren::server {
namespace {

using LdapSettings = auth::ldap::Settings;
using auth::ldap::PlainRules;
using auth::ldap::Searcher;

constexpr char kLdap[] = "LDAP";

template <typename Field>
auto LdapPlace(Field LdapSettings::*field) {
  return Place{&Config::ldap, field};
}

// A field in a part of the LDAP settings.
template <typename Part, typename Field>
struct InnerLdapPlace {
  Part LdapSettings::*part = nullptr;
  Field Part::*field = nullptr;
  Field& Of(Config& config) const { return config.ldap.*part.*field; }
  const Field& Of(const Config& config) const { return config.ldap.*part.*field; }
};
template <typename Part, typename Field>
auto LdapPlace(Part LdapSettings::*part, Field Part::*field) {
  return InnerLdapPlace<Part, Field>{part, field};
}

// An empty rule would allow everything, as if it were not set.
Key NotEmpty(Key key) {
  key.set = [set = key.set](const KeyNames& names, std::string_view value, Config* config) {
    return !value.empty() && set(names, value, config);
  };
  return key;
}

void AddLdapServerKeys(Keys* keys) {
  keys->push_back(CustomKey(
      {"auth_ldap.servers.$n", kLdap,
       "The servers, in the order in which they are tried. The node stays with the one that "
       "answers."},
      "a host name or an address, without a port",
      [](const KeyNames&, std::string_view value, Config* config) {
        config->ldap.servers.emplace_back(value);
        const bool has_port = std::count(value.begin(), value.end(), ':') == 1;
        return !value.empty() && !has_port && value.find_first_of("/[ ") == std::string_view::npos;
      }));
  keys->push_back(
      NumberKey({"auth_ldap.port", kLdap, "Port of all servers. LDAPS usually has 636."},
                LdapPlace(&LdapSettings::port), {.min = 1, .max = 65'535}));
  keys->push_back(DurationKey(
      {"auth_ldap.timeout", kLdap, "Time for a login or a permission check, with all servers."},
      LdapPlace(&LdapSettings::timeout),
      {.min = absl::Milliseconds(100), .max = absl::Minutes(1), .is_capped = true}));
  keys->push_back(NumberKey({"auth_ldap.connection_pool_size", kLdap,
                             "Maximum number of connections. Each has a thread."},
                            LdapPlace(&LdapSettings::workers_max), {.min = 1, .max = 1024}));
  keys->push_back(
      DurationKey({"auth_ldap.idle_timeout", kLdap, "An unused connection is then closed."},
                  LdapPlace(&LdapSettings::idle_timeout), {.is_capped = true}));
  Key log = ChoiceKey(
      {"auth_ldap.log", kLdap, "Log each answer of the directory, with the steps of its query."},
      LdapPlace(&LdapSettings::logs_decisions),
      Choices<bool>{{"false", false}, {"true", true}, {"network", true}, {"network_unsafe", true}});
  log.warn = [](std::string_view value) {
    return value.starts_with("network") ? "has the effect of true: traffic is never logged" : "";
  };
  keys->push_back(std::move(log));
  keys->push_back(FlagKey({"auth_ldap.use_ssl", kLdap, "Use TLS from the first byte (LDAPS)."},
                          LdapPlace(&LdapSettings::uses_ldaps)));
  keys->push_back(FlagKey({"auth_ldap.use_starttls", kLdap, "Require StartTLS on the plain port."},
                          LdapPlace(&LdapSettings::uses_starttls)));
  AddTlsClientKeys(
      keys, kLdap, "auth_ldap.ssl_options.",
      [](const KeyNames&, Config* config) -> net::ClientTls& { return config->ldap.tls; });
}

void AddSearcherKeys(Keys* keys, const std::string& name, const std::string& task,
                     Searcher LdapSettings::*part) {
  keys->push_back(ChoiceKey(
      {name, kLdap, absl::StrCat("The identity that ", task, ", unless an account is set.")},
      LdapPlace(part, &Searcher::kind),
      Choices<Searcher::Kind>{{"as_user", Searcher::Kind::kUser},
                              {"anon", Searcher::Kind::kAnonymous}}));
  keys->push_back(TextKey({name + ".user_dn", kLdap, absl::StrCat("An account that ", task, ".")},
                          LdapPlace(part, &Searcher::dn), "a DN"));
  keys->push_back(SecretKey({name + ".password", kLdap, "Password of that account."},
                            LdapPlace(part, &Searcher::password)));
}

void AddLdapLoginKeys(Keys* keys) {
  const auto add = [keys](const char* name, std::string LdapSettings::*field, const char* help) {
    Key key = TextKey({absl::StrCat("auth_ldap.", name), kLdap, help}, LdapPlace(field));
    // RabbitMQ's word for a key that is not set.
    key.set = [set = key.set](const KeyNames& names, std::string_view value, Config* config) {
      return value == "none" || set(names, value, config);
    };
    keys->push_back(std::move(key));
  };
  add("user_dn_pattern", &LdapSettings::user_dn_pattern,
      "The DN of a user, or with dn_lookup_attribute, the value to search for.");
  add("user_bind_pattern", &LdapSettings::user_bind_pattern,
      "The name to bind with, if it is not the one of user_dn_pattern.");
  add("dn_lookup_attribute", &LdapSettings::dn_lookup_attribute,
      "Search for the user's entry by this attribute.");
  add("dn_lookup_base", &LdapSettings::dn_lookup_base, "The DN below which users are searched.");
  add("group_lookup_base", &LdapSettings::group_lookup_base,
      "The DN below which nested groups are searched.");
  keys->back().default_text = "dn_lookup_base";
  AddSearcherKeys(keys, "auth_ldap.dn_lookup_bind", "searches for the user's entry",
                  &LdapSettings::dn_lookup_bind);
  AddSearcherKeys(keys, "auth_ldap.other_bind", "runs the queries", &LdapSettings::other_bind);
}

void AddLdapQueryKeys(Keys* keys) {
  const auto add = [keys](const char* name, std::string LdapSettings::*field, const char* help) {
    keys->push_back(NotEmpty(TextKey({absl::StrCat("auth_ldap.queries.", name), kLdap, help},
                                     LdapPlace(field), "a query")));
    keys->back().default_text = "{constant, true}";
  };
  add("vhost_access", &LdapSettings::vhost_query,
      "Whether a user may enter a virtual host. Replaces auth_ldap.vhost_access.group.");
  add("resource_access", &LdapSettings::resource_query,
      "Whether a user may use a queue or exchange. Replaces the keys of "
      "auth_ldap.resource_access.");
  add("topic_access", &LdapSettings::topic_query,
      "Whether a user may use a routing key. Replaces the keys of auth_ldap.topic_access.");
  add("tags", &LdapSettings::tag_queries,
      "A list of tags with their queries. Replaces the keys of auth_ldap.tags.");
  keys->back().default_text = "no tags";
}

// Sets the element `name` of a map; if `name` is empty, the one that the wildcard names.
Key LdapMapKey(KeyDescription description, std::string expects,
               std::map<std::string, std::string> PlainRules::*map, const std::string& name) {
  return NotEmpty(
      CustomKey(std::move(description), std::move(expects),
                [map, name](const KeyNames& names, std::string_view value, Config* config) {
                  (config->ldap.plain.*map)[name.empty() ? names[0] : name] = value;
                  return true;
                }));
}

void AddPlainLdapKeys(Keys* keys) {
  constexpr char kRegex[] = "a regular expression";
  const auto place = [](auto field) { return LdapPlace(&LdapSettings::plain, field); };
  keys->push_back(
      LdapMapKey({"auth_ldap.tags.$tag.group", kLdap, "Members of this group have the tag."},
                 "a DN", &PlainRules::tag_groups, ""));
  keys->push_back(NotEmpty(TextKey({"auth_ldap.vhost_access.group", kLdap,
                                    "Only members of this group may enter a virtual host."},
                                   place(&PlainRules::vhost_group), "a DN")));
  for (const std::string right : {"configure", "write", "read"}) {
    keys->push_back(LdapMapKey(
        {"auth_ldap.resource_access." + right + ".group", kLdap,
         "Only members of this group have the permission. Permissions without a group are then "
         "refused."},
        "a DN", &PlainRules::resource_groups, right));
  }
  keys->push_back(NotEmpty(TextKey({"auth_ldap.resource_access.name_match", kLdap,
                                    "Only queues and exchanges with such a name may be used."},
                                   place(&PlainRules::name_match), kRegex)));
  for (const std::string right : {"write", "read"}) {
    keys->push_back(LdapMapKey(
        {"auth_ldap.topic_access." + right + ".routing_key_match", kLdap,
         "The routing keys that may be used with topic exchanges. A permission without a pattern "
         "is then refused."},
        kRegex, &PlainRules::key_matches, right));
  }
  keys->push_back(FlagKey(
      {"auth_ldap.groups.nested", kLdap, "The keys that end in .group include nested groups."},
      place(&PlainRules::is_nested)));
  keys->push_back(TextKey({"auth_ldap.groups.member_attribute", kLdap,
                           "For those keys: the attribute with the DNs of a group's members."},
                          place(&PlainRules::member_attribute)));
}

}  // namespace

void AddLdapKeys(Keys* keys) {
  AddLdapServerKeys(keys);
  AddLdapLoginKeys(keys);
  AddLdapQueryKeys(keys);
  AddPlainLdapKeys(keys);
}

}  // namespace warren::server
