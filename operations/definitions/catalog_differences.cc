#include "operations/definitions/catalog_differences.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

#include "cluster/catalog/records/limits.h"
#include "cluster/definitions/table_json.h"

namespace warren::operations {
namespace {

using cluster::Shared;

// The properties of a record, by name. An empty text means that the property is not set.
class Properties {
 public:
  void Set(const std::string& name, std::string_view text) {
    if (!text.empty()) texts_[name] = std::string(text);
  }
  void SetQuoted(const std::string& name, const std::string& text) {
    Set(name, absl::StrCat("'", text, "'"));
  }
  void SetFlag(const std::string& name, bool is_set) { Set(name, is_set ? "true" : ""); }
  template <typename Number>
  void SetNumber(const std::string& name, const std::optional<Number>& number) {
    if (number) Set(name, absl::StrCat(*number));
  }
  void SetSpan(const std::string& name, std::optional<queue::Span> span) {
    if (span) Set(name, absl::FormatDuration(absl::Microseconds(static_cast<int64_t>(*span))));
  }
  void SetTable(const amqp::Table& table) {
    for (const auto& field : cluster::TableToJson(table))
      Set({field.key().data(), field.key().size()}, boost::json::serialize(field.value()));
  }
  // The text is compared, but never shown.
  void SetSecret(const std::string& name, const std::string& text) {
    Set(name, text);
    secrets_.insert(name);
  }

  std::string ToText() const {
    std::vector<std::string> parts;
    for (const auto& [name, text] : texts_) {
      if (!secrets_.contains(name)) parts.push_back(absl::StrCat(name, ": ", text));
    }
    return absl::StrJoin(parts, "; ");
  }

  std::string ChangesSince(const Properties& before) const {
    std::set<std::string> names;
    for (const auto& each : before.texts_) names.insert(each.first);
    for (const auto& each : texts_) names.insert(each.first);
    std::vector<std::string> parts;
    for (const std::string& name : names) {
      if (before.TextOf(name) == TextOf(name)) continue;
      const bool is_secret = secrets_.contains(name) || before.secrets_.contains(name);
      parts.push_back(is_secret
                          ? absl::StrCat("the ", name, " changes")
                          : absl::StrCat(name, ": ", before.TextOf(name), " -> ", TextOf(name)));
    }
    return absl::StrJoin(parts, "; ");
  }

 private:
  std::string TextOf(const std::string& name) const {
    const auto found = texts_.find(name);
    return found == texts_.end() ? "none" : found->second;
  }

