#include "cli/migration/steps/back_definitions.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/status_macros.h"
#include "cli/migration/back_policies.h"
#include "cli/migration/json_fields.h"
#include "cli/migration/leftovers.h"

namespace warren::cli {
namespace {

namespace json = boost::json;

constexpr char kUpstreamType[] = "x-federation-upstream";
constexpr const char* kOwnLinkKeys[] = {"rate-limit",         "workers",        "refused-queue",
                                        "src-delivery-limit", "delivery-limit", "all-queues"};
// The keys of policies that RabbitMQ only accepts with a plugin.
constexpr std::pair<const char*, const char*> kPluginKeys[] = {
    {"federation-upstream", "rabbitmq_federation"},
    {"federation-upstream-set", "rabbitmq_federation"},
    {"federation-upstream-pattern", "rabbitmq_federation"},
    {"shards-per-node", "rabbitmq_sharding"},
    {"routing-key", "rabbitmq_sharding"}};

bool ContainsNull(const json::value& value) {
  if (value.is_array()) return std::ranges::any_of(value.get_array(), ContainsNull);
  if (!value.is_object()) return value.is_null();
  return std::ranges::any_of(value.get_object(),
                             [](const auto& field) { return ContainsNull(field.value()); });
}

class RabbitMqAdapter {
 public:
  RabbitMqAdapter(const Migration& migration, json::value* definitions, Findings* findings)
      : migration_(migration), rabbit_(migration.old()), all_(*definitions), findings_(*findings) {}

  absl::Status Run() {
    WARREN_ASSIGN_OR_RETURN(const json::value theirs, rabbit_.Get("/api/definitions"));
    Leftovers leftovers(migration_, Migration::Direction::kBack, all_, &findings_);
    WARREN_RETURN_IF_ERROR(leftovers.NameDeleted(theirs));
    AdaptAccess(theirs);
    FilterList(all_, "global_parameters", [](const json::value& each) {
      const std::string name = TextOf(each, "name");
      return name != "cluster_name" && name != "queue_history" && !name.starts_with("internal") &&
             !name.starts_with(kMigrationName);
    });
    WARREN_RETURN_IF_ERROR(AdaptPolicies(migration_, &all_, &findings_));
    leftovers.CheckPolicies(theirs);
    leftovers.CheckTies();
    FilterList(all_, "parameters", [this](json::value& each) { return AdaptParameter(each); });
    CheckConnectionLimits(all_, &findings_);
    CheckQueueLimits(migration_, all_, &findings_);
    CheckExpiringLinkQueues();
    WARREN_RETURN_IF_ERROR(CheckPlugins());
    WARREN_RETURN_IF_ERROR(CheckExchanges());
    WARREN_RETURN_IF_ERROR(DropBindingsOfReservedNames());
    leftovers.CompareExchanges(theirs);
    CheckVoidArguments();
    AdaptQueues();
    WARREN_ASSIGN_OR_RETURN(const json::array queues,
                            rabbit_.List("/api/queues?disable_stats=true"));
    leftovers.CompareQueues(queues);
    return absl::OkStatus();
  }

 private:
  void Lacks(const std::string& subject, const std::string& what) {
    AddLack(rabbit_, subject, what, &findings_);
  }

  // Only a consumer keeps such a queue in RabbitMQ, and only the queue's own site may consume.
  void CheckExpiringLinkQueues() {
    const bool is_accepted = migration_.call().Has("accept-differences");
    for (const json::value& queue : ListOf(all_, "queues")) {
      const auto expires = CountOf(ArgumentsOfRow(queue), "x-expires");
      if (!expires || TextOf(ArgumentsOfRow(queue), "x-internal-purpose") != "federation") continue;
      findings_.Add(
          is_accepted ? kDiffers : kFails, DescribeObject("queue", queue),
          absl::StrCat(
              "expires in RabbitMQ with its messages, unless its site connects there within ",
              *expires / 1000, " s",
              is_accepted ? ""
                          : ": use --accept-differences, and then point that site to RabbitMQ "
                            "before publishers move"));
    }
  }

