#include "cli/migration/back_policies.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <map>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

#include "base/status_macros.h"
#include "cli/migration/compared_definitions.h"
#include "cli/migration/json_fields.h"
#include "proto/admin.grpc.pb.h"

namespace warren::cli {
namespace {

namespace api = admin::v1;
namespace json = boost::json;

constexpr const char* kMirrorKeys[] = {"ha-mode",
                                       "ha-params",
                                       "ha-sync-mode",
                                       "ha-sync-batch-size",
                                       "ha-promote-on-shutdown",
                                       "ha-promote-on-failure"};
constexpr size_t kListedNamesBytesMax = 1000;  // So that `start` can import the pattern again.
constexpr uint64_t kSegmentBytesMax = 3'000'000'000;

// Returns patterns that together match exactly these names.
std::vector<std::string> PatternsOfNames(const std::vector<std::string>& names) {
  std::vector<std::string> patterns;
  for (const std::string& name : names) {
    std::string escaped;
    for (const char each : name) {
      if (absl::StrContains("\\^$.|?*+()[]{}", each)) escaped += '\\';
      escaped += each;
    }
    if (patterns.empty() || patterns.back().size() + escaped.size() > kListedNamesBytesMax) {
      patterns.push_back(absl::StrCat("^(", escaped));
    } else {
      absl::StrAppend(&patterns.back(), "|", escaped);
    }
  }
  for (std::string& pattern : patterns) pattern += ")$";
  return patterns;
}

// These three accept a policy or a parameter.
std::string DescribeDefinition(const json::value& row) {
  const std::string component = TextOf(row, "component");
  return DescribeObject(component.empty() ? "policy" : component, row);
}

bool IsOperatorPolicy(const json::value& row) {
  return TextOf(row, "component") == "operator_policy";
}

template <typename Row>
Row& PolicyOf(Row& row) {
  return IsOperatorPolicy(row) ? row.at("value") : row;
}

bool HasDroppingKey(const json::value& row) {
  return std::ranges::any_of(kDroppingKeys, [&](const char* key) {
    return !FieldOf(FieldOf(PolicyOf(row), "definition"), key).is_null();
  });
}

// Returns whether `other` could drop messages in the queues of `policy`, if that did not exist.
bool CouldDropInstead(const json::value& other, const json::value& policy) {
  const auto priority = [](const json::value& row) {
    const json::value& number = FieldOf(PolicyOf(row), "priority");
    return number.is_int64() ? number.get_int64() : 0;
  };
  if (TextOf(other, "vhost") != TextOf(policy, "vhost") || priority(other) > priority(policy))
    return false;
  return HasDroppingKey(other);
}

bool NeedsListedNames(const OldCluster& rabbit, const json::value& row) {
  const std::string target = TextOf(PolicyOf(row), "apply-to");
  return (target.ends_with("_queues") || target == "streams") && rabbit.IsOlderThan(3, 12);
}

// Returns false if no key is left.
bool AdaptPolicyKeys(const OldCluster& rabbit, const std::string& subject, json::value& definition,
                     Findings* findings) {
  for (const NewerKey& key : kNewerQueueKeys) {
    if (rabbit.IsOlderThan(key.major, key.minor) && EraseKey(definition, key.name))
      AddLack(rabbit, subject, key.name, findings);
  }
  if (rabbit.IsOlderThan(4, 0)) {
    if (IsNegative(FieldOf(definition, "delivery-limit"))) EraseKey(definition, "delivery-limit");
  } else {
    if (!FieldOf(definition, "ha-mode").is_null())
      AddLack(rabbit, subject, "mirrored queues", findings);
    for (const char* const key : kMirrorKeys) EraseKey(definition, key);
  }
  return definition.is_object() && !definition.get_object().empty();
}

bool IsOneOf(const json::value& value, std::initializer_list<std::string_view> texts) {
  return std::ranges::count(texts, TextOf(value)) > 0;
}

bool HasValidMirrorMode(const json::value& definition) {
  const std::string mode = TextOf(definition, "ha-mode");
  if (mode == "exactly") return CountOf(definition, "ha-params") > 0;
  if (mode == "nodes") return !ListOf(definition, "ha-params").empty();
  return mode == "all" && FieldOf(definition, "ha-params").is_null();
}

// An import into this cluster accepts more values than RabbitMQ does.
bool AcceptsValue(const OldCluster& rabbit, const json::value& definition, const std::string& key) {
  const json::value& value = FieldOf(definition, key.c_str());
  if (key == "queue-master-locator") return IsMasterLocator(rabbit, value);
  if (key == "stream-max-segment-size-bytes")
    return CountOf(definition, key.c_str()) <= kSegmentBytesMax;
  if (!key.starts_with("ha-")) return true;
  if (!HasValidMirrorMode(definition)) return false;
  if (key == "ha-sync-mode") return IsOneOf(value, {"manual", "automatic"});
  if (key == "ha-sync-batch-size") return CountOf(definition, key.c_str()) > 0;
  return !key.starts_with("ha-promote-") || IsOneOf(value, {"always", "when-synced"});
}

class PolicyAdapter {
 public:
  PolicyAdapter(const Migration& migration, json::value* definitions, Findings* findings)
      : node_(migration.call().node()),
        rabbit_(migration.old()),
        all_(*definitions),
        findings_(*findings) {}

