#include "broker/events/audit.h"

#include <optional>
#include <variant>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

#include "base/check.h"
#include "broker/access/claimed_name.h"
#include "broker/ports/reply_status.h"
#include "cluster/catalog/records/limits.h"

namespace warren::broker {
namespace {

// Of one import. More lines would push all earlier ones out of the rotated files.
constexpr size_t kRoutingStepsMax = 1000;

// Converts a step to its entry. Each kind of step must be listed, so that a new one needs a
// decision.
struct StepDescriber {
  using Entry = std::optional<AuditEntry>;

  static AuditEntry In(const std::string& vhost, base::LogName event, const std::string& name) {
    return {.event = event, .vhost = vhost, .name = name};
  }
  static AuditEntry With(AuditEntry entry, const decltype(AuditEntry::details)& details) {
    entry.details.insert(entry.details.end(), details.begin(), details.end());
    return entry;
  }
  static AuditEntry OfBinding(base::LogName event, const cluster::Binding& binding) {
    const bool to_queue = binding.kind == cluster::DestinationKind::kQueue;
    return With(
        In(binding.vhost, event, binding.source),
        {{to_queue ? "to_queue" : "to_exchange", binding.destination}, {"key", binding.key}});
  }
  static std::string KindOf(cluster::PolicyKind kind) {
    return kind == cluster::PolicyKind::kUser ? "user" : "operator";
  }
  static void AddLimit(std::string_view name, const cluster::LimitValue& limit, AuditEntry* entry) {
    if (limit) entry->details.emplace_back(name, absl::StrCat(*limit));
  }

  Entry operator()(const cluster::DeclareQueue& step) const { return AuditEntryOf(step); }
  Entry operator()(const cluster::DeleteQueue& step) const {
    return In(step.vhost, "queue.deleted", step.name);
  }
  Entry operator()(const cluster::ChangeQueueType& step) const {
    return With(In(step.vhost, "queue.type_changed", step.name),
                {{"type", std::string(cluster::QueueTypeName(step.type))}});
  }
  Entry operator()(const cluster::DeclareExchange& step) const {
    return With(In(step.vhost, "exchange.declared", step.name), {{"type", step.type}});
  }
  Entry operator()(const cluster::DeleteExchange& step) const {
    return In(step.vhost, "exchange.deleted", step.name);
  }
  Entry operator()(const cluster::AddBinding& step) const {
    return OfBinding("binding.added", step.binding);
  }
  Entry operator()(const cluster::RemoveBinding& step) const {
    return OfBinding("binding.removed", step.binding);
  }

  Entry operator()(const cluster::PutVhost& step) const {
    AuditEntry entry{.event = "vhost.changed", .vhost = step.name};
    if (!step.must_exist && before.FindVhost(step.name) == nullptr) entry.event = "vhost.added";
    if (step.tracing) entry.details.emplace_back("tracing", *step.tracing ? "on" : "off");
    if (step.protected_from_deletion) {
      entry.details.emplace_back("protection", *step.protected_from_deletion ? "on" : "off");
    }
    return entry;
  }
  Entry operator()(const cluster::DeleteVhost& step) const {
    return In(step.name, "vhost.deleted", "");
  }
  Entry operator()(const cluster::SetVhostLimits& step) const {
    AuditEntry entry = In(step.vhost, "vhost.limited", absl::StrJoin(step.only, ", "));
    cluster::VhostLimits limits = step.limits;
    for (const cluster::Limit& limit : cluster::LimitsOf(&limits))
      AddLimit(limit.name, *limit.value, &entry);
    return entry;
  }

  Entry operator()(const cluster::PutUser& step) const {
    AuditEntry entry{.event = "user.changed", .user = step.name};
    const bool is_new = step.presence == cluster::Presence::kAny
                            ? before.FindUser(step.name) == nullptr
                            : step.presence == cluster::Presence::kMustBeNew;
    if (is_new) entry.event = "user.added";
    if (step.password) {
      entry.details.emplace_back("password", step.password->bytes.empty() ? "cleared" : "set");
    }
    if (step.tags) entry.details.emplace_back("tags", absl::StrJoin(*step.tags, ","));
    return entry;
  }
  Entry operator()(const cluster::DeleteUser& step) const {
    return AuditEntry{.event = "user.deleted", .user = step.name};
  }
  Entry operator()(const cluster::SetUserLimits& step) const {
    AuditEntry entry{
        .event = "user.limited", .user = step.user, .name = absl::StrJoin(step.only, ", ")};
    AddLimit("max-connections", step.limits.max_connections, &entry);
    AddLimit("max-channels", step.limits.max_channels, &entry);
    return entry;
  }

  Entry operator()(const cluster::PutPermission& step) const {
    const cluster::Permission& it = step.permission;
    return With({.event = "permission.set", .user = it.user, .vhost = it.vhost},
                {{"configure", it.configure}, {"write", it.write}, {"read", it.read}});
  }
  Entry operator()(const cluster::ClearPermission& step) const {
    return AuditEntry{.event = "permission.cleared", .user = step.user, .vhost = step.vhost};
  }
  Entry operator()(const cluster::PutTopicPermission& step) const {
    const cluster::TopicPermission& it = step.permission;
    return With(
        {.event = "permission.topic_set", .user = it.user, .vhost = it.vhost, .name = it.exchange},
        {{"write", it.write}, {"read", it.read}});
  }
  Entry operator()(const cluster::ClearTopicPermission& step) const {
    return AuditEntry{.event = "permission.topic_cleared",
                      .user = step.user,
                      .vhost = step.vhost,
                      .name = step.exchange.value_or("")};
  }

