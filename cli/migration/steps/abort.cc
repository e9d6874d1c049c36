// migrate abort, and finish after back: returns the messages of this cluster to the old one.
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

#include "base/status_macros.h"
#include "cli/migration/json_fields.h"
#include "cli/migration/migration.h"
#include "cli/migration/steps/backlog.h"
#include "cli/migration/steps/link_backlogs.h"
#include "cli/migration/steps/proof.h"
#include "cli/migration/streams.h"
#include "proto/admin.grpc.pb.h"

namespace warren::cli {
namespace {

namespace api = admin::v1;
namespace json = boost::json;

absl::StatusOr<std::string> DescribeActiveLinks(const Migration& migration) {
  int active = 0;
  const auto count = [&](const api::FederationLink& link) {
    if (link.upstream() != kMigrationName || !migration.scope().vhosts.contains(link.vhost()))
      return;
    if (link.status() != "paused") ++active;
  };
  WARREN_RETURN_IF_ERROR(migration.call().node().Read(
      &api::FederationAdmin::Stub::ListFederationLinks, api::ListFederationLinksRequest(), count));
  return active == 0 ? "" : absl::StrCat(active, " links to pause");
}

// The queues of federation and shovels are not returned: their messages would lose their keys.
absl::Status RequireEmptyLinkQueues(const std::vector<api::Queue>& queues, std::string_view prefix,
                                    const char* advice) {
  for (const api::Queue& queue : queues) {
    if (queue.messages() == 0 || queue.consumers() > 0 || !queue.name().starts_with(prefix) ||
        !absl::StrContains(queue.arguments().text(), "x-internal-purpose"))
      continue;
    return absl::FailedPreconditionError(
        absl::StrCat(Describe("queue", queue.vhost(), queue.name()), " has ", queue.messages(),
                     " messages that cannot be returned. ", advice,
                     ", or purge the queue. Then repeat this step"));
  }
  return absl::OkStatus();
}

absl::Status RequireEmptyFederationQueues(const std::vector<api::Queue>& queues) {
  return RequireEmptyLinkQueues(
      queues,
      "federation: ", "Point the upstream of the other site to this cluster until it has them");
}

// Describes the messages in this cluster; empty if there are none.
absl::StatusOr<std::string> DescribeMessagesHere(const Migration& migration) {
  WARREN_RETURN_IF_ERROR(RequireNoClients(migration));
  WARREN_ASSIGN_OR_RETURN(const std::vector<api::Queue> queues, migration.ReadQueues());
  WARREN_RETURN_IF_ERROR(RequireEmptyFederationQueues(queues));
  Backlog backlog;
  for (const api::Queue& queue : queues) {
    if (queue.type() == "stream") continue;  // A stream never becomes empty.
    backlog.Add(Describe("queue", queue.vhost(), queue.name()),
                queue.has_messages() ? std::optional(queue.messages()) : std::nullopt);
  }
  return backlog.ToText();
}

// The length of a queue does not include the messages that are not yet due.
absl::StatusOr<std::string> DescribeDelayedMessages(const Migration& migration) {
  WARREN_ASSIGN_OR_RETURN(const std::vector<api::Queue> queues, migration.ReadQueues());
  Backlog delayed;
  for (const api::Queue& queue : queues) {
    delayed.Add(Describe("queue", queue.vhost(), queue.name()), queue.messages_delayed());
  }
  // Last, so that it finds a message that has just become due.
  WARREN_ASSIGN_OR_RETURN(const std::string others, DescribeMessagesHere(migration));
  const std::string text = delayed.ToText();
  return text.empty() ? others : absl::StrCat(text, ", when their delay has passed");
}

// A link of the other direction may have brought messages until it was paused.
absl::Status ReturnMessagesAndPause(const Migration& migration) {
  WARREN_ASSIGN_OR_RETURN(const std::vector<api::Queue> queues, migration.ReadQueues());
  WARREN_RETURN_IF_ERROR(
      RequireEmptyLinkQueues(queues, "shovel: ", "Resume its shovel until it has moved them"));
  for (std::string left = "unknown"; !left.empty();) {
    WARREN_RETURN_IF_ERROR(ReturnMessages(migration));
    WARREN_RETURN_IF_ERROR(migration.Await([&] { return DescribeDelayedMessages(migration); }));
    WARREN_RETURN_IF_ERROR(migration.SetFlow(Migration::Flow::kPaused));
    WARREN_RETURN_IF_ERROR(migration.Await([&] { return DescribeActiveLinks(migration); }));
    WARREN_ASSIGN_OR_RETURN(left, DescribeMessagesHere(migration));
  }
  return absl::OkStatus();
}

// Returns whether streams of this cluster may have messages that could not be copied.
absl::StatusOr<bool> ReturnStreams(const Migration& migration) {
  WARREN_RETURN_IF_ERROR(CopyStreams(migration, StreamWay::kBack, StreamExtent::kToEnd));
  if (!migration.old().stream_uris().empty()) return false;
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

// Returns an empty text if the migration has all virtual hosts of this cluster.
absl::StatusOr<std::string> DescribeOtherVhosts(const Migration& migration) {
  WARREN_ASSIGN_OR_RETURN(const std::vector<std::string> vhosts, migration.call().ReadVhosts());
  std::string text;
  for (const std::string& vhost : vhosts) {
    if (migration.scope().vhosts.contains(vhost)) continue;
    absl::StrAppend(&text, text.empty() ? ". This step has moved nothing from '" : ", '", vhost,
                    "'");
  }
  return text;
}

}  // namespace

absl::Status RequireMerged(const Migration& migration) {
  std::string obstacles;
  const auto add = [&obstacles](const api::Finding& finding) {
    if (finding.kind() != "unmerged_definitions") return;
    absl::StrAppend(&obstacles, "\n  ", finding.name(), " has definitions from a partition. ",
                    finding.next_step());
  };
  api::ListFindingsRequest request;
  request.set_all(true);
  WARREN_RETURN_IF_ERROR(
      migration.call().node().Read(&api::NodeAdmin::Stub::ListFindings, request, add));
  if (obstacles.empty()) {
    return migration.call().node().CheckLastReply(Node::Missing::kSilent,
                                                  "a node may have definitions from a partition");
  }
  return absl::FailedPreconditionError(absl::StrCat("this cluster is not ready:", obstacles));
}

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

absl::Status ReturnMessages(const Migration& migration) {
  WARREN_RETURN_IF_ERROR(migration.SetFlow(Migration::Flow::kDrain));
  // The second look finds messages that were between two queues at the first one.
  bool was_empty = false;
  return migration.Await([&]() -> absl::StatusOr<std::string> {
    absl::StatusOr<std::string> left = DescribeMessagesHere(migration);
    const bool is_empty = left.ok() && left->empty();
    if (!std::exchange(was_empty, is_empty) && is_empty) return "the queues to stay empty";
    return left;
  });
}

absl::Status AbortMigration(Migration& migration) {
  const bool is_in = migration.direction() == Migration::Direction::kIn;
  const bool is_back = !is_in && !migration.is_aborting();
  WARREN_RETURN_IF_ERROR(RequireNoClients(migration));
  WARREN_RETURN_IF_ERROR(RequireMerged(migration));
  WARREN_RETURN_IF_ERROR(RequireReversibleLinks(migration));
  WARREN_RETURN_IF_ERROR(RequireNoLowerLimits(migration, Migration::Direction::kBack));
  WARREN_ASSIGN_OR_RETURN(const std::vector<api::Queue> queues, migration.ReadQueues());
  WARREN_RETURN_IF_ERROR(RequireEmptyFederationQueues(queues));
  WARREN_ASSIGN_OR_RETURN(Proof proof, Proof::Begin(&migration, Proof::Way::kOut));
  WARREN_RETURN_IF_ERROR(is_back ? CopyLinksBack(migration) : WarnOfDeletedLinks(migration));
  WARREN_RETURN_IF_ERROR(RequireNoOtherInboundLinks(migration));
  WARREN_RETURN_IF_ERROR(AwaitLinkBacklogs(migration));
  WARREN_RETURN_IF_ERROR(migration.RemoveShovels());
  if (is_in) {
    migration.SetAborting();
    WARREN_RETURN_IF_ERROR(migration.StoreStateAndLinks());
  }
  WARREN_RETURN_IF_ERROR(AwaitStoppingLinks(migration));
  WARREN_RETURN_IF_ERROR(migration.SetImportedLinks(Migration::Links::kPaused));
  if (absl::Status returned = ReturnMessagesAndPause(migration); !returned.ok()) {
    migration.SetFlow(Migration::Flow::kOnDemand).IgnoreError();  // A client may have come here.
    return returned;
  }
  WARREN_ASSIGN_OR_RETURN(const bool has_streams, ReturnStreams(migration));
  absl::Status unused = RequireNoClients(migration);  // The copy may have taken long.
  if (unused.ok()) unused = RequireMerged(migration);
  if (!unused.ok()) {
    migration.SetFlow(Migration::Flow::kOnDemand).IgnoreError();
    return unused;
  }
  WARREN_RETURN_IF_ERROR(ShowStreamOffsets(migration, StreamWay::kBack));
  WARREN_ASSIGN_OR_RETURN(const std::string others, DescribeOtherVhosts(migration));
  WARREN_RETURN_IF_ERROR(proof.ReadContinuity());
  WARREN_RETURN_IF_ERROR(proof.continuity().WarnOfOutdatedCopies(migration));
  WARREN_RETURN_IF_ERROR(proof.Conclude());
  migration.call().output().Remark(absl::StrCat(
      "the migration is ", is_back ? "finished" : "aborted", ": all messages",
      others.empty() ? "" : " of its vhosts", has_streams ? " except those of streams" : "",
      " were returned to '", migration.old().name(), "'", others));
  return absl::OkStatus();
}

}  // namespace warren::cli
