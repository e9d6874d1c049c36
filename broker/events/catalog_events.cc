#include "broker/events/catalog_events.h"

#include <string>
#include <utility>
#include <variant>

#include "absl/container/flat_hash_map.h"

#include "cluster/catalog/records/federation_name.h"
#include "cluster/catalog/records/limits.h"
#include "cluster/catalog/records/site.h"

namespace warren::broker {
namespace {

amqp::Array ToArray(const std::vector<std::string>& texts) {
  amqp::Array array;
  for (const std::string& text : texts) array.emplace_back(text);
  return array;
}

template <typename Limit>
void SetLimit(std::string_view name, const std::optional<Limit>& limit, amqp::Table* table) {
  if (limit) table->Set(name, int64_t{*limit});
}

bool IsTopicThere(const std::vector<std::shared_ptr<const cluster::TopicPermission>>& topics,
                  std::string_view exchange) {
  for (const auto& topic : topics) {
    if (topic->exchange == exchange) return true;
  }
  return false;
}

class EventBuilder {
 public:
  EventBuilder(std::shared_ptr<const Topology> before, std::span<const cluster::Change> changes)
      : before_(std::move(before)), changes_(changes) {}

  std::vector<Event> Build() {
    for (; at_ < changes_.size(); ++at_) {
      std::visit([this](const auto& change) { On(change); }, changes_[at_]);
    }
    return std::move(events_);
  }

 private:
  // `declarer` is named if the command has named no acting user.
  void Add(std::string name, amqp::Table properties, const std::string& declarer = "") {
    const std::string& user = acting_user_.empty() ? declarer : acting_user_;
    if (!user.empty()) properties.Set(kActingUserHeader, user);
    events_.push_back({.name = std::move(name), .properties = std::move(properties)});
  }

  // Returns the topology before the current change.
  const Topology& Before() {
    if (const auto since = changes_.subspan(folded_, at_ - folded_); !since.empty()) {
      before_ = before_->With(since);
      folded_ = at_;
    }
    return *before_;
  }

  void On(const cluster::ActingUser& change) { acting_user_ = change.name; }

  // ---- Queues, exchanges, bindings

  // A policy may change a hundred thousand queues at once. Before() would make a topology for each.
  void On(const cluster::QueuePut& change) {
    const cluster::Queue& queue = *change.queue;
    const cluster::Queue* old = std::exchange(latest_[queue.group], &queue);
    if (const VhostView* const vhost = before_->FindVhost(queue.vhost); !old && vhost != nullptr) {
      const QueuePointer* const found = vhost->FindQueue(queue.name);
      if (found != nullptr && (*found)->group == queue.group) old = found->get();
    }
    if (old != nullptr) return AddPolicyEvent(*old, change);
    if (change.config_changed) return;
    Add("queue.created",
        {{"name", queue.name},
         {"vhost", queue.vhost},
         {"type", cluster::QueueTypeName(queue.type)},
         {"durable", queue.durable},
         {"auto_delete", queue.auto_delete},
         {"exclusive", queue.owner.has_value()},
         {"arguments", queue.arguments.Unpack()}},
        queue.user);
  }
  void AddPolicyEvent(const cluster::Queue& old, const cluster::QueuePut& change) {
    const cluster::Queue& queue = *change.queue;
    const bool has_policy = !queue.policy.empty() || !queue.operator_policy.empty();
    const bool has_other_effect = change.config_changed || queue.dead_letter != old.dead_letter;
    if (queue.policy == old.policy && queue.operator_policy == old.operator_policy &&
        !(has_policy && has_other_effect)) {
      return;
    }
    Add(has_policy ? "queue.policy.updated" : "queue.policy.cleared",
        {{"name", queue.name},
         {"vhost", queue.vhost},
         {"type", cluster::QueueTypeName(queue.type)},
         {"policy", queue.policy},
         {"operator_policy", queue.operator_policy}});
  }
  void On(const cluster::QueueGone& change) {
    Add("queue.deleted", {{"name", change.queue->name}, {"vhost", change.queue->vhost}},
        change.queue->owner ? change.queue->user : "");
  }

