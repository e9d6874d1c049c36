#include "broker/settings/vhost_defaults.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"

#include "base/status_macros.h"

namespace warren::broker {
namespace {

cluster::PutPermission RightsOf(const FirstUser& user) {
  return {{.user = user.name,
           .vhost = user.vhost,
           .configure = user.configure,
           .write = user.write,
           .read = user.read}};
}

}  // namespace

absl::Status BootstrapBatch::Add(cluster::Step step) {
  std::string new_vhost;
  if (const auto* const vhost = std::get_if<cluster::PutVhost>(&step)) {
    const bool is_new = vhosts_.insert(vhost->name).second;
    if (is_new && now_->FindVhost(vhost->name) == nullptr) new_vhost = vhost->name;
  } else if (const auto* const user = std::get_if<cluster::PutUser>(&step)) {
    users_.insert(user->name);
  }
  batch_.steps.push_back(std::move(step));
  return new_vhost.empty() ? absl::OkStatus() : AddDefaultsOf(new_vhost);
}

absl::Status BootstrapBatch::AddDefaultsOf(const std::string& vhost) {
  const auto limits =
      std::find_if(defaults_->limits.begin(), defaults_->limits.end(),
                   [&vhost](const auto& each) { return each.vhosts->Matches(vhost); });
  if (limits != defaults_->limits.end()) {
    batch_.steps.emplace_back(cluster::SetVhostLimits{.vhost = vhost, .limits = limits->limits});
  }
  for (const VhostDefaults::OperatorPolicy& each : defaults_->operator_policies) {
    if (!each.vhosts->Matches(vhost)) continue;
    cluster::PutPolicy put{.kind = cluster::PolicyKind::kOperator, .policy = each.policy};
    put.policy.vhost = vhost;
    batch_.steps.emplace_back(std::move(put));
  }
  for (const VhostDefaults::User& each : defaults_->users) {
    if (!each.vhosts->Matches(vhost)) continue;
    FirstUser user = each.user;
    user.vhost = vhost;
    const bool is_there = now_->FindUser(user.name) != nullptr || users_.contains(user.name);
    if (!is_there) WARREN_RETURN_IF_ERROR(Put(user));
    batch_.steps.emplace_back(RightsOf(user));
  }
  return absl::OkStatus();
}

absl::Status BootstrapBatch::AddVhost(const std::string& name) {
  if (now_->FindVhost(name) != nullptr || vhosts_.contains(name)) return absl::OkStatus();
  cluster::PutVhost put;
  put.name = name;
  return Add(std::move(put));
}

absl::Status BootstrapBatch::AddUser(const FirstUser& user) {
  WARREN_RETURN_IF_ERROR(AddVhost(user.vhost));
  WARREN_RETURN_IF_ERROR(Put(user));
  batch_.steps.emplace_back(RightsOf(user));
  return absl::OkStatus();
}

absl::Status BootstrapBatch::Put(const FirstUser& user) {
  cluster::PutUser put;
  put.name = user.name;
  put.tags = user.tags;
  if (!user.password.empty()) {
    WARREN_ASSIGN_OR_RETURN(put.password, hash_(user.password), absl::StrCat("user ", user.name));
  }
  return Add(std::move(put));
}

}  // namespace warren::broker
