// migrate check: reports which parts of the old cluster will work, differ or fail.
#include <algorithm>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <map>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

#include "base/plugins.h"
#include "base/status_macros.h"
#include "cli/definitions_upload.h"
#include "cli/memory_unit.h"
#include "cli/migration/back_policies.h"
#include "cli/migration/compared_definitions.h"
#include "cli/migration/findings.h"
#include "cli/migration/json_fields.h"
#include "cli/migration/kept_settings.h"
#include "cli/migration/leftovers.h"
#include "cli/migration/migration.h"
#include "cli/migration/streams.h"
#include "cli/migration/subscribers.h"
#include "proto/admin.grpc.pb.h"

namespace warren::cli {
namespace {

namespace api = admin::v1;
namespace json = boost::json;

constexpr char kProtocols[] = "Warren only supports AMQP, MQTT, STOMP and the stream protocol";

// Adds an error of the import, such as "queues[3].arguments: ...", with the name of its object.
void AddImportError(const json::value& definitions, const std::string& error, Findings* findings) {
  const std::vector<std::string> path = absl::StrSplit(error, absl::ByAnyChar("[]"));
  const json::array& section = ListOf(definitions, path[0].c_str());
  size_t index = 0;
  const bool is_found =
      path.size() > 1 && absl::SimpleAtoi(path[1], &index) && index < section.size();
  const std::string name = is_found ? TextOf(section[index], "name") : "";
  findings->Add(kFails, name.empty() ? path[0] : absl::StrCat(path[0], ": '", name, "'"), error);
}

absl::Status CheckPolicies(const OldCluster& old, const api::Imported& checked,
                           Findings* findings) {
  EffectivePolicies here;
  for (const api::Imported::EffectivePolicy& each : checked.policies()) {
    boost::system::error_code ignored;
    const json::value definition = json::parse(each.definition().text(), ignored);
    for (const std::string& queue : each.queues()) here[{each.vhost(), queue}] = definition;
  }
  WARREN_ASSIGN_OR_RETURN(const ComparedDefinitions result, ComparePolicies(old, here));
  for (const auto& [subject, detail] : result.differences) findings->Add(kDiffers, subject, detail);
  if (result.compared > 0 && result.differences.empty()) {
    findings->Add(kWorks, "effective policies",
                  absl::StrCat("equal for ", result.compared, " queues"));
  }
  return absl::OkStatus();
}

absl::Status CheckUsers(Call& call, const json::value& definitions, Findings* findings) {
  WARREN_ASSIGN_OR_RETURN(const json::value own, ReadOwnDefinitions(call));
  std::map<std::string, const json::value*> here;
  for (const json::value& user : ListOf(own, "users")) here[TextOf(user, "name")] = &user;
  for (const json::value& user : ListOf(definitions, "users")) {
    const auto found = here.find(TextOf(user, "name"));
    if (found == here.end()) continue;
    const auto is_equal = [&](const char* key) {
      return FieldOf(user, key) == FieldOf(*found->second, key);
    };
    if (is_equal("password_hash") && is_equal("tags")) continue;
    findings->Add(
        kDiffers, absl::StrCat("user '", found->first, "'"),
        "exists here: start replaces its password and tags with those of the old cluster");
  }
  return absl::OkStatus();
}

absl::Status CheckImport(const Migration& migration, Findings* findings) {
  WARREN_ASSIGN_OR_RETURN(json::value all, migration.old().ReadDefinitions());
  WARREN_RETURN_IF_ERROR(KeepSettings(migration.old(), &all));
  WARREN_RETURN_IF_ERROR(RestorePolicies(migration, &all));
  WARREN_ASSIGN_OR_RETURN(
      all, KeepChangedPasswords(migration, Migration::Direction::kIn, std::move(all)));
  WARREN_ASSIGN_OR_RETURN(const api::Imported checked,
                          TryImport(migration.call(), json::serialize(all)));
  for (const std::string& each : checked.faults()) AddImportError(all, each, findings);
  for (const std::string& each : checked.left_out()) AddImportError(all, each, findings);
  for (const api::Imported::Note& each : checked.notes())
    findings->Add(kDiffers, Describe("policy", each.vhost(), each.policy()), each.text());
  if (checked.faults().empty()) findings->Add(kWorks, "definitions", "can be imported");
  WARREN_RETURN_IF_ERROR(CheckPolicies(migration.old(), checked, findings));
  WARREN_ASSIGN_OR_RETURN(const std::set<std::string> defaults,
                          ReadDefaultPolicies(migration.call().node()));
  for (const std::string& name : defaults) {
    findings->Add(
        kDiffers, absl::StrCat("default operator policy '", name, "'"),
        "start clears it where the old cluster lacks it, and so the differences that it causes");
  }
  WARREN_RETURN_IF_ERROR(CheckLeftoversHere(migration, all, findings));
  CheckOrderedQueues(all, findings);
  CheckConnectionLimits(all, findings);
  CheckQueueLimits(migration, all, findings);
  WARREN_RETURN_IF_ERROR(CheckUsers(migration.call(), all, findings));
  for (const json::value& vhost : ListOf(all, "vhosts")) {
    const absl::Status access = migration.old().CheckAccess(TextOf(vhost, "name"));
    findings->Add(access.ok() ? kWorks : kFails,
                  absl::StrCat("vhost '", TextOf(vhost, "name"), "'"),
                  access.ok() ? "the user can connect" : std::string(access.message()));
  }
  for (const json::value& each : ListOf(all, "parameters")) {
    if (!IsLink(each)) continue;
    findings->Add(kDiffers, DescribeObject(TextOf(each, "component"), each),
                  ReadsOwnExchange(each) ? "runs in both clusters, each for its own publishers"
                                         : "is imported as paused; check its URIs and resume it");
  }
  for (const json::value& each : ListOf(all, "exchanges")) {
    const bool delays = TextOf(each, "type") == "x-delayed-message";
    const std::string routing(delays ? TextOf(FieldOf(each, "arguments"), "x-delayed-type")
                                     : TextOf(each, "type"));
    if (routing == "x-consistent-hash" || routing == "x-modulus-hash") {
      findings->Add(kDiffers, DescribeObject("exchange", each),
                    "sends a key to another queue than in RabbitMQ. To keep the order of each key, "
                    "stop its publishers until its queues are empty and all messages are "
                    "acknowledged, then move them");
    }
    if (!delays) continue;
    findings->Add(kDiffers, DescribeObject("exchange", each),
                  "its delayed messages cannot be counted: finish only after the longest delay");
  }
  return absl::OkStatus();
}

void CheckQueue(const json::value& queue, Findings* findings) {
  const std::string subject = DescribeObject("queue", queue);
  const json::value& policy = FieldOf(queue, "effective_policy_definition");
  if (IsTrue(queue, "auto_delete") && !TextOf(queue, "name").starts_with("amq.")) {
    findings->Add(
        kDiffers, subject,
        "stays when its last consumer leaves the old cluster; its messages then move here at once");
  }
  if (CountOf(FieldOf(queue, "arguments"), "x-expires") || CountOf(policy, "expires")) {
    findings->Add(kDiffers, subject,
                  "expires in the old cluster if its consumers have moved and its link is down for "
                  "the whole period. Its messages, and those published until the link returns, are "
                  "then lost: remove or raise the expiry meanwhile");
  }
  if (TextOf(queue, "type") == "classic" && !FieldOf(policy, "ha-mode").is_null()) {
    findings->Add(kWorks, subject, "stays mirrored, but needs a majority of its replicas");
  }
}

absl::StatusOr<uint64_t> ReadMessageBytesMax(Node& node) {
  std::string text;  // Such as "16MiB".
  WARREN_RETURN_IF_ERROR(node.Read(&api::NodeAdmin::Stub::ListSettings, api::ListSettingsRequest(),
                                   [&text](const api::Setting& setting) {
                                     if (setting.key() == "max_message_size")
                                       text = setting.value();
                                   }));
  const size_t digits = std::min(text.find_first_not_of("0123456789"), text.size());
  const std::string suffix = absl::AsciiStrToLower(text.substr(digits));
  const absl::StatusOr<MemoryUnit> unit = FindMemoryUnit(suffix.empty() ? "bytes" : suffix);
  uint64_t number = 0;
  if (!unit.ok() || !absl::SimpleAtoi(text.substr(0, digits), &number)) {
    return absl::InternalError(absl::StrCat("cannot read max_message_size '", text, "'"));
  }
  return number * static_cast<uint64_t>(unit->bytes);
}

absl::Status CheckStoredBytes(Node& node, const json::array& queues, Findings* findings) {
  std::map<std::string, uint64_t> backlogs;
  for (const json::value& queue : queues)
    backlogs[TextOf(queue, "vhost")] += CountOf(queue, "message_bytes").value_or(0);
  const auto compare = [&](const api::VhostQuotaUse& row) {
    const uint64_t backlog = backlogs[row.vhost()];
    if (row.quota() != "max-stored-bytes" || !row.has_limit() || backlog <= row.limit()) return;
    findings->Add(kDiffers, absl::StrCat("max-stored-bytes of vhost '", row.vhost(), "'"),
                  absl::StrCat("is ", row.limit(), " here, but the backlog has ", backlog,
                               " bytes: raise it, or finish waits until consumers make room"));
  };
  return node.Read(&api::VhostAdmin::Stub::ListVhostQuotas, api::ListVhostLimitsRequest(), compare);
}

absl::Status CheckQueues(const Migration& migration, Findings* findings) {
  WARREN_ASSIGN_OR_RETURN(const uint64_t bytes_max, ReadMessageBytesMax(migration.call().node()));
  WARREN_ASSIGN_OR_RETURN(const json::array queues, migration.old().List("/api/queues"));
  std::map<std::string, int> types;
  for (const json::value& queue : queues) {
    if (IsTrue(queue, "exclusive")) continue;  // See CheckSubscribers().
    ++types[TextOf(queue, "type")];
    CheckQueue(queue, findings);
    if (TextOf(queue, "type") == "stream") {
      const StreamFinding found = CheckStream(migration.old(), queue);
      findings->Add(found.works ? kWorks : kDiffers, DescribeObject("queue", queue), found.detail);
    }
    const uint64_t average = CountOf(queue, "message_bytes").value_or(0) /
                             std::max<uint64_t>(CountOf(queue, "messages").value_or(0), 1);
    if (average <= bytes_max) continue;
    findings->Add(kFails, DescribeObject("queue", queue),
                  absl::StrCat("its messages average ", average, " bytes: raise max_message_size"));
  }
  for (const auto& [type, count] : types) {
    const std::string subject = absl::StrCat(count, " ", type, " queues");
    if (type == "classic" || type == "quorum") findings->Add(kWorks, subject, "");
  }
  findings->Add(kDiffers, "message sizes",
                absl::StrCat("this cluster accepts up to ", bytes_max,
                             " bytes; the old one reports only averages, not its largest message"));
  return CheckStoredBytes(migration.call().node(), queues, findings);
}

absl::Status CheckPluginsAndProtocols(const OldCluster& old, Findings* findings) {
  WARREN_ASSIGN_OR_RETURN(const json::array nodes, old.List("/api/nodes"));
  std::set<std::string> plugins;
  for (const json::value& node : nodes) {
    const json::array& enabled = ListOf(node, "enabled_plugins");
    for (const json::value& name : enabled) plugins.insert(TextOf(name));
    if (!enabled.empty()) continue;
    findings->Add(kDiffers, TextOf(node, "name"),
                  "does not report its plugins: check them yourself");
  }
  for (const std::string& name : plugins) {
    const bool exists = std::ranges::count(base::AllPlugins(), name, &base::Plugin::name) > 0;
    findings->Add(exists ? kWorks : kDiffers, absl::StrCat("plugin ", name),
                  exists ? "" : "Warren does not have it");
  }
  WARREN_ASSIGN_OR_RETURN(const json::array connections, old.List("/api/connections"));
  std::map<std::string, int> protocols;
  for (const json::value& each : connections) ++protocols[TextOf(each, "protocol")];
  for (const auto& [protocol, count] : protocols) {
    const std::string subject = absl::StrCat(count, " connections with ", protocol);
    if (protocol.empty()) {
      findings->Add(kDiffers, subject + "an unknown protocol", kProtocols);
    } else if (protocol.ends_with(" 0-9-1")) {
      findings->Add(kWorks, subject, "");
    } else if (protocol == "AMQP 1-0") {
      findings->Add(kDiffers, subject,
                    "waiting messages move with AMQP 0-9-1. They lose subject, to, group-sequence, "
                    "reply-to-group-id, absolute-expiry-time, the footer, "
                    "the milliseconds of creation-time, and the types of their ids and of a body "
                    "that is not binary. To keep these, let consumers empty the queues first");
    } else if (protocol.starts_with("MQTT ") || protocol.starts_with("Web MQTT ")) {
      findings->Add(kDiffers, subject,
                    "enable its plugin in Warren. Retained messages are not copied. Stored "
                    "sessions move with "
                    "their messages, which keep their topics");
    } else if (protocol.starts_with("STOMP ") || protocol.starts_with("Web STOMP ") ||
               protocol == "stream") {
      findings->Add(kWorks, subject, "enable its plugin in Warren");
    } else {
      findings->Add(kFails, subject, kProtocols);
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status CheckMigration(Migration& migration) {
  Findings findings;
  WARREN_RETURN_IF_ERROR(CheckImport(migration, &findings));
  WARREN_RETURN_IF_ERROR(CheckQueues(migration, &findings));
  WARREN_RETURN_IF_ERROR(CheckDeliveryLimits(migration, &findings));
  WARREN_RETURN_IF_ERROR(CheckSubscribers(migration, Migration::Direction::kIn, &findings));
  AddDirectReplies(&findings);
  // Without access to a virtual host, which has its own row, the queues cannot be asked.
  if (const absl::Status asked = CheckAutoDeleteQueues(migration, &findings); !asked.ok()) {
    findings.Add(kDiffers, "auto-delete queues", absl::StrCat("are unknown: ", asked.message()));
  }
  WARREN_RETURN_IF_ERROR(CheckPluginsAndProtocols(migration.old(), &findings));
  Output& output = migration.call().output();
  output.Remark(
      absl::StrCat("cluster '", migration.old().name(), "', RabbitMQ ", migration.old().version()));
  return findings.Print(output);
}

}  // namespace warren::cli