  std::map<std::string, std::string> texts_;
  std::set<std::string> secrets_;
};

// ---- The properties of each kind of record

void Describe(const cluster::Vhost& vhost, Properties* to) {
  to->Set("description", vhost.description);
  to->Set("tags", absl::StrJoin(vhost.tags, ","));
  to->Set("default-queue-type", vhost.default_queue_type);
  to->SetFlag("tracing", vhost.tracing);
  to->SetFlag("protected-from-deletion", vhost.protected_from_deletion);
  cluster::VhostLimits limits = vhost.limits;
  for (const cluster::Limit& limit : cluster::LimitsOf(&limits))
    to->SetNumber(std::string(limit.name), *limit.value);
}

void Describe(const cluster::User& user, Properties* to) {
  to->SetSecret("password",
                absl::StrCat(static_cast<int>(user.password.algorithm), user.password.bytes));
  to->Set("tags", absl::StrJoin(user.tags, ","));
  to->SetNumber("max-connections", user.limits.max_connections);
  to->SetNumber("max-channels", user.limits.max_channels);
}

void Describe(const cluster::Permission& permission, Properties* to) {
  to->SetQuoted("configure", permission.configure);
  to->SetQuoted("write", permission.write);
  to->SetQuoted("read", permission.read);
}

void Describe(const cluster::TopicPermission& permission, Properties* to) {
  to->SetQuoted("write", permission.write);
  to->SetQuoted("read", permission.read);
}

void Describe(const cluster::Policy& policy, Properties* to) {
  to->SetTable(policy.definition);
  to->SetQuoted("pattern", policy.pattern);
  to->Set("apply-to", cluster::ApplyToName(policy.apply_to));
  to->Set("priority", absl::StrCat(policy.priority));
}

void Describe(const cluster::Parameter& parameter, Properties* to) {
  to->SetSecret("value", parameter.value_json);
  to->Set("user", parameter.user);
}

void Describe(const cluster::GlobalParameter& parameter, Properties* to) {
  to->SetSecret("value", parameter.value_json);
}

void Describe(const cluster::MemberRecord& member, Properties* to) {
  to->Set("address", member.address);
}

void Describe(const cluster::Exchange& exchange, Properties* to) {
  to->Set("type", exchange.type);
  to->Set("policy", exchange.policy);
  if (exchange.alternate) to->SetQuoted("alternate-exchange", *exchange.alternate);
}

// The settings that apply, whether they come from arguments or from policies.
void Describe(const cluster::Queue& queue, Properties* to) {
  const queue::QueueConfig& config = queue.config;
  to->Set("type", cluster::QueueTypeName(queue.type));
  to->Set("policy", queue.policy);
  to->Set("operator-policy", queue.operator_policy);
  to->SetNumber("max-length", config.max_length);
  to->SetNumber("max-length-bytes", config.max_length_bytes);
  to->SetSpan("message-ttl", config.message_ttl);
  to->SetSpan("expires", config.expires);
  if (config.overflow == queue::Overflow::kRejectPublish) to->Set("overflow", "reject-publish");
  if (config.overflow == queue::Overflow::kRejectPublishDlx)
    to->Set("overflow", "reject-publish-dlx");
  if (queue.dead_letter.enabled) to->SetQuoted("dead-letter-exchange", queue.dead_letter.exchange);
  if (queue.dead_letter.routing_key)
    to->SetQuoted("dead-letter-routing-key", *queue.dead_letter.routing_key);
  if (config.dead_letter == queue::DeadLetterStrategy::kAtLeastOnce)
    to->Set("dead-letter-strategy", "at-least-once");
  to->SetNumber("delivery-limit", config.delivery_limit);
  to->SetSpan("consumer-timeout", config.consumer_timeout);
  if (config.delayed_retry != queue::DelayedRetry::kDisabled) {
    to->SetSpan("delayed-retry-min", config.delayed_retry_min);
    to->SetSpan("delayed-retry-max", config.delayed_retry_max);
  }
  if (queue.is_movable()) to->Set("target-group-size", absl::StrCat(queue.target_group_size));
  if (!config.stream) return;
  to->SetSpan("max-age", config.stream->max_age);
  to->Set("stream-max-segment-size-bytes", absl::StrCat(config.stream->segment_bytes));
}

// ---- Comparing

template <typename Record>
std::string NameOf(const Record& record) {
  return record.name;
}
std::string NameOf(const cluster::Permission& permission) { return permission.user; }
std::string NameOf(const cluster::TopicPermission& permission) {
  return absl::StrCat(permission.user, " on ", permission.exchange);
}
std::string NameOf(const cluster::Parameter& parameter) {
  return absl::StrCat(parameter.component, "/", parameter.name);
}

template <typename Record>
const Shared<Record>& RecordOf(const Shared<Record>& record) {
  return record;
}
const Shared<cluster::Policy>& RecordOf(const cluster::CompiledPolicy& compiled) {
  return compiled.policy;
}
const Shared<cluster::Vhost>& RecordOf(const cluster::VhostContent& content) {
  return content.vhost;
}

// Calls visit(the value in `before`, the value in `after`) for each key. One of them may be null.
template <typename Map, typename Visit>
void ForEachPair(const Map& before, const Map& after, Visit visit) {
  using Pointer = const typename Map::mapped_type*;
  for (const auto& entry : before) {
    const auto found = after.find(entry.first);
    visit(&entry.second, found == after.end() ? Pointer() : &found->second);
  }
  for (const auto& entry : after) {
    if (!before.contains(entry.first)) visit(Pointer(), &entry.second);
  }
}

class Comparison {
 public:
  explicit Comparison(const MemberList* nodes) : nodes_(*nodes) {}

  void Compare(const cluster::State& before, const cluster::State& after) {
    CompareAll("node", "", before.members(), after.members());
    CompareAll("user", "", before.users(), after.users());
    CompareAll("global_parameter", "", before.global_parameters(), after.global_parameters());
    CompareAll("vhost", "", before.vhosts(), after.vhosts());
    const cluster::VhostContent empty;
    ForEachPair(before.vhosts(), after.vhosts(),
                [&](const cluster::VhostContent* old, const cluster::VhostContent* now) {
                  CompareVhost((old == nullptr ? now : old)->vhost->name,
                               old == nullptr ? empty : *old, now == nullptr ? empty : *now);
                });
  }

