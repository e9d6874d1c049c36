#include "cluster/definitions/export.h"

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"

#include "base/text/utf8.h"
#include "cluster/access/password.h"
#include "cluster/catalog/records/limits.h"
#include "cluster/catalog/records/mqtt_names.h"
#include "cluster/catalog/records/site.h"
#include "cluster/definitions/import.h"
#include "cluster/definitions/table_json.h"
#include "cluster/parameters/json_text.h"
#include "cluster/parameters/migration.h"

namespace warren::cluster {
namespace {

namespace json = boost::json;

json::string Text(std::string_view text) { return json::string(text.data(), text.size()); }

json::array Words(const std::vector<std::string>& words) {
  json::array array;
  for (const std::string& word : words) array.push_back(Text(word));
  return array;
}

void PutLimit(json::object* to, std::string_view name, LimitValue limit) {
  if (limit) (*to)[{name.data(), name.size()}] = *limit;
}

void PutArguments(const amqp::PackedTable& arguments, json::object* object) {
  const amqp::Table table = arguments.Unpack();
  (*object)["arguments"] = TableToJson(table);
  if (NeedsExactForm(table)) (*object)[kExactArgumentsField] = Text(ToExactForm(table));
}

// A section of the file. It is kept as text, because parsed objects can need 70 times the memory.
class SectionText {
 public:
  void Add(const json::object& object) {
    absl::StrAppend(&text_, text_.empty() ? "" : ",", base::ToValidUtf8(json::serialize(object)));
  }
  void MoveTo(std::string* file, const char* name) {
    absl::StrAppend(file, ",\"", name, "\":[", std::exchange(text_, {}), "]");
  }

 private:
  std::string text_;
};

// ---- Users and vhosts ---------------------------------------------------------------------------

json::object ToJson(const User& user, PasswordHashes hashes) {
  json::object limits;
  PutLimit(&limits, "max-connections", user.limits.max_connections);
  PutLimit(&limits, "max-channels", user.limits.max_channels);
  json::object object;
  object["name"] = Text(user.name);
  if (hashes == PasswordHashes::kWrite) {
    object["password_hash"] = Text(ToBase64(user.password));
    object["hashing_algorithm"] = Text(AlgorithmName(user.password.algorithm));
  }
  object["tags"] = Words(user.tags);
  object["limits"] = std::move(limits);
  return object;
}

json::object LimitsToJson(const Vhost& vhost) {
  json::object limits;
  VhostLimits stored = vhost.limits;
  for (const Limit& limit : LimitsOf(&stored)) PutLimit(&limits, limit.name, *limit.value);
  return limits;
}

json::object ToJson(const Vhost& vhost) {
  json::object metadata;
  metadata["description"] = Text(vhost.description);
  metadata["tags"] = Words(vhost.tags);
  if (!vhost.default_queue_type.empty()) {
    metadata["default_queue_type"] = Text(vhost.default_queue_type);
  }
  if (vhost.tracing) metadata["tracing"] = true;
  if (vhost.protected_from_deletion) metadata["protected_from_deletion"] = true;
  json::object object;
  object["name"] = Text(vhost.name);
  object["description"] = Text(vhost.description);
  object["tags"] = Words(vhost.tags);
  if (!vhost.default_queue_type.empty()) {
    object["default_queue_type"] = Text(vhost.default_queue_type);
  }
  object["metadata"] = std::move(metadata);
  object["limits"] = LimitsToJson(vhost);
  return object;
}

// ---- Objects of a vhost -----------------------------------------------------------------------

// Fills the sections, one vhost after the other, optionally with the vhost's name in each object.
class Sections {
 public:
  explicit Sections(bool with_vhost) : with_vhost_(with_vhost) {}

