// Keys: queues, and objects that are created at startup.
#include <limits>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"

#include "server/config/key_builder.h"

namespace warren::server {
namespace {

constexpr char kQueues[] = "Queues and exchanges";
constexpr char kDefinitions[] = "Definitions";

void AddVhostLimitKeys(Keys* keys) {
  keys->push_back(CustomKey(
      {"default_limits.vhosts.$id.pattern", kDefinitions,
       "New virtual hosts whose names match get the limits with the same id."},
      "a regular expression", [](const KeyNames& names, std::string_view value, Config* config) {
        config->definitions.vhost_limits[names[0]].pattern = std::string(value);
        return true;
      }));
  const auto limit = [keys](const char* name, std::string help,
                            std::optional<int64_t> VhostLimitSettings::*field) {
    keys->push_back(
        CustomKey({absl::StrCat("default_limits.vhosts.$id.", name), kDefinitions, std::move(help)},
                  "a number, or -1 for none",
                  [field](const KeyNames& names, std::string_view value, Config* config) {
                    const auto number = ParseSigned(value);
                    if (!number.has_value() || *number < -1) return false;
                    config->definitions.vhost_limits[names[0]].*field = *number;
                    return true;
                  }));
  };
  limit("max_connections", "Maximum number of connections.", &VhostLimitSettings::max_connections);
  limit("max_queues", "Maximum number of queues.", &VhostLimitSettings::max_queues);
  limit("max_message_rate", "Maximum number of messages that are published in a second.",
        &VhostLimitSettings::max_message_rate);
  limit("max_connection_rate", "Maximum number of connections that are opened in a second.",
        &VhostLimitSettings::max_connection_rate);
  limit("max_declaration_rate",
        "Maximum number of queues, exchanges and bindings that are declared in a second.",
        &VhostLimitSettings::max_declaration_rate);
  const auto size = [keys](const char* name, std::string help,
                           std::optional<int64_t> VhostLimitSettings::*field) {
    keys->push_back(
        CustomKey({absl::StrCat("default_limits.vhosts.$id.", name), kDefinitions, std::move(help)},
                  "a size, such as 512MiB, or -1 for none",
                  [field](const KeyNames& names, std::string_view value, Config* config) {
                    const std::optional<uint64_t> bytes = ParseSize(value);
                    if (value != "-1" && (!bytes || !std::in_range<int64_t>(*bytes))) return false;
                    config->definitions.vhost_limits[names[0]].*field =
                        bytes ? static_cast<int64_t>(*bytes) : -1;
                    return true;
                  }));
  };
  size("max_stored_bytes", "Maximum size of the messages in all queues and streams.",
       &VhostLimitSettings::max_stored_bytes);
  size("max_definition_bytes", "Maximum size of the definitions.",
       &VhostLimitSettings::max_definition_bytes);
  size("max_memory_bytes", "Maximum memory of connections, channels, consumers and subscriptions.",
       &VhostLimitSettings::max_memory_bytes);
  size("max_byte_rate", "Maximum size of the messages that are published in a second.",
       &VhostLimitSettings::max_byte_rate);
}

enum class PolicyValue : uint8_t { kNumber, kSize, kDuration };

PolicyValue KindOf(std::string_view policy_key) {
  if (policy_key.ends_with("bytes")) return PolicyValue::kSize;
  const bool is_duration = policy_key == "expires" || policy_key == "message-ttl";
  return is_duration ? PolicyValue::kDuration : PolicyValue::kNumber;
}

const char* ExpectedBy(PolicyValue kind) {
  if (kind == PolicyValue::kSize) return "a size, such as 512MB";
  if (kind == PolicyValue::kDuration)
    return "a duration, such as 1h (without a unit: milliseconds)";
  return "a number";
}

std::optional<uint64_t> ParsePolicyValue(PolicyValue kind, std::string_view value) {
  if (kind == PolicyValue::kSize) return ParseSize(value);
  if (kind == PolicyValue::kNumber) return ParseNumber(value);
  const auto duration = ParseDuration(value, absl::Milliseconds(1));
  if (!duration.has_value()) return std::nullopt;
  return static_cast<uint64_t>(absl::ToInt64Milliseconds(*duration));
}

void AddMirroringKeys(Keys* keys) {
  constexpr char kPrefix[] = "default_policies.operator.$id.classic_queues.";
  const auto choice = [&](const char* name, const std::vector<std::string>& values) {
    const std::string policy_key = absl::StrReplaceAll(name, {{"_", "-"}});
    keys->push_back(CustomKey(
        {absl::StrCat(kPrefix, name), kDefinitions, absl::StrCat("The policy's ", policy_key, ".")},
        absl::StrCat("one of ", absl::StrJoin(values, ", ")),
        [policy_key, values](const KeyNames& names, std::string_view value, Config* config) {
          if (!absl::c_linear_search(values, value)) return false;
          config->definitions.operator_policies[names[0]].texts[policy_key] = std::string(value);
          return true;
        }));
  };
  choice("ha_mode", {"all", "exactly", "nodes"});
  choice("ha_sync_mode", {"manual", "automatic"});
  keys->push_back(CustomKey(
      {absl::StrCat(kPrefix, "ha_params"), kDefinitions, "The policy's ha-params."},
      "a number, or names of nodes with commas between them",
      [](const KeyNames& names, std::string_view value, Config* config) {
        OperatorPolicySettings& policy = config->definitions.operator_policies[names[0]];
        if (const auto count = ParseNumber(value)) {
          policy.definition["ha-params"] = static_cast<int64_t>(*count);
          return *count > 0 && *count <= std::numeric_limits<int32_t>::max();
        }
        policy.mirror_nodes =
            absl::StrSplit(std::string(value), absl::ByAnyChar(", []\"'"), absl::SkipEmpty());
        return !policy.mirror_nodes.empty();
      }));
}

void AddOperatorPolicyKeys(Keys* keys) {
  const auto text = [keys](const char* name, std::string expects, std::string help,
                           std::string OperatorPolicySettings::*field) {
    keys->push_back(CustomKey(
        {absl::StrCat("default_policies.operator.$id.", name), kDefinitions, std::move(help)},
        std::move(expects), [field](const KeyNames& names, std::string_view value, Config* config) {
          config->definitions.operator_policies[names[0]].*field = std::string(value);
          return true;
        }));
  };
  text("vhost_pattern", "a regular expression",
       "Creates an operator policy named after the id in each new virtual host whose name matches.",
       &OperatorPolicySettings::vhost_pattern);
  text("queue_pattern", "a regular expression", "Names of the queues that the policy applies to.",
       &OperatorPolicySettings::queue_pattern);
  keys->push_back(CustomKey({"default_policies.operator.$id.apply_to", kDefinitions,
                             "Types of the queues that the policy applies to."},
                            "one of queues, classic_queues, quorum_queues, streams, all",
                            [](const KeyNames& names, std::string_view value, Config* config) {
                              const bool is_known =
                                  value == "queues" || value == "classic_queues" ||
                                  value == "quorum_queues" || value == "streams" || value == "all";
                              if (is_known)
                                config->definitions.operator_policies[names[0]].apply_to =
                                    std::string(value);
                              return is_known;
                            }));
  // Keys of policies contain '-' where configuration keys contain '_'.
  for (const char* const name : {"expires", "message_ttl", "max_length", "max_length_bytes",
                                 "max_in_memory_length", "max_in_memory_bytes", "delivery_limit"}) {
    const std::string policy_key = absl::StrReplaceAll(name, {{"_", "-"}});
    const PolicyValue kind = KindOf(policy_key);
    keys->push_back(CustomKey(
        {absl::StrCat("default_policies.operator.$id.", name), kDefinitions,
         absl::StrCat("The policy's ", policy_key, ".")},
        ExpectedBy(kind),
        [policy_key, kind](const KeyNames& names, std::string_view value, Config* config) {
          const auto number = ParsePolicyValue(kind, value);
          if (!number.has_value() || *number > std::numeric_limits<int64_t>::max()) return false;
          config->definitions.operator_policies[names[0]].definition[policy_key] =
              static_cast<int64_t>(*number);
          return true;
        }));
  }
  AddMirroringKeys(keys);
}

}  // namespace

void AddQueueKeys(Keys* keys) {
  const auto place = [](auto field) { return Place{&Config::queues, field}; };
  keys->push_back(ChoiceKey<decltype(place(&QueueSettings::default_kind)), QueueKind>(
      {"default_queue_type", kQueues,
       "Type of queues that are declared without x-queue-type in a virtual host without a default "
       "queue type."},
      place(&QueueSettings::default_kind),
      {{"classic", QueueKind::kClassic},
       {"quorum", QueueKind::kQuorum},
       {"stream", QueueKind::kStream},
       {"rabbit_classic_queue", QueueKind::kClassic},
       {"rabbit_quorum_queue", QueueKind::kQuorum},
       {"rabbit_stream_queue", QueueKind::kStream}}));
  keys->push_back(
      DurationKey({"consumer_timeout", kQueues,
                   "Acknowledgement timeout: a consumer that does not acknowledge a "
                   "delivery within this time is cancelled. If the message was received "
                   "with basic.get, its channel is closed. Overridden by the queue's "
                   "policy or arguments and by the consumer's arguments. Only for quorum "
                   "queues."},
                  place(&QueueSettings::consumer_timeout),
                  {.min = absl::Seconds(1), .max = absl::Hours(24 * 3660)}));
  keys->push_back(DurationKey({"consumer_disconnected_timeout", kQueues,
                               "Time after which unacknowledged messages are requeued if the "
                               "consumer's node is unreachable."},
                              place(&QueueSettings::consumer_disconnected_timeout),
                              {.min = absl::Milliseconds(1)}));
  keys->push_back(
      FlagKey({"warren.delivery_limit_counts_nacks", kQueues,
               "true: basic.nack with requeue counts towards the delivery-limit of a quorum queue, "
               "as in RabbitMQ up to 4.2, so that a message that always fails leaves the queue. "
               "false: only basic.reject and lost connections count, as in RabbitMQ 4.3. Applies "
               "to the clients of this node; use the same value on all nodes."},
              place(&QueueSettings::delivery_limit_counts_nacks)));
  keys->push_back(FlagKey(
      {"quorum_queue.property_equivalence.relaxed_checks_on_redeclaration", kQueues,
       "true: a client may declare an existing quorum queue as a classic queue. Then only the "
       "arguments for dead letters, expiry, TTL, length limits and the single active consumer must "
       "be equal."},
      place(&QueueSettings::relaxes_redeclarations)));
  keys->push_back(
      CustomKey({"deprecated_features.permit.$name", kQueues,
                 "false: deny a deprecated feature. Supported names: global_qos (basic.qos with "
                 "global=true), transient_nonexcl_queues and amqp_address_v1. RabbitMQ 4.3 denies "
                 "them by default."},
                "true or false", [](const KeyNames& names, std::string_view value, Config* config) {
                  const auto flag = ParseFlag(value);
                  if (flag.has_value()) config->queues.deprecated_permitted[names[0]] = *flag;
                  return flag.has_value();
                }));
  keys->back().default_text = "true";
}

void AddDefinitionKeys(Keys* keys) {
  const auto place = [](auto field) { return Place{&Config::definitions, field}; };
  keys->push_back(
      TextKey({"load_definitions", kDefinitions,
               "Definitions to import at every start: a JSON file in RabbitMQ's format, or a "
               "directory of such files, which are imported in the order of their names. All files "
               "are imported together or not at all; definitions that Warren does not support, "
               "such as those of MQTT, are skipped with a warning."},
              place(&DefinitionSettings::load_file), "a file or a directory"));
  keys->push_back(AliasKey("definitions.local.path", "load_definitions"));
  keys->push_back(AliasKey("management.load_definitions", "load_definitions"));
  keys->push_back(
      FlagKey({"definitions.skip_if_unchanged", kDefinitions,
               "true: skip the import if the files have not changed since the last import."},
              place(&DefinitionSettings::skip_if_unchanged)));
  AddVhostLimitKeys(keys);
  AddOperatorPolicyKeys(keys);
}

}  // namespace warren::server