  absl::Status Run() {
    WARREN_RETURN_IF_ERROR(ReadQueuesOfPolicies());
    AdaptSection("policies");
    AdaptSection("parameters");
    return absl::OkStatus();
  }

 private:
  void Lacks(const std::string& subject, const std::string& what) {
    AddLack(rabbit_, subject, what, &findings_);
  }

  absl::Status ReadQueuesOfPolicies() {
    const auto add = [this](const api::Queue& queue) {
      if (queue.exclusive()) return;
      queues_of_[Describe("policy", queue.vhost(), queue.policy())].push_back(queue.name());
      queues_of_[Describe("operator_policy", queue.vhost(), queue.operator_policy())].push_back(
          queue.name());
    };
    for (const json::value& vhost : ListOf(all_, "vhosts")) {
      api::ListQueuesRequest request;
      request.set_vhost(TextOf(vhost, "name"));
      WARREN_RETURN_IF_ERROR(node_.Read(&api::QueueAdmin::Stub::ListQueues, request, add));
    }
    return absl::OkStatus();
  }

  // Each queue must get the same policy in RabbitMQ as here.
  void AdaptSection(const char* section) {
    const json::array before = ListOf(all_, section);
    json::array after;
    for (json::value row : before) {
      if (!TextOf(row, "component").empty() && !IsOperatorPolicy(row)) {
        after.push_back(std::move(row));
        continue;
      }
      const std::string subject = DescribeDefinition(row);
      json::value& definition = EditField(PolicyOf(row), "definition");
      if (!AdaptPolicyKeys(rabbit_, subject, definition, &findings_)) {
        const auto drops = [&row](const json::value& other) {
          return CouldDropInstead(other, row);
        };
        if (queues_of_[subject].empty() || std::none_of(before.begin(), before.end(), drops)) {
          findings_.Add(kDiffers, subject, "is not copied, because none of its keys is left");
          continue;
        }
        findings_.Add(
            kDiffers, subject,
            "gets a max-length-bytes without effect, so that no other policy takes its place");
        EditField(definition, "max-length-bytes") = kNoByteLimit;
      }
      CheckValues(subject, definition);
      AdaptTarget(std::move(row), &after);
    }
    EditList(all_, section) = std::move(after);
  }

  void CheckValues(const std::string& subject, const json::value& definition) {
    for (const auto& field : definition.get_object()) {
      if (AcceptsValue(rabbit_, definition, field.key_c_str())) continue;
      findings_.Add(kFails, subject,
                    absl::StrCat("RabbitMQ refuses its ", field.key_c_str(), ": change it here"));
    }
  }

  // With the old pattern and apply-to "queues", the policy would reach queues of other types.
  void AdaptTarget(json::value row, json::array* copied) {
    const std::string target = TextOf(PolicyOf(row), "apply-to");
    if (!NeedsListedNames(rabbit_, row)) {
      copied->push_back(std::move(row));
      return;
    }
    const std::string subject = DescribeDefinition(row);
    const std::string name = TextOf(row, "name");
    std::ranges::sort(queues_of_[subject]);
    const std::vector<std::string> patterns = PatternsOfNames(queues_of_[subject]);
    Lacks(
        subject,
        absl::StrCat("apply-to ", target,
                     patterns.empty()
                         ? ": it is not copied, because it has no queues"
                         : ": its pattern lists its present queues, and new queues do not get it"));
    EditField(PolicyOf(row), "apply-to") = "queues";
    for (size_t i = 0; i < patterns.size(); ++i) {
      if (i > 0) EditField(row, "name") = ToJsonString(absl::StrCat(name, "-part-", i + 1));
      EditField(PolicyOf(row), "pattern") = ToJsonString(patterns[i]);
      copied->push_back(row);
    }
  }