  void Add(const VhostContent& content) {
    for (const auto& [user, permission] : content.permissions) AddPermission(*permission);
    for (const auto& [key, topic] : content.topics) AddTopic(*topic);
    AddLimits(*content.vhost);
    for (const auto& [key, parameter] : content.parameters) AddParameter(*parameter);
    for (const auto& [name, compiled] : content.Policies(PolicyKind::kOperator)) {
      AddOperatorPolicy(*compiled.policy);
    }
    for (const auto& [name, compiled] : content.Policies(PolicyKind::kUser)) {
      AddPolicy(*compiled.policy);
    }
    for (const auto& [name, queue] : content.queues) {
      if (!queue->owner && name != kMqttStateStream) AddQueue(*queue);
    }
    for (const auto& [name, exchange] : content.exchanges) {
      if (!name.empty() && !name.starts_with("amq.")) AddExchange(*exchange);
    }
    content.bindings.ForEach([this, &content](const Shared<Binding>& binding) {
      if (IsExported(content, *binding)) AddBinding(*binding);
    });
  }

  SectionText permissions;
  SectionText topic_permissions;
  SectionText parameters;
  SectionText policies;
  SectionText queues;
  SectionText exchanges;
  SectionText bindings;

 private:
  // Bindings to queues that are not exported are omitted.
  static bool IsExported(const VhostContent& content, const Binding& binding) {
    if (binding.kind != DestinationKind::kQueue) return true;
    const auto queue = content.queues.find(binding.destination);
    return queue != content.queues.end() && !queue->second->owner;
  }

  void PutVhost(json::object* object, const std::string& vhost) const {
    if (with_vhost_) (*object)["vhost"] = Text(vhost);
  }

  void AddPermission(const Permission& permission) {
    json::object object;
    object["user"] = Text(permission.user);
    PutVhost(&object, permission.vhost);
    object["configure"] = Text(permission.configure);
    object["write"] = Text(permission.write);
    object["read"] = Text(permission.read);
    permissions.Add(object);
  }

  void AddTopic(const TopicPermission& permission) {
    json::object object;
    object["user"] = Text(permission.user);
    PutVhost(&object, permission.vhost);
    object["exchange"] = Text(permission.exchange);
    object["write"] = Text(permission.write);
    object["read"] = Text(permission.read);
    topic_permissions.Add(object);
  }

  void AddParameterValue(const std::string& vhost, std::string_view component,
                         std::string_view name, json::value value, std::string_view user = "") {
    json::object object;
    object["value"] = std::move(value);
    PutVhost(&object, vhost);
    object["component"] = Text(component);
    object["name"] = Text(name);
    // RabbitMQ ignores this field. Without it, a restored link would have all permissions.
    if (!user.empty()) object["user"] = Text(user);
    parameters.Add(object);
  }

  void AddLimits(const Vhost& vhost) {
    json::object limits = LimitsToJson(vhost);
    if (limits.empty()) return;
    AddParameterValue(vhost.name, "vhost-limits", "limits", std::move(limits));
  }

  void AddParameter(const Parameter& parameter) {
    if (BelongsToMigration(parameter.name)) return;
    AddParameterValue(parameter.vhost, parameter.component, parameter.name,
                      ParseStoredJson(parameter.value_json), parameter.user);
  }

  static json::object PolicyFields(const Policy& policy) {
    json::object object;
    object["pattern"] = Text(policy.pattern);
    object["apply-to"] = Text(ApplyToName(policy.apply_to));
    object["definition"] = TableToJson(policy.definition);
    object["priority"] = int64_t{policy.priority};
    return object;
  }

  void AddOperatorPolicy(const Policy& policy) {
    AddParameterValue(policy.vhost, "operator_policy", policy.name, PolicyFields(policy));
  }

  void AddPolicy(const Policy& policy) {
    json::object object;
    PutVhost(&object, policy.vhost);
    object["name"] = Text(policy.name);
    for (const auto& [name, value] : PolicyFields(policy)) object[name] = value;
    policies.Add(object);
  }

  void AddQueue(const Queue& queue) {
    json::object object;
    object["name"] = Text(queue.name);
    PutVhost(&object, queue.vhost);
    object["type"] = Text(QueueTypeName(queue.type));
    object["durable"] = queue.durable;
    object["auto_delete"] = queue.auto_delete;
    PutArguments(queue.arguments, &object);
    queues.Add(object);
  }