  void CheckVoidArguments() {
    for (const std::string kind : {"exchange", "queue", "binding"}) {
      for (const json::value& each : ListOf(all_, (kind + "s").c_str())) {
        if (!ContainsNull(ArgumentsOfRow(each))) continue;
        findings_.Add(kFails,
                      kind == "binding" ? Describe("binding to", TextOf(each, "vhost"),
                                                   TextOf(each, "destination"))
                                        : DescribeObject(kind, each),
                      "has an argument without a value, which RabbitMQ cannot import");
      }
    }
  }

  void AdaptAccess(const json::value& theirs) {
    const std::string user = rabbit_.user();
    FilterList(all_, "users",
               [&](const json::value& each) { return TextOf(each, "name") != user; });
    for (const char* const section : {"permissions", "topic_permissions"}) {
      FilterList(all_, section,
                 [&](const json::value& each) { return TextOf(each, "user") != user; });
    }
    std::set<std::string> missing;
    for (const json::value& each : ListOf(all_, "vhosts")) missing.insert(TextOf(each, "name"));
    for (const json::value& each : ListOf(theirs, "permissions")) {
      if (TextOf(each, "user") == user) missing.erase(TextOf(each, "vhost"));
    }
    for (const std::string& vhost : missing) {
      EditList(all_, "permissions")
          .push_back(json::object{{"user", user},
                                  {"vhost", vhost},
                                  {"configure", ".*"},
                                  {"write", ".*"},
                                  {"read", ".*"}});
    }
    for (json::value& vhost : EditList(all_, "vhosts")) {
      EraseKey(vhost, "limits");  // They are also among the parameters.
      const std::string type = TextOf(FieldOf(vhost, "metadata"), "default_queue_type");
      if (type == "classic" || !rabbit_.IsOlderThan(3, 11)) continue;
      Lacks(absl::StrCat("vhost '", TextOf(vhost, "name"), "'"),
            absl::StrCat("default queue types: declarations need x-queue-type '", type, "'"));
    }
    if (rabbit_.may_impersonate()) return;
    findings_.Add(kDiffers, "the property user-id",
                  absl::StrCat("is removed from moved messages, unless '", user,
                               "' gets the tag impersonator"));
  }

  bool AdaptParameter(json::value& parameter) {
    const std::string component = TextOf(parameter, "component");
    const std::string subject = DescribeObject(component, parameter);
    json::value& value = EditField(parameter, "value");
    if (component == "vhost-limits") return DropQuotas(TextOf(parameter, "vhost"), value);
    if (component == "operator_policy") CheckOperatorKeys(subject, FieldOf(value, "definition"));
    if (!IsLink(parameter)) return true;
    if (TextOf(value, "dest-protocol") == "http") {
      Lacks(subject, "shovels to web servers: it is not copied");
      return false;
    }
    for (const char* const key : kOwnLinkKeys) {
      if (EraseKey(value, key)) Lacks(subject, key);
    }
    return true;
  }

  // They are not left out, because a queue could then drop messages or lose its mirrors.
  void CheckOperatorKeys(const std::string& subject, const json::value& definition) {
    for (const char* const key :
         {"overflow", "ha-mode", "ha-params", "ha-sync-mode", "ha-sync-batch-size",
          "ha-promote-on-shutdown", "ha-promote-on-failure", "queue-version",
          "queue-master-locator"}) {
      if (!rabbit_.IsOlderThan(3, 11) || FieldOf(definition, key).is_null()) continue;
      findings_.Add(kFails, subject, absl::StrCat("RabbitMQ accepts ", key, " only in a policy"));
    }
  }

