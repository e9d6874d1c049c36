#include "cli/migration/back_definitions.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/status_macros.h"
#include "cli/migration/json_fields.h"

namespace warren::cli {
namespace {

namespace json = boost::json;

constexpr int kNoVersion = 1000;

// A key of policies and links, or with the prefix "x-" an argument of queues.
struct NewerKey {
  const char* name;
  int major;  // The first version of RabbitMQ that has it.
  int minor;
};
constexpr NewerKey kNewerQueueKeys[] = {
    {"consumer-timeout", 3, 12},         {"target-group-size", 3, 13},
    {"stream-filter-size-bytes", 3, 13}, {"consumer-disconnected-timeout", 4, 3},
    {"delayed-retry-type", 4, 3},        {"delayed-retry-min", 4, 3},
    {"delayed-retry-max", 4, 3},         {"standby", kNoVersion, 0},
    {"standby-confirm", kNoVersion, 0},  {"standby-max-lag", kNoVersion, 0},
};
constexpr const char* kMirrorKeys[] = {"ha-mode",
                                       "ha-params",
                                       "ha-sync-mode",
                                       "ha-sync-batch-size",
                                       "ha-promote-on-shutdown",
                                       "ha-promote-on-failure"};
constexpr const char* kOwnLinkKeys[] = {"rate-limit",         "workers",        "refused-queue",
                                        "src-delivery-limit", "delivery-limit", "all-queues"};
// The keys of policies, or with the prefix "x-" the arguments, by which a queue drops messages.
constexpr const char* kDroppingKeys[] = {"message-ttl", "expires", "max-length",
                                         "max-length-bytes"};

bool EraseKey(json::value& object, const std::string& key) {
  return object.is_object() && object.get_object().erase(key) > 0;
}

bool IsNegative(const json::value& value) { return value.is_int64() && value.get_int64() < 0; }

template <typename Keeps>
void FilterList(json::value& definitions, const char* section, Keeps keeps) {
  json::array kept;
  for (json::value& each : EditList(definitions, section)) {
    if (keeps(each)) kept.push_back(std::move(each));
  }
  EditList(definitions, section) = std::move(kept);
}

class RabbitMqAdapter {
 public:
  RabbitMqAdapter(const OldCluster& rabbit, json::value* definitions, Findings* findings)
      : rabbit_(rabbit), all_(*definitions), findings_(*findings) {}

  absl::Status Run() {
    WARREN_ASSIGN_OR_RETURN(const json::value theirs, rabbit_.Get("/api/definitions"));
    NameLeftovers(theirs);
    AdaptAccess(theirs);
    FilterList(all_, "global_parameters", [](const json::value& each) {
      const std::string name = TextOf(each, "name");
      return name != "cluster_name" && name != "queue_history" && !name.starts_with("internal") &&
             !name.starts_with(kMigrationName);
    });
    FilterList(all_, "policies", [this](json::value& each) {
      return AdaptPolicy(DescribeObject("policy", each), each);
    });
    FilterList(all_, "parameters", [this](json::value& each) { return AdaptParameter(each); });
    CheckLeftoverLimits(theirs);
    WARREN_RETURN_IF_ERROR(CheckPlugins());
    WARREN_RETURN_IF_ERROR(CheckExchanges());
    return AdaptQueues();
  }

 private:
  void Lacks(const std::string& subject, const std::string& what) {
    findings_.Add(kDiffers, subject,
                  absl::StrCat("RabbitMQ ", rabbit_.version(), " does not have ", what));
  }

  // An import deletes nothing, so objects that were deleted here are still in use there.
  void NameLeftovers(const json::value& theirs) {
    const auto describe = [](const std::string& kind, const json::value& each) {
      if (kind == "user") return absl::StrCat("user '", TextOf(each, "name"), "'");
      if (kind != "binding") return DescribeObject(kind, each);
      return Describe(absl::StrCat("binding '", TextOf(each, "routing_key"), "' from '",
                                   TextOf(each, "source"), "' to"),
                      TextOf(each, "vhost"), TextOf(each, "destination"));
    };
    std::set<std::string> vhosts = {""};  // Users have none.
    for (const json::value& each : ListOf(all_, "vhosts")) vhosts.insert(TextOf(each, "name"));
    for (const auto& [section, kind] :
         {std::pair("users", "user"), std::pair("policies", "policy"), std::pair("queues", "queue"),
          std::pair("bindings", "binding")}) {
      std::set<std::string> ours = {absl::StrCat("user '", rabbit_.user(), "'")};
      for (const json::value& each : ListOf(all_, section)) ours.insert(describe(kind, each));
      for (const json::value& each : ListOf(theirs, section)) {
        if (ours.contains(describe(kind, each)) || !vhosts.contains(TextOf(each, "vhost")) ||
            TextOf(each, "source").starts_with(kMigrationName))
          continue;
        findings_.Add(kDiffers, describe(kind, each), "exists only in RabbitMQ, and stays there");
      }
    }
  }

