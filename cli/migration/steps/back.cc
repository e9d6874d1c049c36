// migrate back: copies the definitions to a RabbitMQ, and links the queues to it.
#include <algorithm>
#include <boost/json/serialize.hpp>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"

#include "base/status_macros.h"
#include "cli/migration/compared_definitions.h"
#include "cli/migration/findings.h"
#include "cli/migration/json_fields.h"
#include "cli/migration/leftovers.h"
#include "cli/migration/migration.h"
#include "cli/migration/moved_counts.h"
#include "cli/migration/steps/back_definitions.h"
#include "cli/migration/steps/continuity.h"
#include "cli/migration/steps/link_backlogs.h"
#include "cli/migration/steps/proof.h"
#include "cli/migration/stored_state.h"
#include "cli/migration/streams.h"
#include "cli/migration/subscribers.h"
#include "proto/admin.grpc.pb.h"

namespace warren::cli {
namespace {

namespace api = admin::v1;
namespace json = boost::json;

// Each vhost gets the default queue type that is in effect.
absl::StatusOr<json::value> ExportOwnDefinitions(Call& call) {
  Node& node = call.node();
  WARREN_ASSIGN_OR_RETURN(json::value definitions, ReadOwnDefinitions(call));
  std::optional<std::set<std::string>> vhosts;
  if (call.Has("vhost")) vhosts.emplace().insert(call.vhost());
  definitions = SelectDefinitions(std::move(definitions), vhosts);
  if (ListOf(definitions, "vhosts").empty()) {
    return absl::FailedPreconditionError(
        absl::StrCat("this cluster has no vhost '", call.vhost(), "'"));
  }
  std::map<std::string, std::string> types;
  WARREN_RETURN_IF_ERROR(
      node.Read(&api::VhostAdmin::Stub::ListVhosts, api::ListVhostsRequest(),
                [&types](const api::Vhost& row) { types[row.name()] = row.default_queue_type(); }));
  for (json::value& vhost : EditList(definitions, "vhosts")) {
    const json::string type = ToJsonString(types[TextOf(vhost, "name")]);
    EditField(EditField(vhost, "metadata"), "default_queue_type") = type;
  }
  return definitions;
}

Migration::Link LinkOf(const json::value& parameter) {
  return {TextOf(parameter, "component"), TextOf(parameter, "vhost"), TextOf(parameter, "name")};
}

// RabbitMQ cannot pause a link, and a link that runs in both clusters can duplicate messages. So
// most links are copied at the end. Removes those from `definitions`, and returns the ones that are
// to run in RabbitMQ.
json::array TakeLinks(Migration& migration, json::value& definitions, Findings* findings) {
  json::array others;
  json::array links;
  for (json::value& each : EditList(definitions, "parameters")) {
    if (!IsLink(each) || !FieldOf(each, "value").is_object()) {
      others.push_back(std::move(each));
      continue;
    }
    const std::string subject = DescribeObject(TextOf(each, "component"), each);
    if (IsTrue(FieldOf(each, "value"), "paused") &&
        !migration.scope().links.contains(LinkOf(each))) {
      findings->Add(kDiffers, subject, "is not copied, because RabbitMQ cannot pause it");
      continue;
    }
    each.at("value").get_object().erase("paused");
    const bool runs_in_both = ReadsOwnExchange(each);
    findings->Add(kDiffers, subject,
                  runs_in_both ? "runs in both clusters, each for its own publishers"
                               : "runs here until finish copies it; check its URIs");
    (runs_in_both ? others : links).push_back(std::move(each));
  }
  EditList(definitions, "parameters") = std::move(others);
  return links;
}

void CheckMovedMessages(const OldCluster& rabbit, const json::value& definitions,
                        Findings* findings) {
  findings->Add(kDiffers, "moved messages",
                "keep their routing key, but RabbitMQ shows the exchange warren-migration.QUEUE");
  AddDirectReplies(findings);
  const auto any_has = [&definitions](const char* section, const char* table, const char* key) {
    return std::ranges::any_of(ListOf(definitions, section), [&](const json::value& row) {
      return !FieldOf(FieldOf(row, table), key).is_null();
    });
  };
  const bool dead_letters = any_has("queues", "arguments", "x-dead-letter-exchange") ||
                            any_has("policies", "definition", "dead-letter-exchange");
  if (!dead_letters || rabbit.is_warren() || rabbit.IsOlderThan(4, 0)) return;
  findings->Add(kDiffers, "retry counters",
                "RabbitMQ 4 begins x-death anew when it dead-letters a moved message: its count is "
                "then 1, and its exchange is warren-migration.QUEUE");
}

// Only this cluster keeps a queue from expiring, and the queues of a link may never become empty.
// Returns an empty text if all messages can move at once.
absl::StatusOr<std::string> WhyMessagesWait(const Migration& migration) {
  WARREN_ASSIGN_OR_RETURN(const std::vector<api::Queue> queues, migration.ReadQueues());
  for (const api::Queue& queue : queues) {
    if (CanExpire(queue) && (!queue.has_messages() || queue.messages() > 0))
      return Describe("queue", queue.vhost(), queue.name()) + " could expire there";
  }
  WARREN_ASSIGN_OR_RETURN(const std::set<Migration::Link> links, ReadInboundLinks(migration));
  if (links.empty()) return "";
  const auto& [component, vhost, name] = *links.begin();
  return Describe(component, vhost, name) + " brings more";
}

// Without clients, nobody here needs the messages.
absl::Status ReturnMessagesIfUnused(const Migration& migration) {
  if (!RequireNoClients(migration).ok()) return absl::OkStatus();
  WARREN_ASSIGN_OR_RETURN(const std::string why, WhyMessagesWait(migration));
  if (!why.empty()) {
    migration.call().output().Remark(
        "messages wait here for their consumers or for finish, because " + why);
    return absl::OkStatus();
  }
  const absl::Status returned = ReturnMessages(migration);
  WARREN_RETURN_IF_ERROR(migration.SetFlow(Migration::Flow::kOnDemand));
  return absl::IsFailedPrecondition(returned) ? absl::OkStatus() : returned;  // A client has come.
}

}  // namespace

absl::Status MigrateBack(Migration& migration) {
  Call& call = migration.call();
  const OldCluster& rabbit = migration.old();
  WARREN_RETURN_IF_ERROR(RequireAnotherCluster(migration));
  WARREN_RETURN_IF_ERROR(RequireMerged(migration));
  WARREN_RETURN_IF_ERROR(RequireReversibleLinks(migration));
  WARREN_ASSIGN_OR_RETURN(json::value definitions, ExportOwnDefinitions(call));
  Findings findings;
  WARREN_RETURN_IF_ERROR(AdaptToRabbitMq(migration, &definitions, &findings));
  TakeLinks(migration, definitions, &findings);
  for (const json::value& queue : ListOf(definitions, "queues")) {
    if (TextOf(FieldOf(queue, "arguments"), "x-queue-type") != "stream") continue;
    findings.Add(kDiffers, DescribeObject("stream", queue),
                 rabbit.stream_uris().empty()
                     ? "keeps its messages here, unless the plugin rabbitmq_stream is enabled there"
                     : "is copied with its stored offsets, but without times and filter values");
    if (rabbit.stream_uris().empty() || !rabbit.IsOlderThan(3, 13)) continue;
    findings.Add(kDiffers, DescribeObject("stream", queue),
                 "its copied messages lack delivery mode, priority, expiration, type, app-id and "
                 "headers that begin with x-, and reply-to begins with /queues/");
  }
  CheckOrderedQueues(definitions, &findings);
  CheckMovedMessages(rabbit, definitions, &findings);
  WARREN_RETURN_IF_ERROR(CheckSubscribers(migration, Migration::Direction::kBack, &findings));
  call.output().Remark(absl::StrCat("cluster '", rabbit.name(), "', RabbitMQ ", rabbit.version()));
  WARREN_RETURN_IF_ERROR(findings.Print(call.output()));
  WARREN_ASSIGN_OR_RETURN(
      const json::value imported,
      KeepChangedPasswords(migration, Migration::Direction::kBack, definitions));
  if (call.Has("check")) return absl::OkStatus();

  WARREN_ASSIGN_OR_RETURN(const auto linked, Continuity::ReadLinked(migration));
  WARREN_RETURN_IF_ERROR(rabbit.Send("POST", "/api/definitions", json::serialize(imported)));
  WARREN_RETURN_IF_ERROR(
      AddCopiedUsers(migration, Migration::Direction::kBack, definitions, imported));
  for (const json::value& each : ListOf(definitions, "vhosts")) {
    WARREN_RETURN_IF_ERROR(rabbit.CheckAccess(TextOf(each, "name")));
    migration.scope().vhosts.insert(TextOf(each, "name"));
  }
  if (!migration.is_started()) WARREN_RETURN_IF_ERROR(RemoveMovedCounts(migration));
  WARREN_RETURN_IF_ERROR(RecordCopiedLimits(migration));
  Continuity::Watch(migration, definitions, linked);
  // Messages that are already on their way would be counted in both clusters.
  const bool was_returning = migration.direction() == Migration::Direction::kBack;
  migration.SetDirection(Migration::Direction::kBack);
  WARREN_RETURN_IF_ERROR(migration.RemoveShovels());
  WARREN_RETURN_IF_ERROR(migration.StoreStateAndLinks());
  if (!was_returning) Proof::RecordTotals(migration, Proof::Way::kOut);
  WARREN_RETURN_IF_ERROR(AwaitAutoDeleteQueues(migration));
  WARREN_RETURN_IF_ERROR(ReturnMessagesIfUnused(migration));
  WARREN_RETURN_IF_ERROR(CopyStreams(migration, StreamWay::kBack, StreamExtent::kToNow));
  call.output().Remark(absl::StrCat(
      "the queues are linked to '", rabbit.name(),
      "'; move the consumers there, then the publishers, and run migrate finish", kMoveTogether));
  return absl::OkStatus();
}

absl::Status CopyLinksBack(Migration& migration) {
  WARREN_ASSIGN_OR_RETURN(json::value definitions, ExportOwnDefinitions(migration.call()));
  Findings shown_before;
  WARREN_RETURN_IF_ERROR(AdaptToRabbitMq(migration, &definitions, &shown_before));
  WARREN_ASSIGN_OR_RETURN(const json::array theirs, migration.old().List("/api/parameters"));
  std::set<Migration::Link> existing;
  for (const json::value& each : theirs) existing.insert(LinkOf(each));
  json::array missing;
  for (const json::value& link : TakeLinks(migration, definitions, &shown_before)) {
    if (!migration.scope().vhosts.contains(TextOf(link, "vhost"))) continue;
    migration.scope().links.insert(LinkOf(link));
    if (!existing.contains(LinkOf(link))) missing.push_back(link);
  }
  WARREN_RETURN_IF_ERROR(migration.StoreState());
  if (missing.empty()) return absl::OkStatus();
  return migration.old().Send("POST", "/api/definitions",
                              json::serialize(json::object{{"parameters", missing}}));
}

}  // namespace warren::cli