  void On(const cluster::ExchangePut& change) {
    const cluster::Exchange& exchange = *change.exchange;
    const VhostView* const vhost = Before().FindVhost(exchange.vhost);
    if (vhost != nullptr && vhost->FindExchange(exchange.name) != nullptr) return;
    Add("exchange.created",
        {{"name", exchange.name},
         {"vhost", exchange.vhost},
         {"type", exchange.type},
         {"durable", exchange.durable},
         {"auto_delete", exchange.auto_delete},
         {"internal", exchange.internal},
         {"arguments", exchange.arguments.Unpack()}},
        exchange.user);
  }
  void On(const cluster::ExchangeGone& change) {
    Add("exchange.deleted", {{"name", change.exchange->name}, {"vhost", change.exchange->vhost}});
  }

  void AddBindingEvent(std::string name, const cluster::Binding& binding) {
    const bool to_queue = binding.kind == cluster::DestinationKind::kQueue;
    Add(std::move(name), {{"source_name", binding.source},
                          {"source_kind", "exchange"},
                          {"destination_name", binding.destination},
                          {"destination_kind", to_queue ? "queue" : "exchange"},
                          {"routing_key", binding.key},
                          {"arguments", binding.arguments.Unpack()},
                          {"vhost", binding.vhost}});
  }
  void On(const cluster::BindingAdded& change) {
    AddBindingEvent("binding.created", *change.binding);
  }
  void On(const cluster::BindingRemoved& change) {
    AddBindingEvent("binding.deleted", *change.binding);
  }

  // ---- Vhosts

  void On(const cluster::VhostPut& change) {
    const cluster::Vhost& now = *change.vhost;
    const VhostView* const view = Before().FindVhost(now.name);
    if (view == nullptr) {
      Add("vhost.created", {{"name", now.name},
                            {"description", now.description},
                            {"tags", ToArray(now.tags)},
                            {"default_queue_type", now.default_queue_type},
                            {"tracing", now.tracing}});
    }
    cluster::VhostLimits limits = now.limits;
    const cluster::VhostLimits old =
        view == nullptr ? cluster::VhostLimits() : view->record().limits;
    if (limits == old) return;
    amqp::Table table = {{"name", "limits"}, {"vhost", now.name}};
    for (const cluster::Limit& limit : cluster::LimitsOf(&limits))
      SetLimit(limit.name, *limit.value, &table);
    const bool are_gone = limits == cluster::VhostLimits();
    Add(are_gone ? "vhost.limits.cleared" : "vhost.limits.set", std::move(table));
  }
  void On(const cluster::VhostGone& change) {
    Add("vhost.deleted", {{"name", change.vhost->name}});
  }

  // ---- Users and permissions

  void On(const cluster::UserPut& change) {
    const cluster::User& now = *change.user;
    const cluster::User* const found = Before().FindUser(now.name);
    const cluster::User old = found == nullptr ? cluster::User() : *found;
    if (found == nullptr) {
      Add("user.created", {{"name", now.name}});
    } else if (now.password != old.password) {
      const bool is_gone = now.password.bytes.empty();
      Add(is_gone ? "user.password.cleared" : "user.password.changed", {{"name", now.name}});
    }
    if (now.tags != old.tags) {
      Add("user.tags.set", {{"name", now.name}, {"tags", ToArray(now.tags)}});
    }
    if (now.limits == old.limits) return;
    amqp::Table table = {{"name", "limits"}, {"username", now.name}};
    SetLimit("max-connections", now.limits.max_connections, &table);
    SetLimit("max-channels", now.limits.max_channels, &table);
    const bool are_gone = now.limits == cluster::UserLimits();
    Add(are_gone ? "user.limits.cleared" : "user.limits.set", std::move(table));
  }
  void On(const cluster::UserGone& change) { Add("user.deleted", {{"name", change.user->name}}); }

