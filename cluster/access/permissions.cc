#include "cluster/access/permissions.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/text/text.h"

namespace warren::cluster {
namespace {

const std::string& PatternFor(const Permission& permission, Right right) {
  switch (right) {
    case Right::kConfigure:
      return permission.configure;
    case Right::kWrite:
      return permission.write;
    case Right::kRead:
      return permission.read;
  }
  return permission.configure;
}

// Appends `text`, escaped for a regular expression.
void AppendLiteral(std::string_view text, std::string* out) {
  for (const char c : text) {
    const bool plain = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
                       c == '_' || static_cast<unsigned char>(c) >= 0x80;
    if (c == '\0') {  // Escaping it with a backslash is not possible.
      absl::StrAppend(out, "\\x00");
      continue;
    }
    if (!plain) out->push_back('\\');
    out->push_back(c);
  }
}

}  // namespace

std::string_view RightName(Right right) {
  switch (right) {
    case Right::kConfigure:
      return "configure";
    case Right::kWrite:
      return "write";
    case Right::kRead:
      return "read";
  }
  return "";
}

bool AccessRules::MayUse(const Permission* permission, Right right, std::string_view name,
                         const Asker& asker) {
  if (permission == nullptr) return false;
  const std::string& text = PatternFor(*permission, right);
  // An empty pattern stands for ^$. Used directly, it would match everything.
  if (text.empty() || text == "^$") return false;
  if (name.empty()) name = "amq.default";
  std::string expanded;
  const bool is_expanded = !asker.client_id.empty() && ExpandTopicPattern(text, asker, &expanded);
  const auto pattern = patterns_.Get(is_expanded ? expanded : text);
  return pattern != nullptr && pattern->Matches(name);
}

bool AccessRules::MayUseTopic(const TopicPermission* topic, Right right,
                              std::string_view routing_key, const Asker& asker) {
  if (topic == nullptr) return true;
  const std::string& text = right == Right::kWrite ? topic->write : topic->read;
  if (text.empty()) return routing_key.empty();  // ^$
  // In a binding's key, such an id would be a wildcard for the ids of others.
  const bool is_wildcard = asker.client_id.find_first_of("*#") != std::string_view::npos;
  if (is_wildcard && right == Right::kRead && text.contains("{client_id}")) return false;
  std::string expanded;
  if (!ExpandTopicPattern(text, asker, &expanded)) return false;
  const auto pattern = patterns_.Get(expanded);
  return pattern != nullptr && pattern->Matches(routing_key);
}

bool ExpandTopicPattern(std::string_view pattern, const Asker& asker, std::string* expanded) {
  const std::pair<std::string_view, std::string_view> variables[] = {
      {"{username}", asker.user}, {"{vhost}", asker.vhost}, {"{client_id}", asker.client_id}};
  expanded->clear();
  while (!pattern.empty()) {
    const auto* found =
        std::find_if(std::begin(variables), std::end(variables),
                     [pattern](const auto& each) { return pattern.starts_with(each.first); });
    if (found == std::end(variables)) {
      expanded->push_back(pattern.front());
      pattern.remove_prefix(1);
      continue;
    }
    if (found->second.empty()) return false;
    AppendLiteral(found->second, expanded);
    pattern.remove_prefix(found->first.size());
  }
  return true;
}

amqp::ReplyError AccessRefused(Right right, std::string_view kind, std::string_view name,
                               std::string_view vhost, std::string_view user) {
  return amqp::Refuse(
      amqp::ReplyCode::kAccessRefused,
      absl::StrCat(base::Text(RightName(right)), " access to ", base::Text(kind), " '",
                   name.empty() ? "amq.default" : base::Text(name), "' in vhost '",
                   base::Text(vhost), "' refused for user '", base::Text(user), "'"));
}

amqp::ReplyError TopicAccessRefused(Right right, std::string_view routing_key,
                                    std::string_view exchange, std::string_view vhost,
                                    std::string_view user) {
  return amqp::Refuse(
      amqp::ReplyCode::kAccessRefused,
      absl::StrCat(base::Text(RightName(right)), " access to topic '", base::Text(routing_key),
                   "' in exchange '", base::Text(exchange), "' in vhost '", base::Text(vhost),
                   "' refused for user '", base::Text(user), "'"));
}

bool HasTag(const User& user, std::string_view tag) {
  return std::find(user.tags.begin(), user.tags.end(), tag) != user.tags.end();
}

bool MayMonitor(const User& user) {
  return HasTag(user, "administrator") || HasTag(user, "monitoring");
}

bool MayMakePolicies(const User& user) {
  return HasTag(user, "administrator") || HasTag(user, "policymaker");
}

bool MayManage(const User& user) {
  return HasTag(user, "management") || MayMonitor(user) || MayMakePolicies(user);
}

}  // namespace warren::cluster
