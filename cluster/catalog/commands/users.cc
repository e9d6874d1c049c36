#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"

#include "cluster/catalog/applying.h"
#include "cluster/catalog/pattern.h"
#include "cluster/catalog/records/limits.h"
#include "cluster/catalog/removing.h"
#include "replication/protocol/versions.h"

namespace warren::cluster {
namespace {

constexpr size_t kTagsMax = 32;
constexpr size_t kHashBytesMax = 128;

void Put(User user, const Shared<User>& before, Work& work) {
  if (before != nullptr && *before == user) return;
  const auto made = std::make_shared<const User>(std::move(user));
  work.state.PutUser(made);
  work.changes.emplace_back(UserPut{made});
}

Refusal CheckTags(const std::vector<std::string>& tags) {
  if (tags.size() > kTagsMax) {
    return PreconditionFailed(
        absl::StrCat("A user can have at most ", kTagsMax, " tags (received ", tags.size(), ")"));
  }
  for (const std::string& tag : tags) {
    if (Refusal refusal = CheckName("tag", tag)) return refusal;
  }
  return std::nullopt;
}

Refusal CheckPattern(const std::string& pattern, const State& state) {
  const auto compiled = Pattern::Compile(pattern);
  if (compiled.ok() && (*compiled)->has_old_syntax() &&
      state.settings().protocol < replication::kProtocolMirroredQueues)
    return NeedsUpgrade(absl::StrCat("the regular expression '", pattern, "'"));
  if (compiled.ok()) return std::nullopt;
  return PreconditionFailed(absl::StrCat("invalid regular expression '", pattern,
                                         "': ", std::string(compiled.status().message())));
}

Refusal CheckUserAndVhost(const State& state, const std::string& user, const std::string& vhost) {
  if (state.FindUser(user) == nullptr) return NoSuchUser(user);
  if (state.FindVhost(vhost) == nullptr) return NoSuchVhost(vhost);
  return std::nullopt;
}

std::vector<Shared<TopicPermission>> TopicsOf(const VhostContent& content,
                                              const std::string& user) {
  std::vector<Shared<TopicPermission>> topics;
  for (auto at = content.topics.lower_bound({user, ""});
       at != content.topics.end() && at->first.first == user; ++at) {
    topics.push_back(at->second);
  }
  return topics;
}

}  // namespace

// ---- Users --------------------------------------------------------------------------------------

Refusal Apply(const PutUser& command, Work& work) {
  if (Refusal refusal = CheckName("user", command.name)) return refusal;
  if (command.tags) {
    if (Refusal refusal = CheckTags(*command.tags)) return refusal;
  }
  if (command.password && command.password->bytes.size() > kHashBytesMax) {
    return PreconditionFailed("the password hash is too long");
  }
  const Shared<User>* found = work.state.FindUser(command.name);
  const Shared<User> before = found == nullptr ? nullptr : *found;
  if (before == nullptr && command.presence == Presence::kMustExist)
    return NoSuchUser(command.name);
  User user = before == nullptr ? User() : *before;
  user.name = command.name;
  if (command.password) user.password = *command.password;
  if (command.tags) user.tags = *command.tags;
  if (command.limits) user.limits = *command.limits;
  // An equal user is the result of the same command, which may be executed twice.
  if (before != nullptr && command.presence == Presence::kMustBeNew && user != *before) {
    return PreconditionFailed(absl::StrCat("user '", command.name, "' already exists"));
  }
  Put(std::move(user), before, work);
  return std::nullopt;
}

Refusal Apply(const DeleteUser& command, Work& work) {
  const Shared<User>* found = work.state.FindUser(command.name);
  if (found == nullptr) return NoSuchUser(command.name);
  const Shared<User> user = *found;
  std::vector<std::string> concerned;
  for (const auto& [name, content] : work.state.vhosts()) {
    if (content.permissions.contains(user->name) || !TopicsOf(content, user->name).empty()) {
      concerned.push_back(name);
    }
  }
  for (const std::string& vhost : concerned) {
    const VhostContent& content = *work.state.FindVhost(vhost);
    for (const auto& topic : TopicsOf(content, user->name)) work.state.RemoveTopic(*topic);
    if (content.permissions.contains(user->name)) work.state.RemovePermission(vhost, user->name);
    ReportPermissions(user->name, vhost, work);
  }
  work.state.RemoveUser(user->name);
  work.changes.emplace_back(UserGone{user});
  return std::nullopt;
}

Refusal Apply(const SetUserLimits& command, Work& work) {
  const Shared<User>* found = work.state.FindUser(command.user);
  if (found == nullptr) return NoSuchUser(command.user);
  User user = **found;
  user.limits = WithLimits(user.limits, command.limits, command.only);
  Put(std::move(user), Shared<User>(*found), work);
  return std::nullopt;
}

// ---- Permissions --------------------------------------------------------------------------------

Refusal Apply(const PutPermission& command, Work& work) {
  const Permission& permission = command.permission;
  if (Refusal refusal = CheckUserAndVhost(work.state, permission.user, permission.vhost))
    return refusal;
  for (const std::string* pattern : {&permission.configure, &permission.write, &permission.read}) {
    if (Refusal refusal = CheckPattern(*pattern, work.state)) return refusal;
  }
  const auto& permissions = work.state.FindVhost(permission.vhost)->permissions;
  const auto before = permissions.find(permission.user);
  if (before != permissions.end() && *before->second == permission) return std::nullopt;
  work.state.PutPermission(std::make_shared<const Permission>(permission));
  ReportPermissions(permission.user, permission.vhost, work);
  return std::nullopt;
}

Refusal Apply(const ClearPermission& command, Work& work) {
  if (Refusal refusal = CheckUserAndVhost(work.state, command.user, command.vhost)) return refusal;
  if (!work.state.FindVhost(command.vhost)->permissions.contains(command.user)) {
    return std::nullopt;
  }
  work.state.RemovePermission(command.vhost, command.user);
  ReportPermissions(command.user, command.vhost, work);
  return std::nullopt;
}

Refusal Apply(const PutTopicPermission& command, Work& work) {
  const TopicPermission& permission = command.permission;
  if (Refusal refusal = CheckUserAndVhost(work.state, permission.user, permission.vhost))
    return refusal;
  if (permission.exchange.size() > 255)
    return PreconditionFailed("the exchange's name is too long");
  if (Refusal refusal = CheckUtf8("name of the exchange", permission.exchange)) return refusal;
  for (const std::string* pattern : {&permission.write, &permission.read}) {
    if (Refusal refusal = CheckPattern(*pattern, work.state)) return refusal;
  }
  const auto& topics = work.state.FindVhost(permission.vhost)->topics;
  const auto before = topics.find(std::pair(permission.user, permission.exchange));
  if (before != topics.end() && *before->second == permission) return std::nullopt;
  work.state.PutTopic(std::make_shared<const TopicPermission>(permission));
  ReportPermissions(permission.user, permission.vhost, work);
  return std::nullopt;
}

Refusal Apply(const ClearTopicPermission& command, Work& work) {
  if (Refusal refusal = CheckUserAndVhost(work.state, command.user, command.vhost)) return refusal;
  const VhostContent& content = *work.state.FindVhost(command.vhost);
  bool changed = false;
  for (const Shared<TopicPermission>& topic : TopicsOf(content, command.user)) {
    if (command.exchange && *command.exchange != topic->exchange) continue;
    work.state.RemoveTopic(*topic);
    changed = true;
  }
  if (changed) ReportPermissions(command.user, command.vhost, work);
  return std::nullopt;
}

}  // namespace warren::cluster