  void On(const cluster::PermissionsChanged& change) {
    const Topology& before = Before();
    const cluster::Permission* const old = before.FindPermission(change.user, change.vhost);
    if (change.permission == nullptr) {
      if (old != nullptr) {
        Add("permission.deleted", {{"user", change.user}, {"vhost", change.vhost}});
      }
    } else if (old == nullptr || *old != *change.permission) {
      Add("permission.created", {{"user", change.user},
                                 {"vhost", change.vhost},
                                 {"configure", change.permission->configure},
                                 {"write", change.permission->write},
                                 {"read", change.permission->read}});
    }
    for (const auto& topic : change.topics) {
      const auto* was = before.FindTopicPermission(change.user, change.vhost, topic->exchange);
      if (was != nullptr && *was == *topic) continue;
      Add("topic.permission.created", {{"user", topic->user},
                                       {"vhost", topic->vhost},
                                       {"exchange", topic->exchange},
                                       {"write", topic->write},
                                       {"read", topic->read}});
    }
    before.ForEachTopicPermission(
        change.user, change.vhost, [&](const cluster::TopicPermission& topic) {
          if (IsTopicThere(change.topics, topic.exchange)) return;
          Add("topic.permission.deleted",
              {{"user", topic.user}, {"vhost", topic.vhost}, {"exchange", topic.exchange}});
        });
  }

  // ---- Policies and parameters

  void On(const cluster::PolicyPut& change) {
    const cluster::Policy& policy = *change.policy;
    Add(change.kind == cluster::PolicyKind::kUser ? "policy.set" : "operator.policy.set",
        {{"name", policy.name},
         {"vhost", policy.vhost},
         {"pattern", policy.pattern},
         {"apply-to", cluster::ApplyToName(policy.apply_to)},
         {"priority", int64_t{policy.priority}},
         {"definition", policy.definition}});
  }
  void On(const cluster::PolicyGone& change) {
    Add(change.kind == cluster::PolicyKind::kUser ? "policy.cleared" : "operator.policy.cleared",
        {{"name", change.policy->name}, {"vhost", change.policy->vhost}});
  }

  void AddParameterEvent(std::string name, const cluster::Parameter& parameter) {
    Add(std::move(name),
        {{"name", parameter.name}, {"component", parameter.component}, {"vhost", parameter.vhost}});
  }
  void On(const cluster::ParameterPut& change) {
    AddParameterEvent("parameter.set", *change.parameter);
  }
  void On(const cluster::ParameterGone& change) {
    AddParameterEvent("parameter.cleared", *change.parameter);
  }
  void On(const cluster::GlobalParameterPut& change) {
    if (change.parameter->name == cluster::kLastBackupParameter) return;  // Once a minute.
    if (change.parameter->name.starts_with(cluster::kLinkPositionParameterPrefix)) return;
    Add("parameter.set", {{"name", change.parameter->name}, {"component", "global"}});
  }
  void On(const cluster::GlobalParameterGone& change) {
    if (change.parameter->name.starts_with(cluster::kLinkPositionParameterPrefix)) return;
    Add("parameter.cleared", {{"name", change.parameter->name}, {"component", "global"}});
  }

  void On(const cluster::SitePut&) {}
  void On(const cluster::SettingsPut&) {}  // Settings come from the configuration.
  // Also reported if only the member's address has changed.
  void On(const cluster::MemberPut& change) {
    Add("node.added", {{"node", change.member->name}, {"address", change.member->address}});
  }
  void On(const cluster::MemberGone& change) {
    Add("node.deleted", {{"node", change.member->name}});
  }
  void On(const cluster::GroupToDelete&) {}  // The deletion of the queue was already reported.

  std::shared_ptr<const Topology> before_;  // Includes the first `folded_` changes.
  const std::span<const cluster::Change> changes_;
  size_t at_ = 0;
  size_t folded_ = 0;
  absl::flat_hash_map<cluster::GroupId, const cluster::Queue*> latest_;  // Within `changes_`.
  std::string acting_user_;
  std::vector<Event> events_;
};

}  // namespace

std::vector<Event> EventsOf(std::shared_ptr<const Topology> before,
                            std::span<const cluster::Change> changes) {
  return EventBuilder(std::move(before), changes).Build();
}

}  // namespace warren::broker