  // A policy that the import does not replace would drop messages that this cluster keeps.
  void CheckLeftoverLimits(const json::value& theirs) {
    std::set<std::string> vhosts;
    for (const json::value& each : ListOf(all_, "vhosts")) vhosts.insert(TextOf(each, "name"));
    const auto describe = [](const json::value& each) {
      const std::string component = TextOf(each, "component");
      return DescribeObject(component.empty() ? "policy" : component, each);
    };
    for (const char* const section : {"policies", "parameters"}) {
      std::set<std::string> ours;
      for (const json::value& each : ListOf(all_, section)) ours.insert(describe(each));
      for (const json::value& each : ListOf(theirs, section)) {
        if (ours.contains(describe(each)) || !vhosts.contains(TextOf(each, "vhost"))) continue;
        const bool is_operator = TextOf(each, "component") == "operator_policy";
        const json::value& keys =
            FieldOf(is_operator ? FieldOf(each, "value") : each, "definition");
        for (const char* const key : kDroppingKeys) {
          if (FieldOf(keys, key).is_null()) continue;
          findings_.Add(kFails, describe(each),
                        absl::StrCat("exists only in RabbitMQ, and its ", key,
                                     " can drop moved messages: clear it there, or set it here"));
        }
      }
    }
  }

  // An import does not change the arguments of a queue that exists.
  void CheckQueueLimits(const std::string& subject, const json::value& ours,
                        const json::value& theirs) {
    for (const char* const key : kDroppingKeys) {
      const std::string name = absl::StrCat("x-", key);
      if (FieldOf(ours, name.c_str()) == FieldOf(theirs, name.c_str())) continue;
      findings_.Add(kFails, subject,
                    absl::StrCat("has another ", name, " in RabbitMQ: delete it there"));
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

  // Returns false if no key is left.
  bool AdaptPolicy(const std::string& subject, json::value& policy) {
    json::value& definition = EditField(policy, "definition");
    for (const NewerKey& key : kNewerQueueKeys) {
      if (rabbit_.IsOlderThan(key.major, key.minor) && EraseKey(definition, key.name))
        Lacks(subject, key.name);
    }
    if (rabbit_.IsOlderThan(4, 0)) {
      if (IsNegative(FieldOf(definition, "delivery-limit"))) EraseKey(definition, "delivery-limit");
    } else {
      if (!FieldOf(definition, "ha-mode").is_null()) Lacks(subject, "mirrored queues");
      for (const char* const key : kMirrorKeys) EraseKey(definition, key);
    }
    const std::string target = TextOf(policy, "apply-to");
    if ((target.ends_with("_queues") || target == "streams") && rabbit_.IsOlderThan(3, 12)) {
      Lacks(subject, absl::StrCat("apply-to ", target, ": the policy applies to all queues"));
      EditField(policy, "apply-to") = "queues";
    }
    if (definition.is_object() && !definition.get_object().empty()) return true;
    findings_.Add(kDiffers, subject, "is not copied, because none of its keys is left");
    return false;
  }

  bool AdaptParameter(json::value& parameter) {
    const std::string component = TextOf(parameter, "component");
    const std::string subject = DescribeObject(component, parameter);
    json::value& value = EditField(parameter, "value");
    if (component == "operator_policy") return AdaptPolicy(subject, value);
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

  absl::Status CheckPlugins() {
    WARREN_ASSIGN_OR_RETURN(const json::array nodes, rabbit_.List("/api/nodes"));
    std::set<std::string> needed;
    for (const json::value& each : ListOf(all_, "parameters")) {
      if (IsLink(each))
        needed.insert(TextOf(each, "component") == "shovel" ? "rabbitmq_shovel"
                                                            : "rabbitmq_federation");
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
    // Links declare their own exchanges and queues.
    std::set<std::pair<std::string, std::string>> of_links;
    for (const char* const section : {"exchanges", "queues"}) {
      FilterList(all_, section, [&](const json::value& each) {
        if (FieldOf(FieldOf(each, "arguments"), "x-internal-purpose").is_null()) return true;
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

  absl::Status AdaptQueues() {
    WARREN_ASSIGN_OR_RETURN(const json::array listed,
                            rabbit_.List("/api/queues?disable_stats=true"));
    std::map<std::string, std::string> their_types;
    std::map<std::string, json::value> their_arguments;
    for (const json::value& each : listed) {
      their_types[DescribeObject("queue", each)] = TextOf(each, "type");
      their_arguments[DescribeObject("queue", each)] = FieldOf(each, "arguments");
    }
    for (json::value& queue : EditList(all_, "queues")) {
      const std::string subject = DescribeObject("queue", queue);
      const std::string& theirs = their_types[subject];
      if (!theirs.empty() && theirs != TextOf(queue, "type")) {
        findings_.Add(kFails, subject,
                      absl::StrCat("has the type ", theirs, " in RabbitMQ: delete it there"));
      } else if (!theirs.empty()) {
        CheckQueueLimits(subject, FieldOf(queue, "arguments"), their_arguments[subject]);
      }
      if (TextOf(queue, "name").starts_with("amq.")) {
        findings_.Add(kDiffers, subject,
                      "is not moved, because RabbitMQ reserves its name: empty it");
      }
      AdaptArguments(subject, EditField(queue, "arguments"));
    }
    return absl::OkStatus();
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

  const OldCluster& rabbit_;
  json::value& all_;
  Findings& findings_;
};

}  // namespace

absl::Status AdaptToRabbitMq(const OldCluster& rabbit, json::value* definitions,
                             Findings* findings) {
  return RabbitMqAdapter(rabbit, definitions, findings).Run();
}

}  // namespace warren::cli