  void AddExchange(const Exchange& exchange) {
    json::object object;
    object["name"] = Text(exchange.name);
    PutVhost(&object, exchange.vhost);
    object["type"] = Text(exchange.type);
    object["durable"] = exchange.durable;
    object["auto_delete"] = exchange.auto_delete;
    object["internal"] = exchange.internal;
    PutArguments(exchange.arguments, &object);
    exchanges.Add(object);
  }

  void AddBinding(const Binding& binding) {
    json::object object;
    object["source"] = Text(binding.source);
    PutVhost(&object, binding.vhost);
    object["destination"] = Text(binding.destination);
    object["destination_type"] = binding.kind == DestinationKind::kQueue ? "queue" : "exchange";
    object["routing_key"] = Text(binding.key);
    PutArguments(binding.arguments, &object);
    bindings.Add(object);
  }

  bool with_vhost_;
};

json::object Head(const ExportOptions& options) {
  json::object file;
  file["rabbit_version"] = Text(options.rabbit_version);
  file["rabbitmq_version"] = Text(options.rabbit_version);
  file["product_name"] = "Warren";
  file["product_version"] = Text(options.product_version);
  file["rabbitmq_definition_format"] = options.vhost ? "single_virtual_host" : "cluster";
  file["original_cluster_name"] = Text(options.cluster_name);
  return file;
}

void PutTopology(Sections sections, std::string* file) {
  sections.parameters.MoveTo(file, "parameters");
  sections.policies.MoveTo(file, "policies");
  sections.queues.MoveTo(file, "queues");
  sections.exchanges.MoveTo(file, "exchanges");
  sections.bindings.MoveTo(file, "bindings");
}

constexpr char kClusterName[] = "cluster_name";

json::object ToGlobal(const std::string& name, json::value value) {
  json::object object;
  object["name"] = Text(name);
  object["value"] = std::move(value);
  return object;
}

void PutWholeCluster(const State& state, const ExportOptions& options, std::string* file) {
  Sections sections(true);
  SectionText users;
  for (const auto& [name, user] : state.users()) users.Add(ToJson(*user, options.hashes));
  SectionText vhosts;
  for (const auto& [name, content] : state.vhosts()) {
    if (name == kSetAsideVhost) continue;
    vhosts.Add(ToJson(*content.vhost));
    sections.Add(content);
  }
  SectionText globals;
  for (const auto& [name, parameter] : state.global_parameters()) {
    // As in RabbitMQ, the identifier stays with its cluster.
    if (name == kImportedDigest || name.starts_with("internal")) continue;
    if (name == kHistoryParameter || BelongsToMigration(name)) continue;
    globals.Add(ToGlobal(name, ParseStoredJson(parameter->value_json)));
  }
  // RabbitMQ always has this parameter, so tools expect it.
  if (!state.global_parameters().contains(kClusterName) && !options.cluster_name.empty()) {
    globals.Add(ToGlobal(kClusterName, Text(options.cluster_name)));
  }
  users.MoveTo(file, "users");
  vhosts.MoveTo(file, "vhosts");
  sections.permissions.MoveTo(file, "permissions");
  sections.topic_permissions.MoveTo(file, "topic_permissions");
  globals.MoveTo(file, "global_parameters");
  PutTopology(std::move(sections), file);
}

}  // namespace

std::string ExportDefinitions(const State& state, const ExportOptions& options) {
  json::object head = Head(options);
  const VhostContent* const content = options.vhost ? state.FindVhost(*options.vhost) : nullptr;
  for (auto& field : content == nullptr ? json::object() : ToJson(*content->vhost)) {
    head[field.key() == "name" ? "original_vhost_name" : field.key()] = std::move(field.value());
  }
  std::string file = base::ToValidUtf8(json::serialize(head));
  file.pop_back();  // The sections follow before the closing brace.
  if (!options.vhost) {
    PutWholeCluster(state, options, &file);
  } else if (content != nullptr) {
    Sections sections(false);
    sections.Add(*content);
    PutTopology(std::move(sections), &file);
  }
  file += '}';
  return file;
}

}  // namespace warren::cluster