  Entry operator()(const cluster::PutPolicy& step) const {
    return With(In(step.policy.vhost, "policy.set", step.policy.name),
                {{"kind", KindOf(step.kind)},
                 {"pattern", step.policy.pattern},
                 {"definition", step.policy.definition.ToText()}});
  }
  Entry operator()(const cluster::DeletePolicy& step) const {
    return With(In(step.vhost, "policy.cleared", step.name), {{"kind", KindOf(step.kind)}});
  }
  // Values of parameters contain the URIs of links.
  Entry operator()(const cluster::PutParameter& step) const {
    const cluster::Parameter& it = step.parameter;
    return With(In(it.vhost, "parameter.set", it.name), {{"component", it.component}});
  }
  Entry operator()(const cluster::DeleteParameter& step) const {
    return With(In(step.vhost, "parameter.cleared", step.name), {{"component", step.component}});
  }
  Entry operator()(const cluster::PutGlobalParameter& step) const {
    return In("", "parameter.global_set", step.parameter.name);
  }
  Entry operator()(const cluster::DeleteGlobalParameter& step) const {
    return In("", "parameter.global_cleared", step.name);
  }

  Entry operator()(const cluster::PutMember& step) const {
    return With({.event = "cluster.member_set", .name = step.member.name},
                {{"address", step.member.address}});
  }
  Entry operator()(const cluster::RemoveMember& step) const {
    return With({.event = "cluster.member_removed"},
                {{"id", absl::StrCat(step.node.value())},
                 {"successor", step.successor ? step.successor->name : ""}});
  }

  // The cluster's bookkeeping. If an operator has caused it, the request has its own entry.
  Entry operator()(const cluster::SetClusterSettings&) const { return std::nullopt; }
  Entry operator()(const cluster::ForgetGroups&) const { return std::nullopt; }
  Entry operator()(const cluster::DropOwner&) const { return std::nullopt; }
  Entry operator()(const cluster::PlaceQueue&) const { return std::nullopt; }
  Entry operator()(const cluster::MarkMember&) const { return std::nullopt; }
  Entry operator()(const cluster::PutSite&) const { return std::nullopt; }
  Entry operator()(const cluster::RecordCut&) const { return std::nullopt; }
  Entry operator()(const cluster::MarkTakenOver&) const { return std::nullopt; }
  Entry operator()(const cluster::KeepAsCopy&) const { return std::nullopt; }
  Entry operator()(const cluster::PutSetAside&) const { return std::nullopt; }
  Entry operator()(const cluster::Batch&) const { return std::nullopt; }

  const Topology& before;
};

bool IsRoutingStep(const cluster::Step& step) {
  return std::holds_alternative<cluster::DeclareQueue>(step) ||
         std::holds_alternative<cluster::DeclareExchange>(step) ||
         std::holds_alternative<cluster::AddBinding>(step);
}

}  // namespace

void Auditor::Record(const AuditEntry& entry, const absl::Status& result) {
  is_handled_ = true;
  if (sink_ != nullptr) sink_->Write(actor_, entry, result);
}

void Auditor::Record(const cluster::Command& command, const Topology& before,
                     const cluster::Outcome& outcome) {
  const absl::Status result = outcome.error ? ToStatus(*outcome.error) : absl::OkStatus();
  const auto record = [&](const auto& step) {
    const std::optional<AuditEntry> entry = std::visit(StepDescriber{before}, step);
    if (!entry) return;
    const bool may_quote_secret = entry->event.text().starts_with("parameter.");
    Record(*entry, may_quote_secret ? WithoutMessage(result) : result);
  };
  const auto* const batch = std::get_if<cluster::Batch>(&command);
  if (batch == nullptr) return record(command);
  if (!result.ok() && !absl::IsUnavailable(result)) {
    if (outcome.step < batch->steps.size()) record(batch->steps[outcome.step]);
    return;
  }
  size_t routing_steps = 0;
  for (const cluster::Step& step : batch->steps) {
    if (!IsRoutingStep(step) || ++routing_steps <= kRoutingStepsMax) record(step);
  }
  if (routing_steps <= kRoutingStepsMax) return;
  Record({.event = "definitions.not_listed",
          .details = {{"count", absl::StrCat(routing_steps - kRoutingStepsMax)}}},
         result);
}

void AuditRefusedLogin(AuditSink* sink, Actor actor, std::string_view why,
                       const std::string& vhost) {
  if (sink == nullptr) return;
  actor.user = ShortClaimedName(actor.user);
  sink->Write(actor, {.event = "login.refused", .vhost = vhost},
              absl::UnauthenticatedError(std::string(why)));
}

absl::Status WithoutMessage(const absl::Status& status) {
  return {status.code(), absl::StatusCodeToString(status.code())};
}

AuditEntry AuditEntryOf(const cluster::DeclareQueue& command) {
  AuditEntry entry{.event = "queue.declared", .vhost = command.vhost, .name = command.name};
  if (command.exclusive) entry.details.emplace_back("exclusive", "true");
  return entry;
}

AuditEntry AuditEntryOf(const cluster::Command& command, const Topology& before) {
  std::optional<AuditEntry> entry = std::visit(StepDescriber{before}, command);
  WARREN_CHECK(entry.has_value());
  return *std::move(entry);
}

}  // namespace warren::broker