  // A queue that is created again has its bindings removed and added, which is no difference.
  void AddBindings(std::span<const cluster::Change> changes) {
    std::map<const cluster::Binding*, int> balance;
    std::vector<const cluster::Binding*> in_order;
    for (const cluster::Change& change : changes) {
      const auto* const added = std::get_if<cluster::BindingAdded>(&change);
      const auto* const removed = std::get_if<cluster::BindingRemoved>(&change);
      if (added == nullptr && removed == nullptr) continue;
      in_order.push_back((added != nullptr ? added->binding : removed->binding).get());
      balance[in_order.back()] += added != nullptr ? 1 : -1;
    }
    for (const cluster::Binding* const binding : in_order) {
      const int sum = std::exchange(balance[binding], 0);
      if (sum == 0) continue;
      const bool to_queue = binding->kind == cluster::DestinationKind::kQueue;
      Properties properties;
      properties.SetTable(binding->arguments.Unpack());
      properties.SetQuoted("routing-key", binding->key);
      Add(sum > 0 ? "create" : "delete", "binding", binding->vhost,
          absl::StrCat(binding->source, " -> ", to_queue ? "queue " : "exchange ",
                       binding->destination))
          .row.set_detail(properties.ToText());
    }
  }

  std::vector<Difference> Take() { return std::move(differences_); }

 private:
  void CompareVhost(const std::string& vhost, const cluster::VhostContent& before,
                    const cluster::VhostContent& after) {
    using cluster::PolicyKind;
    CompareAll("permission", vhost, before.permissions, after.permissions);
    CompareAll("topic_permission", vhost, before.topics, after.topics);
    CompareAll("parameter", vhost, before.parameters, after.parameters);
    CompareAll("policy", vhost, before.Policies(PolicyKind::kUser),
               after.Policies(PolicyKind::kUser));
    CompareAll("operator_policy", vhost, before.Policies(PolicyKind::kOperator),
               after.Policies(PolicyKind::kOperator));
    CompareAll("exchange", vhost, before.exchanges, after.exchanges);
    CompareAll("queue", vhost, before.queues, after.queues);
  }

  template <typename Map>
  void CompareAll(const char* kind, const std::string& vhost, const Map& before, const Map& after) {
    ForEachPair(before, after, [&](const auto* old, const auto* now) {
      using Pointer = std::remove_cvref_t<decltype(RecordOf(*old))>;
      CompareOne(kind, vhost, old == nullptr ? Pointer() : RecordOf(*old),
                 now == nullptr ? Pointer() : RecordOf(*now));
    });
  }

  template <typename Record>
  void CompareOne(const char* kind, const std::string& vhost, const Shared<Record>& before,
                  const Shared<Record>& after) {
    const bool stays = before != nullptr && after != nullptr;
    if (before == after || (stays && *before == *after)) return;
    const Record& record = after == nullptr ? *before : *after;
    std::string name = NameOf(record);
    if constexpr (std::is_same_v<Record, cluster::Exchange>) {
      // Every vhost has these.
      if (!stays && (name.empty() || name.starts_with("amq."))) return;
    } else if constexpr (std::is_same_v<Record, cluster::MemberRecord>) {
      if (const MemberList::Node* const node = nodes_.Find(name)) name = node->name;
    }
    const char* const action = stays ? "change" : after == nullptr ? "delete" : "create";
    Difference& difference = Add(action, kind, vhost, name);
    Properties old;
    Properties now;
    if (before != nullptr) Describe(*before, &old);
    if (after != nullptr) Describe(*after, &now);
    if constexpr (std::is_same_v<Record, cluster::Queue>) {
      difference.before = before;
      difference.after = after;
      if (stays && before->group == after->group) {
        old.Set("members", MembersOf(*before));
        now.Set("members", MembersOf(*after));
      }
    }
    difference.row.set_detail(stays ? now.ChangesSince(old) : now.ToText());
  }

  std::string MembersOf(const cluster::Queue& queue) const {
    std::set<std::string> names;
    for (const cluster::NodeId member : queue.members) names.insert(nodes_.NameOf(member));
    return absl::StrJoin(names, ",");
  }

  Difference& Add(const char* action, const char* kind, const std::string& vhost,
                  const std::string& name) {
    Difference& difference = differences_.emplace_back();
    difference.row.set_action(action);
    difference.row.set_kind(kind);
    difference.row.set_vhost(vhost);
    difference.row.set_name(name);
    return difference;
  }

  const MemberList& nodes_;
  std::vector<Difference> differences_;
};

}  // namespace

std::string ChangedSettings(const cluster::Queue& before, const cluster::Queue& after) {
  Properties old;
  Properties now;
  Describe(before, &old);
  Describe(after, &now);
  return now.ChangesSince(old);
}

std::vector<Difference> ListDifferences(const cluster::State& before, const cluster::State& after,
                                        std::span<const cluster::Change> changes,
                                        const MemberList& nodes) {
  Comparison comparison(&nodes);
  comparison.Compare(before, after);
  comparison.AddBindings(changes);
  return comparison.Take();
}

}  // namespace warren::operations