  // RabbitMQ refuses an import with limits that it does not know. Returns whether a limit is left.
  bool DropQuotas(const std::string& vhost, json::value& limits) {
    json::object kept;
    if (!limits.is_object()) return false;
    for (const auto& limit : limits.get_object()) {
      if (limit.key() == "max-connections" || limit.key() == "max-queues") {
        kept.insert(limit);
      } else if (!IsNegative(limit.value())) {
        Lacks(absl::StrCat("vhost '", vhost, "'"), absl::StrCat("the quota ", limit.key_c_str()));
      }
    }
    limits = kept;
    return !kept.empty();
  }

  absl::Status CheckPlugins() {
    WARREN_ASSIGN_OR_RETURN(const json::array nodes, rabbit_.List("/api/nodes"));
    std::set<std::string> needed;
    for (const json::value& each : ListOf(all_, "parameters")) {
      if (IsLink(each))
        needed.insert(TextOf(each, "component") == "shovel" ? "rabbitmq_shovel"
                                                            : "rabbitmq_federation");
      if (TextOf(each, "component") == "federation-upstream-set")
        needed.insert("rabbitmq_federation");
    }
    for (const json::value& policy : ListOf(all_, "policies")) {
      for (const auto& [key, plugin] : kPluginKeys) {
        if (!FieldOf(FieldOf(policy, "definition"), key).is_null()) needed.insert(plugin);
      }
    }
    for (const json::value& node : nodes) {
      const json::array& enabled = ListOf(node, "enabled_plugins");
      for (const std::string& plugin : needed) {
        // rabbitmq_shovel_management also enables rabbitmq_shovel.
        const auto enables = [&](const json::value& each) {
          return TextOf(each).starts_with(plugin);
        };
        if (enabled.empty() || std::any_of(enabled.begin(), enabled.end(), enables)) continue;
        findings_.Add(kFails, absl::StrCat("plugin ", plugin),
                      absl::StrCat("enable it on ", TextOf(node, "name")));
      }
    }
    return absl::OkStatus();
  }

  absl::Status CheckExchanges() {
    WARREN_ASSIGN_OR_RETURN(const json::value overview, rabbit_.Get("/api/overview"));
    std::set<std::string> types;
    for (const json::value& each : ListOf(overview, "exchange_types"))
      types.insert(TextOf(each, "name"));
    // Links declare their own exchanges and queues. But those of other sites must collect messages
    // in RabbitMQ before these sites connect to it.
    std::set<std::pair<std::string, std::string>> of_links;
    for (const char* const section : {"exchanges", "queues"}) {
      FilterList(all_, section, [&](json::value& each) {
        if (FieldOf(FieldOf(each, "arguments"), "x-internal-purpose").is_null()) return true;
        if (TextOf(FieldOf(each, "arguments"), "x-internal-purpose") == "federation") {
          if (TextOf(each, "type") == kUpstreamType && !types.contains(kUpstreamType))
            EditField(each, "type") = "fanout";
          return true;
        }
        of_links.emplace(TextOf(each, "vhost"), TextOf(each, "name"));
        return false;
      });
    }
    FilterList(all_, "bindings", [&](const json::value& each) {
      return !of_links.contains({TextOf(each, "vhost"), TextOf(each, "source")}) &&
             !of_links.contains({TextOf(each, "vhost"), TextOf(each, "destination")});
    });
    for (const json::value& each : ListOf(all_, "exchanges")) {
      if (types.contains(TextOf(each, "type"))) continue;
      findings_.Add(
          kFails, DescribeObject("exchange", each),
          absl::StrCat("enable the plugin for the type ", TextOf(each, "type"), " in RabbitMQ"));
    }
    return absl::OkStatus();
  }

