// Compares the effective limits of queues, before a step moves all their messages.
#include <algorithm>
#include <boost/json/parse.hpp>
#include <map>
#include <set>
#include <string_view>
#include <thread>

#include "absl/strings/str_cat.h"

#include "base/status_macros.h"
#include "cli/migration/back_policies.h"
#include "cli/migration/compared_definitions.h"
#include "cli/migration/json_fields.h"
#include "cli/migration/migration.h"
#include "cli/migration/moved_counts.h"
#include "cli/migration/policy_ties.h"

namespace warren::cli {
namespace {

namespace api = admin::v1;
namespace json = boost::json;

// The limit beyond which a queue drops messages. `queue` has the format of the HTTP API.
int64_t EffectiveLimit(const json::value& queue, const char* key) {
  const json::value& arguments = FieldOf(queue, "arguments");
  const json::value& policy = FieldOf(queue, "effective_policy_definition");
  std::string overflow = TextOf(arguments, "x-overflow");
  const bool policy_wins = overflow.empty() || TextOf(queue, "type") == "quorum";
  if (policy_wins && !TextOf(policy, "overflow").empty()) overflow = TextOf(policy, "overflow");
  if (std::string_view(key).starts_with("max-length") && overflow == "reject-publish")
    return kNoByteLimit;
  return static_cast<int64_t>(
      std::min(CountOf(arguments, absl::StrCat("x-", key).c_str()).value_or(kNoByteLimit),
               CountOf(policy, key).value_or(kNoByteLimit)));
}

// The policies and operator policies of one virtual host.
struct VhostPolicies {
  std::map<std::string, json::array> by_name;
  bool has_limits = false;
};

std::map<std::string, VhostPolicies> PoliciesByVhost(const json::value& definitions) {
  std::map<std::string, VhostPolicies> all;
  const auto add = [&all](const json::value& row, const json::value& policy) {
    VhostPolicies& vhost = all[TextOf(row, "vhost")];
    json::array& fields = vhost.by_name[DescribeObject(TextOf(row, "component"), row)];
    for (const char* const field : {"pattern", "apply-to", "priority", "definition"})
      fields.push_back(FieldOf(policy, field));
    for (const char* const key : kDroppingKeys)
      vhost.has_limits |= !FieldOf(FieldOf(policy, "definition"), key).is_null();
  };
  for (const json::value& row : ListOf(definitions, "policies")) add(row, row);
  for (const json::value& row : ListOf(definitions, "parameters")) {
    if (TextOf(row, "component") == "operator_policy") add(row, FieldOf(row, "value"));
  }
  return all;
}

// Finds the virtual hosts whose queues may have other policies in the two clusters. Maps each to
// whether the policies of the destination have limits.
absl::StatusOr<std::map<std::string, bool>> FindChangedPolicies(
    const Migration& migration, const std::vector<api::Queue>& queues, bool is_back) {
  WARREN_ASSIGN_OR_RETURN(const json::value theirs, migration.old().Get("/api/definitions"));
  WARREN_ASSIGN_OR_RETURN(const json::value ours, ReadOwnDefinitions(migration.call()));
  auto there = PoliciesByVhost(theirs);
  auto here = PoliciesByVhost(ours);
  std::map<std::string, bool> changed;
  for (const std::string& vhost : migration.scope().vhosts) {
    if (there[vhost].by_name != here[vhost].by_name)
      changed[vhost] = (is_back ? there : here)[vhost].has_limits;
  }
  const PolicyTies ties(ours);
  for (const api::Queue& queue : queues) {
    if (!ties.Find(queue.vhost(), queue.name(), queue.type()).empty())
      changed[queue.vhost()] = true;
  }
  return changed;
}

// Returns whole vhosts of the source, because dead letters can still reach their empty queues.
absl::StatusOr<std::set<std::string>> ReadVhostsWithMessages(const Migration& migration,
                                                             const std::vector<api::Queue>& here,
                                                             bool is_back) {
  std::set<std::string> names;
  if (is_back) {
    for (const api::Queue& queue : here) {
      const bool is_empty =
          queue.has_messages() && queue.messages() + queue.messages_delayed() == 0;
      if (!is_empty && queue.type() != "stream") names.insert(queue.vhost());
    }
    return names;
  }
  WARREN_ASSIGN_OR_RETURN(const auto there,
                          migration.old().ReadQueues(OldCluster::Zeros::kTrusted));
  for (const OldQueue& queue : there) {
    if ((queue.ready != 0 || queue.total > 0) && !queue.keeps_delivered) names.insert(queue.vhost);
  }
  return names;
}

json::value AsListed(const api::Queue& queue) {
  boost::system::error_code ignored;
  return json::object{{"type", queue.type()},
                      {"arguments", json::parse(queue.arguments().text(), ignored)},
                      {"effective_policy_definition",
                       json::parse(queue.effective_policy_definition().text(), ignored)}};
}

absl::Status CompareLimitsIn(const Migration& migration, const std::vector<api::Queue>& queues,
                             const std::set<std::string>& moving, bool is_back) {
  WARREN_ASSIGN_OR_RETURN(const auto changed, FindChangedPolicies(migration, queues, is_back));
  // RabbitMQ reports the effective policy of a queue with its statistics; a quorum queue needs two
  // rounds.
  if (!changed.empty() && !migration.old().is_warren())
    std::this_thread::sleep_for(2 * kStatisticsAgeMax);
  WARREN_ASSIGN_OR_RETURN(const json::array rows, migration.old().List("/api/queues"));
  std::map<std::string, json::value> listed;
  for (const json::value& row : rows) listed[DescribeObject("queue", row)] = row;
  Findings findings;
  for (const api::Queue& queue : queues) {
    const std::string subject = Describe("queue", queue.vhost(), queue.name());
    if (!moving.contains(queue.vhost()) || queue.type() == "stream") continue;
    const json::value here = AsListed(queue);
    if (!is_back && !listed.contains(subject)) continue;
    json::value& there = listed[subject];
    json::value& policy = EditField(there, "effective_policy_definition");
    if (!changed.contains(queue.vhost())) {
      policy = FieldOf(here, "effective_policy_definition");
    } else if (policy.is_null() && changed.at(queue.vhost())) {
      findings.Add(kFails, subject,
                   "may have another policy in RabbitMQ, which does not report it");
    }
    for (const char* const key : kDroppingKeys) {
      if (EffectiveLimit(is_back ? there : here, key) >=
          EffectiveLimit(is_back ? here : there, key))
        continue;
      findings.Add(kFails, subject,
                   absl::StrCat("has a lower ", key, is_back ? " in RabbitMQ" : " here"));
    }
  }
  return findings.RequireNoFailure(
      "moved messages could be dropped. Give these queues the same policies and arguments in both "
      "clusters, or use --accept-differences");
}

}  // namespace

absl::Status RequireNoLowerLimits(const Migration& migration, Migration::Direction direction) {
  if (migration.call().Has("accept-differences")) return absl::OkStatus();
  const bool is_back = direction == Migration::Direction::kBack;
  WARREN_ASSIGN_OR_RETURN(const std::vector<api::Queue> queues, migration.ReadQueues());
  WARREN_ASSIGN_OR_RETURN(const auto moving, ReadVhostsWithMessages(migration, queues, is_back));
  if (moving.empty()) return absl::OkStatus();
  return CompareLimitsIn(migration, queues, moving, is_back);
}

absl::Status CompareLimits(const Migration& migration) {
  WARREN_ASSIGN_OR_RETURN(const std::vector<api::Queue> queues, migration.ReadQueues());
  return CompareLimitsIn(migration, queues, migration.scope().vhosts,
                         migration.direction() == Migration::Direction::kBack);
}

absl::Status RecordCopiedLimits(const Migration& migration) {
  WARREN_ASSIGN_OR_RETURN(const std::vector<api::Queue> queues, migration.ReadQueues());
  MovedCounts counts;
  for (const api::Queue& queue : queues) {
    const auto limit_of = [listed = AsListed(queue)](const char* key) {
      const int64_t limit = EffectiveLimit(listed, key);
      return limit == kNoByteLimit ? 0 : static_cast<uint64_t>(limit);
    };
    counts.queues[{queue.vhost(), queue.name()}] = {
        .max_length = limit_of("max-length"), .max_length_bytes = limit_of("max-length-bytes")};
  }
  return StoreCopiedLimits(migration, counts);
}

}  // namespace warren::cli
