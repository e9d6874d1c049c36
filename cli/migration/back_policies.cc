#include "cli/migration/back_policies.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

#include "base/status_macros.h"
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
constexpr int64_t kNoByteLimit = (int64_t{1} << 53) - 1;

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

// Returns whether `other` could drop messages in the queues of `policy`, if that did not exist.
bool CouldDropInstead(const json::value& other, const json::value& policy) {
  const auto priority = [](const json::value& row) {
    const json::value& number = FieldOf(PolicyOf(row), "priority");
    return number.is_int64() ? number.get_int64() : 0;
  };
  if (TextOf(other, "vhost") != TextOf(policy, "vhost") || priority(other) > priority(policy))
    return false;
  return std::ranges::any_of(kDroppingKeys, [&](const char* key) {
    return !FieldOf(FieldOf(PolicyOf(other), "definition"), key).is_null();
  });
}

class PolicyAdapter {
 public:
  PolicyAdapter(const Migration& migration, json::value* definitions, Findings* findings)
      : node_(migration.call().node()),
        rabbit_(migration.old()),
        all_(*definitions),
        findings_(*findings) {}

  absl::Status Run(const json::value& theirs) {
    WARREN_RETURN_IF_ERROR(ReadQueuesOfPolicies());
    AdaptSection("policies");
    AdaptSection("parameters");
    CheckLeftoverLimits(theirs);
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
      if (!AdaptKeys(subject, definition)) {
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
      AdaptTarget(std::move(row), &after);
    }
    EditList(all_, section) = std::move(after);
  }

  // With the old pattern and apply-to "queues", the policy would reach queues of other types.
  void AdaptTarget(json::value row, json::array* copied) {
    const std::string target = TextOf(PolicyOf(row), "apply-to");
    if (!(target.ends_with("_queues") || target == "streams") || !rabbit_.IsOlderThan(3, 12)) {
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

  // Returns false if no key is left.
  bool AdaptKeys(const std::string& subject, json::value& definition) {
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
    return definition.is_object() && !definition.get_object().empty();
  }

  // A policy that the import does not replace would drop messages that this cluster keeps.
  void CheckLeftoverLimits(const json::value& theirs) {
    std::set<std::string> vhosts;
    for (const json::value& each : ListOf(all_, "vhosts")) vhosts.insert(TextOf(each, "name"));
    for (const char* const section : {"policies", "parameters"}) {
      std::set<std::string> ours;
      for (const json::value& each : ListOf(all_, section)) ours.insert(DescribeDefinition(each));
      for (const json::value& each : ListOf(theirs, section)) {
        if (ours.contains(DescribeDefinition(each)) || !vhosts.contains(TextOf(each, "vhost")))
          continue;
        const json::value& keys =
            FieldOf(IsOperatorPolicy(each) ? FieldOf(each, "value") : each, "definition");
        for (const char* const key : kDroppingKeys) {
          if (FieldOf(keys, key).is_null()) continue;
          findings_.Add(kFails, DescribeDefinition(each),
                        absl::StrCat("exists only in RabbitMQ, and its ", key,
                                     " can drop moved messages: clear it there, or set it here"));
        }
      }
    }
  }

  Node& node_;
  const OldCluster& rabbit_;
  json::value& all_;
  Findings& findings_;
  std::map<std::string, std::vector<std::string>> queues_of_;  // By the description of a policy.
};

}  // namespace

void AddLack(const OldCluster& rabbit, const std::string& subject, const std::string& what,
             Findings* findings) {
  findings->Add(kDiffers, subject,
                absl::StrCat("RabbitMQ ", rabbit.version(), " does not have ", what));
}

absl::Status AdaptPolicies(const Migration& migration, const json::value& theirs,
                           json::value* definitions, Findings* findings) {
  return PolicyAdapter(migration, definitions, findings).Run(theirs);
}

}  // namespace warren::cli