  Node& node_;
  const OldCluster& rabbit_;
  json::value& all_;
  Findings& findings_;
  std::map<std::string, std::vector<std::string>> queues_of_;  // By the description of a policy.
};

class PolicyRestorer {
 public:
  PolicyRestorer(const Migration& migration, const json::value& own, json::value* definitions)
      : migration_(migration), all_(*definitions) {
    for (const char* const section : {"policies", "parameters"}) {
      for (const json::value& row : ListOf(own, section)) own_[DescribeDefinition(row)] = &row;
    }
    std::set<std::string> known;
    for (const json::value& row : ListOf(own, "queues")) known.insert(DescribeObject("queue", row));
    for (const json::value& row : ListOf(all_, "queues")) {
      if (known.contains(DescribeObject("queue", row))) continue;
      const std::string type = TextOf(FieldOf(row, "arguments"), "x-queue-type");
      new_targets_.emplace(TextOf(row, "vhost"), type == "stream" ? "streams" : type + "_queues");
    }
  }

  void RestoreSection(const char* section) {
    json::array after;
    for (json::value row : ListOf(all_, section)) {
      const bool is_policy = TextOf(row, "component").empty() ||
                             (IsOperatorPolicy(row) && FieldOf(row, "value").is_object());
      if (!is_policy || Restore(row)) after.push_back(std::move(row));
    }
    EditList(all_, section) = std::move(after);
  }

 private:
  // Returns false for a further part of a policy that is whole again.
  bool Restore(json::value& row) {
    const bool is_part = !own_.contains(DescribeDefinition(row));
    json::value first = row;
    const std::string name = TextOf(row, "name");
    if (is_part) EditField(first, "name") = ToJsonString(name.substr(0, name.rfind("-part-")));
    const auto found = own_.find(DescribeDefinition(first));
    if (found == own_.end()) return true;
    const json::value& own = *found->second;
    const bool is_whole = RestoreTarget(own, row);
    if (is_part) return !is_whole;
    json::value copied = FieldOf(PolicyOf(own), "definition");
    Findings ignored;
    if (!AdaptPolicyKeys(migration_.old(), "", copied, &ignored))
      EditField(copied, "max-length-bytes") = kNoByteLimit;
    json::value& definition = EditField(PolicyOf(row), "definition");
    if (definition == copied) definition = FieldOf(PolicyOf(own), "definition");
    return true;
  }

  bool RestoreTarget(const json::value& own, json::value& row) {
    const std::string pattern = TextOf(PolicyOf(row), "pattern");
    if (!NeedsListedNames(migration_.old(), own) || TextOf(PolicyOf(row), "apply-to") != "queues" ||
        !pattern.starts_with("^(") || !pattern.ends_with(")$"))
      return false;
    const std::string target = TextOf(PolicyOf(own), "apply-to");
    if ((HasDroppingKey(own) || HasDroppingKey(row)) &&
        new_targets_.contains({TextOf(row, "vhost"), target})) {
      migration_.call().output().Warn(absl::StrCat(
          DescribeDefinition(row), " keeps its list of queues, because its limits could drop the ",
          "messages of queues that are new in RabbitMQ. Before migrate back, it had apply-to ",
          target, " and the pattern '", TextOf(PolicyOf(own), "pattern"), "'"));
      return false;
    }
    for (const char* const field : {"pattern", "apply-to"})
      EditField(PolicyOf(row), field) = FieldOf(PolicyOf(own), field);
    return true;
  }

  const Migration& migration_;
  json::value& all_;
  std::map<std::string, const json::value*> own_;  // By their descriptions.
  // The vhosts and the values of apply-to of the queues that exist only in RabbitMQ.
  std::set<std::pair<std::string, std::string>> new_targets_;
};

}  // namespace

absl::Status RestorePolicies(const Migration& migration, json::value* definitions) {
  WARREN_ASSIGN_OR_RETURN(const json::value own, ReadOwnDefinitions(migration.call()));
  PolicyRestorer restorer(migration, own, definitions);
  restorer.RestoreSection("policies");
  restorer.RestoreSection("parameters");
  return absl::OkStatus();
}

void AddLack(const OldCluster& rabbit, const std::string& subject, const std::string& what,
             Findings* findings) {
  findings->Add(kDiffers, subject,
                absl::StrCat("RabbitMQ ", rabbit.version(), " does not have ", what));
}

bool IsMasterLocator(const OldCluster& rabbit, const json::value& value) {
  return IsOneOf(value, {"min-masters", "client-local", "random"}) ||
         (TextOf(value) == "balanced" && !rabbit.IsOlderThan(4, 0));
}

absl::Status AdaptPolicies(const Migration& migration, json::value* definitions,
                           Findings* findings) {
  return PolicyAdapter(migration, definitions, findings).Run();
}

}  // namespace warren::cli