  // An import creates nothing whose name begins with "amq.". RabbitMQ 4 then refuses its bindings.
  absl::Status DropBindingsOfReservedNames() {
    WARREN_ASSIGN_OR_RETURN(const json::array listed,
                            rabbit_.List("/api/exchanges?disable_stats=true"));
    std::set<std::string> existing;
    for (const json::value& each : listed) existing.insert(DescribeObject("exchange", each));
    FilterList(all_, "bindings", [&](const json::value& each) {
      if (TextOf(each, "destination_type") == "queue" &&
          TextOf(each, "destination").starts_with("amq."))
        return false;  // AdaptQueues() names the queue.
      const std::string source = TextOf(each, "source");
      if (source != "amq.rabbitmq.event" && source != "amq.rabbitmq.log") return true;
      const std::string subject = Describe("exchange", TextOf(each, "vhost"), source);
      if (existing.contains(subject)) return true;
      findings_.Add(kDiffers, subject,
                    absl::StrCat("is not enabled in RabbitMQ, so its binding to '",
                                 TextOf(each, "destination"), "' is not copied"));
      return false;
    });
    return absl::OkStatus();
  }

  void AdaptQueues() {
    for (json::value& queue : EditList(all_, "queues")) {
      const std::string subject = DescribeObject("queue", queue);
      AdaptArguments(subject, EditField(queue, "arguments"));
      DropRefusedLocators(subject, TextOf(queue, "type"), EditField(queue, "arguments"));
      if (TextOf(queue, "name").starts_with("amq.")) {
        findings_.Add(kDiffers, subject,
                      "is not moved, because RabbitMQ reserves its name: empty it");
      }
    }
  }

  // They only choose a node, so the queue can do without them.
  void DropRefusedLocators(const std::string& subject, const std::string& type,
                           json::value& arguments) {
    const auto drop = [&](const char* key) {
      if (!EraseKey(arguments, key)) return;
      Lacks(subject, absl::StrCat("this ", key, ": declarations must leave it out"));
    };
    const bool is_classic = type == "classic";
    const bool is_version_3 = rabbit_.IsOlderThan(4, 0);
    if (is_classic && is_version_3) drop("x-queue-leader-locator");
    if (!is_classic ||
        (is_version_3 && !IsMasterLocator(rabbit_, FieldOf(arguments, "x-queue-master-locator"))))
      drop("x-queue-master-locator");
  }

  // Arguments without effect stay, because the applications declare them.
  void AdaptArguments(const std::string& subject, json::value& arguments) {
    for (const NewerKey& key : kNewerQueueKeys) {
      const std::string name = absl::StrCat("x-", key.name);
      if (rabbit_.IsOlderThan(key.major, key.minor) && !FieldOf(arguments, name.c_str()).is_null())
        Lacks(subject, name);
    }
    if (IsTrue(arguments, "x-message-deduplication"))
      Lacks(subject, "deduplication without a plugin");
    if (!FieldOf(arguments, "x-first-declared").is_null()) {
      Lacks(subject, "changes of type: declarations must name the present type");
    }
    if (TextOf(arguments, "x-queue-type") != "quorum") return;
    const bool is_version_3 = rabbit_.IsOlderThan(4, 0);
    if (is_version_3 && IsNegative(FieldOf(arguments, "x-delivery-limit"))) {
      EraseKey(arguments, "x-delivery-limit");
      Lacks(subject, "a negative x-delivery-limit: declarations must leave it out");
    } else if (FieldOf(arguments, "x-delivery-limit").is_null() &&
               IsNegative(FieldOf(arguments, "x-default-delivery-limit")) != is_version_3) {
      findings_.Add(kDiffers, subject,
                    absl::StrCat("unless a policy sets one, its delivery limit becomes ",
                                 is_version_3 ? "unlimited" : "20"));
    }
  }

  const Migration& migration_;
  const OldCluster& rabbit_;
  json::value& all_;
  Findings& findings_;
};

}  // namespace

absl::Status AdaptToRabbitMq(const Migration& migration, json::value* definitions,
                             Findings* findings) {
  return RabbitMqAdapter(migration, definitions, findings).Run();
}

}  // namespace warren::cli
