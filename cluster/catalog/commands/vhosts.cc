#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"

#include "cluster/catalog/applying.h"
#include "cluster/catalog/policies.h"
#include "cluster/catalog/records/limits.h"
#include "cluster/catalog/removing.h"
#include "replication/protocol/versions.h"

namespace warren::cluster {
namespace {

struct BuiltIn {
  const char* name;
  const char* type;
  bool internal;
};
constexpr BuiltIn kBuiltIns[] = {
    {"", "direct", false},           {"amq.direct", "direct", false},
    {"amq.fanout", "fanout", false}, {"amq.headers", "headers", false},
    {"amq.match", "headers", false}, {"amq.rabbitmq.trace", "topic", true},
    {"amq.topic", "topic", false},
};

void MakeBuiltIns(const std::string& vhost, Work& work) {
  for (const BuiltIn& built_in : kBuiltIns) {
    Exchange exchange;
    exchange.vhost = vhost;
    exchange.name = built_in.name;
    exchange.type = built_in.type;
    exchange.internal = built_in.internal;
    const auto made = std::make_shared<const Exchange>(std::move(exchange));
    work.state.PutExchange(made);
    work.changes.emplace_back(ExchangePut{made});
  }
}

bool IsDefaultType(const std::string& name) {
  return name.empty() || name == "undefined" || name == "classic" || name == "quorum" ||
         name == "stream";
}

template <typename Map>
auto ValuesOf(const Map& map) {
  std::vector<typename Map::mapped_type> values;
  values.reserve(map.size());
  for (const auto& [key, value] : map) values.push_back(value);
  return values;
}

// Removes dependent objects first. No cascading deletes are needed, because everything is removed.
void RemoveTopology(const VhostContent& content, Work& work) {
  std::vector<Shared<Binding>> bindings;
  content.bindings.ForEach([&](const Shared<Binding>& binding) { bindings.push_back(binding); });
  for (const Shared<Binding>& binding : bindings) {
    work.state.RemoveBinding(binding);
    work.changes.emplace_back(BindingRemoved{binding});
  }
  for (const Shared<Exchange>& exchange : ValuesOf(content.exchanges)) {
    work.state.RemoveExchange(*exchange);
    work.changes.emplace_back(ExchangeGone{exchange});
  }
  for (const Shared<Queue>& queue : ValuesOf(content.queues))
    Remove(queue, DataCleanup::kNeeded, work);
}

void RemoveRights(const VhostContent& content, Work& work) {
  std::set<std::string> users;
  for (const Shared<Permission>& permission : ValuesOf(content.permissions)) {
    users.insert(permission->user);
    work.state.RemovePermission(permission->vhost, permission->user);
  }
  for (const Shared<TopicPermission>& topic : ValuesOf(content.topics)) {
    users.insert(topic->user);
    work.state.RemoveTopic(*topic);
  }
  for (const std::string& user : users) ReportPermissions(user, content.vhost->name, work);
}

void RemoveSettings(const VhostContent& content, Work& work) {
  for (const PolicyKind kind : {PolicyKind::kUser, PolicyKind::kOperator}) {
    for (const CompiledPolicy& compiled : ValuesOf(content.Policies(kind))) {
      work.state.RemovePolicy(kind, *compiled.policy);
      work.changes.emplace_back(PolicyGone{kind, compiled.policy});
    }
  }
  for (const Shared<Parameter>& parameter : ValuesOf(content.parameters)) {
    work.state.RemoveParameter(*parameter);
    work.changes.emplace_back(ParameterGone{parameter});
  }
}

void Put(Vhost vhost, const Shared<Vhost>& before, Work& work) {
  if (before != nullptr && *before == vhost) return;
  const auto made = std::make_shared<const Vhost>(std::move(vhost));
  work.state.PutVhost(made);
  work.changes.emplace_back(VhostPut{made});
}

}  // namespace

Refusal Apply(const PutVhost& command, Work& work) {
  if (Refusal refusal = CheckName("vhost", command.name)) return refusal;
  if (command.default_queue_type && !IsDefaultType(*command.default_queue_type)) {
    return PreconditionFailed(
        absl::StrCat("unsupported queue type '", *command.default_queue_type, "'"));
  }
  const VhostContent* content = work.state.FindVhost(command.name);
  if (content == nullptr && command.must_exist) return NoSuchVhost(command.name);
  const Shared<Vhost> before = content == nullptr ? nullptr : content->vhost;
  Vhost vhost = before == nullptr ? Vhost() : *before;
  vhost.name = command.name;
  if (command.description) vhost.description = *command.description;
  if (command.tags) vhost.tags = *command.tags;
  if (command.default_queue_type) {
    vhost.default_queue_type =
        *command.default_queue_type == "undefined" ? "" : *command.default_queue_type;
  }
  if (command.tracing) vhost.tracing = *command.tracing;
  if (command.protected_from_deletion) {
    vhost.protected_from_deletion = *command.protected_from_deletion;
  }
  Put(std::move(vhost), before, work);
  if (before == nullptr) MakeBuiltIns(command.name, work);
  return std::nullopt;
}

Refusal Apply(const DeleteVhost& command, Work& work) {
  const VhostContent* content = work.state.FindVhost(command.name);
  if (content == nullptr) return NoSuchVhost(command.name);
  if (content->vhost->protected_from_deletion) {
    return PreconditionFailed(
        absl::StrCat("vhost '", command.name, "' is protected from deletion"));
  }
  // Tools delete the vhosts that their definitions lack, and no export has this one.
  if (command.name == kSetAsideVhost && !SetAsideIn(work.state).empty()) {
    return PreconditionFailed(absl::StrCat(
        "vhost '", command.name,
        "' may have the only copies of messages; use `warrenctl standby return` or `discard`"));
  }
  RemoveTopology(*content, work);
  RemoveRights(*content, work);
  RemoveSettings(*content, work);
  const Shared<Vhost> vhost = content->vhost;
  work.state.RemoveVhost(command.name);
  work.changes.emplace_back(VhostGone{vhost});
  return std::nullopt;
}

Refusal Apply(const SetVhostLimits& command, Work& work) {
  const VhostContent* content = work.state.FindVhost(command.vhost);
  if (content == nullptr) return NoSuchVhost(command.vhost);
  Vhost vhost = *content->vhost;
  vhost.limits = WithLimits(vhost.limits, command.limits, command.only);
  // Older nodes ignore quotas, and all replicas must get the same result.
  if (work.state.settings().protocol < replication::kProtocolTenants)
    vhost.limits = WithoutQuotas(vhost.limits);
  Put(std::move(vhost), Shared<Vhost>(content->vhost), work);
  return std::nullopt;
}

}  // namespace warren::cluster
