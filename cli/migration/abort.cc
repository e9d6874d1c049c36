// migrate abort: returns the messages of this cluster to the old one.
#include <boost/json/parse.hpp>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/percent_encoding.h"
#include "base/status_macros.h"
#include "cli/migration/backlog.h"
#include "cli/migration/json_fields.h"
#include "cli/migration/migration.h"
#include "proto/admin.grpc.pb.h"

namespace warren::cli {
namespace {

namespace api = admin::v1;
namespace json = boost::json;

absl::Status RequireNoClients(const Migration& migration) {
  Node& node = migration.call().node();
  std::string obstacles;
  api::ClusterStatus cluster;
  WARREN_RETURN_IF_ERROR(
      node.Ask(&api::NodeAdmin::Stub::GetClusterStatus, api::GetClusterStatusRequest(), &cluster));
  for (const api::ClusterStatus::Member& member : cluster.members()) {
    if (!member.running()) absl::StrAppend(&obstacles, "\n  ", member.node(), " is not running");
  }
  const auto add_client = [&](const api::Connection& connection) {
    if (!migration.scope().vhosts.contains(connection.vhost())) return;
    if (connection.port() == 0) return;  // A link within the node.
    absl::StrAppend(&obstacles, "\n  ", connection.name(), " of user '", connection.user(),
                    "' is still connected");
  };
  WARREN_RETURN_IF_ERROR(node.Read(&api::ConnectionAdmin::Stub::ListConnections,
                                   api::ListConnectionsRequest(), add_client));
  const absl::Status seen = node.CheckLastReply(Node::Missing::kAll, "clients may be connected");
  if (!seen.ok()) absl::StrAppend(&obstacles, "\n  ", seen.message());
  if (obstacles.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat("this cluster is not ready:", obstacles));
}

absl::StatusOr<std::string> DescribeActiveLinks(const Migration& migration) {
  Node& node = migration.call().node();
  int active = 0;
  WARREN_RETURN_IF_ERROR(
      node.Read(&api::FederationAdmin::Stub::ListFederationLinks, api::ListFederationLinksRequest(),
                [&](const api::FederationLink& link) {
                  if (!migration.scope().vhosts.contains(link.vhost())) return;
                  if (link.upstream() == kMigrationName && link.status() != "paused") ++active;
                }));
  return active == 0 ? "" : absl::StrCat(active, " links to pause");
}

// Defines a shovel to the old cluster for each queue with messages, unless it is in `defined`.
// Describes the messages; empty if there are none.
absl::StatusOr<std::string> ReturnMessages(const Migration& migration,
                                           std::set<std::string>* defined) {
  WARREN_RETURN_IF_ERROR(RequireNoClients(migration));
  WARREN_ASSIGN_OR_RETURN(const std::vector<api::Queue> queues, migration.ReadQueues());
  Backlog backlog;
  for (const api::Queue& queue : queues) {
    if (queue.type() == "stream") continue;  // A stream never becomes empty.
    const std::string description = Describe("queue", queue.vhost(), queue.name());
    backlog.Add(description, queue.has_messages() ? std::optional(queue.messages()) : std::nullopt);
    boost::system::error_code error;
    json::value arguments = json::parse(queue.arguments().text(), error);
    if (!arguments.is_object()) arguments.emplace_object();
    // The queue of a link is emptied by that link.
    if (queue.messages() == 0 || !FieldOf(arguments, "x-internal-purpose").is_null()) continue;
    if (!defined->insert(description).second) continue;
    WARREN_RETURN_IF_ERROR(migration.SetParameter(
        {{"component", "shovel"},
         {"vhost", queue.vhost()},
         {"name", absl::StrCat(kMigrationName, " ", queue.name())},
         {"value", json::object{{"src-uri", "amqp:///" + base::EncodePercent(queue.vhost())},
                                {"src-queue", queue.name()},
                                {"src-predeclared", true},
                                {"dest-uri", migration.old().UrisOf(queue.vhost())},
                                {"dest-queue", queue.name()},
                                {"dest-queue-args", arguments}}}}));
  }
  return backlog.ToText();
}

// Returns whether streams of this cluster may have messages.
absl::StatusOr<bool> WarnOfStreams(const Migration& migration) {
  WARREN_ASSIGN_OR_RETURN(const std::vector<api::Queue> queues, migration.ReadQueues());
  bool found = false;
  for (const api::Queue& queue : queues) {
    if (queue.type() != "stream" || (queue.has_messages() && queue.messages() == 0)) continue;
    found = true;
    migration.call().output().Warn(absl::StrCat(Describe("stream", queue.vhost(), queue.name()),
                                                " keeps its messages here: they are not returned"));
  }
  return found;
}

absl::Status WarnOfDeletedLinks(const Migration& migration) {
  WARREN_ASSIGN_OR_RETURN(const json::array parameters, migration.old().List("/api/parameters"));
  std::set<Migration::Link> deleted = migration.scope().links;
  for (const json::value& each : parameters) {
    deleted.erase({TextOf(each, "component"), TextOf(each, "vhost"), TextOf(each, "name")});
  }
  for (const auto& [component, vhost, name] : deleted) {
    migration.call().output().Warn(
        absl::StrCat(Describe(component, vhost, name),
                     " is paused here and was deleted in the old cluster: define it there again"));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status AbortMigration(Migration& migration) {
  WARREN_RETURN_IF_ERROR(RequireNoClients(migration));
  WARREN_RETURN_IF_ERROR(WarnOfDeletedLinks(migration));
  WARREN_RETURN_IF_ERROR(migration.SetImportedLinks(Migration::Links::kPaused));
  WARREN_RETURN_IF_ERROR(migration.SetFlow(Migration::Flow::kPaused));
  WARREN_RETURN_IF_ERROR(migration.Await([&] { return DescribeActiveLinks(migration); }));
  // The second look finds messages that were between two queues at the first one.
  std::set<std::string> defined;
  bool was_empty = false;
  WARREN_RETURN_IF_ERROR(migration.Await([&]() -> absl::StatusOr<std::string> {
    absl::StatusOr<std::string> left = ReturnMessages(migration, &defined);
    const bool is_empty = left.ok() && left->empty();
    if (!std::exchange(was_empty, is_empty) && is_empty) return "the queues to stay empty";
    return left;
  }));
  WARREN_ASSIGN_OR_RETURN(const bool has_streams, WarnOfStreams(migration));
  WARREN_RETURN_IF_ERROR(migration.Remove());
  migration.call().output().Remark(absl::StrCat("the migration is aborted: all messages",
                                                has_streams ? " except those of streams" : "",
                                                " are in '", migration.old().name(), "' again"));
  return absl::OkStatus();
}

}  // namespace warren::cli
