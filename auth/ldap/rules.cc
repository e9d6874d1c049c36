#include "auth/ldap/rules.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

#include "auth/ldap/term.h"
#include "base/status_macros.h"

namespace warren::auth::ldap {
namespace {

std::string GroupTerm(const PlainRules& plain, const std::string& dn) {
  return absl::StrCat(plain.is_nested ? "{in_group_nested, " : "{in_group, ", StringTerm(dn), ", ",
                      StringTerm(plain.member_attribute), "}");
}

std::string MatchTerm(const char* variable, const std::string& regex) {
  return absl::StrCat("{match, \"${", variable, "}\", ", StringTerm(regex), "}");
}

// Returns a list with the tuple {`prefix`NAME, `term_of`(VALUE)} for each of `values`.
std::string ListTerm(const char* prefix, const std::map<std::string, std::string>& values,
                     absl::FunctionRef<std::string(const std::string&)> term_of) {
  const auto append = [&](std::string* text, const auto& each) {
    absl::StrAppend(text, "{", prefix, "'", each.first, "', ", term_of(each.second), "}");
  };
  return absl::StrCat("[", absl::StrJoin(values, ", ", append), "]");
}

// Uses the query `text` if it is set, and otherwise all `plain` terms.
absl::StatusOr<Query> ChooseQuery(const char* name, const std::string& text,
                                  const std::vector<std::string>& plain) {
  const std::string all = absl::StrCat("{'and', [", absl::StrJoin(plain, ", "), "]}");
  if (text.empty() && plain.empty()) return Query{.kind = Query::Kind::kTrue};
  WARREN_ASSIGN_OR_RETURN(Query query, ParseQuery(text.empty() ? all : text),
                          absl::StrCat(text.empty() ? "auth_ldap." : "auth_ldap.queries.", name));
  return query;
}

absl::Status ReadQueries(Rules* rules) {
  const Settings& settings = rules->settings;
  const PlainRules& plain = settings.plain;
  const auto group = [&](const std::string& dn) { return GroupTerm(plain, dn); };
  const auto key_match = [](const std::string& regex) { return MatchTerm("routing_key", regex); };
  std::vector<std::string> vhost, resource, topic;
  if (!plain.vhost_group.empty()) vhost.push_back(group(plain.vhost_group));
  if (!plain.name_match.empty()) resource.push_back(MatchTerm("name", plain.name_match));
  if (!plain.resource_groups.empty()) {
    resource.push_back("{for, " + ListTerm("permission, ", plain.resource_groups, group) + "}");
  }
  if (!plain.key_matches.empty()) {
    topic.push_back("{for, " + ListTerm("permission, ", plain.key_matches, key_match) + "}");
  }
  WARREN_ASSIGN_OR_RETURN(rules->vhost, ChooseQuery("vhost_access", settings.vhost_query, vhost));
  WARREN_ASSIGN_OR_RETURN(rules->resource,
                          ChooseQuery("resource_access", settings.resource_query, resource));
  WARREN_ASSIGN_OR_RETURN(rules->topic, ChooseQuery("topic_access", settings.topic_query, topic));
  const std::string tags =
      settings.tag_queries.empty() ? ListTerm("", plain.tag_groups, group) : settings.tag_queries;
  WARREN_ASSIGN_OR_RETURN(
      rules->tags, ParseTagQueries(tags),
      settings.tag_queries.empty() ? "auth_ldap.tags" : "auth_ldap.queries.tags");
  return absl::OkStatus();
}

// Returns null if there is no fault.
const char* FaultOf(const Rules& rules) {
  const Settings& settings = rules.settings;
  if (settings.servers.empty()) return "auth_ldap.servers.1 is missing; set it to a host";
  if (settings.uses_ldaps && settings.uses_starttls) {
    return "auth_ldap.use_ssl and auth_ldap.use_starttls exclude each other; remove one";
  }
  if (settings.dn_lookup_bind.dn.empty() != settings.dn_lookup_bind.password.empty()) {
    return "auth_ldap.dn_lookup_bind needs both .user_dn and .password";
  }
  if (settings.other_bind.dn.empty() != settings.other_bind.password.empty()) {
    return "auth_ldap.other_bind needs both .user_dn and .password";
  }
  if (!settings.dn_lookup_attribute.empty()) {
    if (settings.dn_lookup_base.empty())
      return "auth_ldap.dn_lookup_base is missing; set it to a DN";
    if (!IsAttributeName(settings.dn_lookup_attribute)) {
      return "auth_ldap.dn_lookup_attribute is not the name of an attribute";
    }
  }
  const auto is_nested = [](const Query& query) { return query.Uses(Query::Kind::kInGroupNested); };
  const bool has_nested = is_nested(rules.vhost) || is_nested(rules.resource) ||
                          is_nested(rules.topic) ||
                          std::any_of(rules.tags.begin(), rules.tags.end(),
                                      [&](const auto& tag) { return is_nested(tag.second); });
  if (has_nested && settings.group_lookup_base.empty()) {
    return "auth_ldap.group_lookup_base is missing; nested groups are searched below this DN";
  }
  return nullptr;
}

}  // namespace

absl::StatusOr<RulesPointer> MakeRules(Settings settings) {
  if (settings.group_lookup_base.empty()) settings.group_lookup_base = settings.dn_lookup_base;
  const auto rules = std::make_shared<Rules>(Rules{.settings = std::move(settings)});
  WARREN_RETURN_IF_ERROR(ReadQueries(rules.get()));
  if (const char* const fault = FaultOf(*rules)) return absl::InvalidArgumentError(fault);
  if (rules->settings.uses_ldaps || rules->settings.uses_starttls) {
    WARREN_ASSIGN_OR_RETURN(rules->tls, MakeTlsContext(rules->settings.tls));
  }
  return RulesPointer(rules);
}

}  // namespace warren::auth::ldap
