// Decides whether the consumers of auto-delete queues may move, and waits until they may.
#include <map>
#include <set>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

#include "base/status_macros.h"
#include "cli/migration/findings.h"
#include "cli/migration/json_fields.h"
#include "cli/migration/migration.h"
#include "proto/admin.grpc.pb.h"

namespace warren::cli {
namespace {

constexpr char kStopping[] = "stopping";  // The status of a link that must empty its queue first.

// Describes a queue whose link is starting. Returns the errors of the other links in `errors`.
absl::StatusOr<std::string> DescribeUnheldQueue(const Migration& migration,
                                                std::map<std::string, std::string>* errors) {
  namespace api = admin::v1;
  WARREN_ASSIGN_OR_RETURN(const std::vector<api::Queue> queues, migration.ReadQueues());
  std::set<std::string> auto_delete;
  for (const api::Queue& queue : queues) {
    if (queue.auto_delete()) auto_delete.insert(Describe("queue", queue.vhost(), queue.name()));
  }
  errors->clear();
  std::string starting;
  const auto look = [&](const api::FederationLink& link) {
    const std::string queue = Describe("queue", link.vhost(), link.queue());
    if (link.upstream() != kMigrationName || !auto_delete.contains(queue)) return;
    if (!link.error().empty() && link.status() != kStopping) {
      errors->emplace(queue, link.error());
    } else if (link.status() != "running") {
      starting = absl::StrCat("the link of ", queue);
    }
  };
  WARREN_RETURN_IF_ERROR(migration.call().node().Read(
      &api::FederationAdmin::Stub::ListFederationLinks, api::ListFederationLinksRequest(), look));
  return starting;
}

absl::Status RequireNoBacklog(const OldCluster& old,
                              const std::map<std::string, std::string>& errors) {
  WARREN_ASSIGN_OR_RETURN(const std::vector<OldQueue> queues,
                          old.ReadQueues(OldCluster::Zeros::kConfirmed));
  for (const OldQueue& queue : queues) {
    const auto error = errors.find(Describe("queue", queue.vhost, queue.name));
    if (error == errors.end() || queue.ready == 0) continue;
    return absl::FailedPreconditionError(absl::StrCat(
        "do not move the consumers yet: ", error->first, " would lose its messages (",
        error->second, "). Repeat migrate start when its link runs, or when it is empty"));
  }
  return absl::OkStatus();
}

constexpr uint64_t kConsumersOfALinkMax = 2;  // Its hold, and the one that takes the messages.

// Returns the queues that had other consumers than links some seconds ago. RabbitMQ does not list
// consumers if its statistics are disabled.
std::set<std::string> ReadQueuesOfApplications(const OldCluster& old) {
  std::set<std::string> queues;
  const boost::json::array consumers = old.List("/api/consumers").value_or(boost::json::array());
  for (const boost::json::value& each : consumers) {
    if (!absl::StrContains(TextOf(each, "consumer_tag"), kMigrationName))
      queues.insert(DescribeObject("queue", FieldOf(each, "queue")));
  }
  return queues;
}

absl::StatusOr<std::set<std::string>> ReadQueuesAtRisk(const OldCluster& old) {
  WARREN_ASSIGN_OR_RETURN(const std::vector<OldQueue> queues,
                          old.ReadQueues(OldCluster::Zeros::kTrusted));
  std::set<std::string> names;
  for (const OldQueue& queue : queues) {
    if (IsBacklogAtRisk(old, queue)) names.insert(Describe("queue", queue.vhost, queue.name));
  }
  return names;
}

// Returns the queues with messages that only their links keep.
absl::StatusOr<std::set<std::string>> ReadHeldBacklogs(const OldCluster& old) {
  WARREN_ASSIGN_OR_RETURN(const auto queues, old.ReadQueues(OldCluster::Zeros::kTrusted));
  const std::set<std::string> of_applications = ReadQueuesOfApplications(old);
  std::set<std::string> backlogs;
  for (const OldQueue& queue : queues) {
    const std::string name = Describe("queue", queue.vhost, queue.name);
    if (queue.consumers <= kConsumersOfALinkMax && IsBacklogAtRisk(old, queue) &&
        !of_applications.contains(name))
      backlogs.insert(name);
  }
  return backlogs;
}

// Between the end of a link and the start of the reversed one, RabbitMQ has no such queue.
absl::Status RequireNoMovedConsumers(const Migration& migration) {
  WARREN_ASSIGN_OR_RETURN(const auto here, migration.ReadQueues());
  std::set<std::string> consumed;
  for (const admin::v1::Queue& queue : here) {
    if (queue.auto_delete() && queue.consumers() > 0)
      consumed.insert(Describe("queue", queue.vhost(), queue.name()));
  }
  if (consumed.empty()) return absl::OkStatus();
  std::this_thread::sleep_for(kStatisticsAgeMax);  // For new connections and consumers.
  WARREN_ASSIGN_OR_RETURN(const auto clients, migration.old().ReadObstacles());
  if (clients.empty()) return absl::OkStatus();
  const std::set<std::string> of_applications = ReadQueuesOfApplications(migration.old());
  WARREN_ASSIGN_OR_RETURN(const auto there,
                          migration.old().ReadQueues(OldCluster::Zeros::kTrusted));
  for (const OldQueue& queue : there) {
    const std::string name = Describe("queue", queue.vhost, queue.name);
    const bool is_only_linked = queue.consumers == 1 || (queue.consumers == kConsumersOfALinkMax &&
                                                         !of_applications.contains(name));
    if (!queue.is_auto_delete || !is_only_linked || !consumed.contains(name) ||
        queue.name.starts_with("amq."))
      continue;
    return absl::FailedPreconditionError(
        absl::StrCat("nothing was changed: RabbitMQ would delete the auto-delete ", name,
                     " while its link is reversed, and drop new messages. First start a consumer "
                     "of it there, or disconnect all clients there"));
  }
  return absl::OkStatus();
}

}  // namespace

// Only a consumer keeps RabbitMQ from deleting the queue, and each consumer ends with its
// connection. A queue that has had none stays: its link only uses basic.get. Warren never deletes a
// queue because a link has ended. Queues with generated names have no links.
bool IsBacklogAtRisk(const OldCluster& old, const OldQueue& queue) {
  if (old.is_warren() || !queue.is_auto_delete || queue.name.starts_with("amq.")) return false;
  return queue.consumers > 0 && (queue.ready > 0 || queue.unacked > 0);
}

absl::Status CheckAutoDeleteQueues(const Migration& migration, Findings* findings) {
  WARREN_ASSIGN_OR_RETURN(const std::set<std::string> first, ReadQueuesAtRisk(migration.old()));
  if (first.empty()) return absl::OkStatus();
  // Messages that only pass through a queue of replies or events are no backlog.
  if (!migration.call().Has("accept-auto-delete")) std::this_thread::sleep_for(kStatisticsAgeMax);
  WARREN_ASSIGN_OR_RETURN(const std::set<std::string> second, ReadQueuesAtRisk(migration.old()));
  for (const std::string& queue : second) {
    if (!first.contains(queue)) continue;
    findings->Add(
        migration.call().Has("accept-auto-delete") ? kDiffers : kFails, queue,
        "is an auto-delete queue with a backlog, which RabbitMQ deletes if the link fails "
        "just after the last consumer has left. Let the consumers empty it, or use "
        "--accept-auto-delete");
  }
  return absl::OkStatus();
}

// Such a link would not stop, and so could not be reversed.
absl::Status RequireReversibleLinks(const Migration& migration) {
  if (migration.is_started() && migration.direction() == Migration::Direction::kIn)
    WARREN_RETURN_IF_ERROR(RequireNoLastCopies(migration));
  const OldCluster& old = migration.old();
  if (!migration.is_started() || migration.direction() != Migration::Direction::kIn ||
      old.is_warren())
    return absl::OkStatus();
  WARREN_RETURN_IF_ERROR(RequireNoMovedConsumers(migration));
  std::map<std::string, std::string> errors;
  WARREN_RETURN_IF_ERROR(DescribeUnheldQueue(migration, &errors).status());
  if (errors.empty()) return absl::OkStatus();
  std::this_thread::sleep_for(kStatisticsAgeMax);  // The backlog may all be unacknowledged.
  WARREN_ASSIGN_OR_RETURN(const std::set<std::string> backlogs, ReadHeldBacklogs(old));
  WARREN_RETURN_IF_ERROR(DescribeUnheldQueue(migration, &errors).status());
  for (const auto& [queue, error] : errors) {
    if (!backlogs.contains(queue)) continue;
    return absl::FailedPreconditionError(
        absl::StrCat("nothing was changed: RabbitMQ would delete the auto-delete ", queue,
                     " with its messages, because its link cannot move them here (", error,
                     "). Make room here, or start a consumer of it there"));
  }
  return absl::OkStatus();
}

absl::Status AwaitStoppingLinks(const Migration& migration) {
  namespace api = admin::v1;
  return migration.Await([&]() -> absl::StatusOr<std::string> {
    std::string pending;
    const auto look = [&](const api::FederationLink& link) {
      if (link.status() != kStopping || !migration.scope().vhosts.contains(link.vhost())) return;
      pending = absl::StrCat("a link in vhost '", link.vhost(), "', which ", link.error());
    };
    WARREN_RETURN_IF_ERROR(migration.call().node().Read(
        &api::FederationAdmin::Stub::ListFederationLinks, api::ListFederationLinksRequest(), look));
    return pending;
  });
}

absl::Status RequireNoLastCopies(const Migration& migration) {
  namespace api = admin::v1;
  absl::Status result;
  const auto look = [&](const api::FederationLink& link) {
    if (link.last_copies() == 0 || link.upstream() != kMigrationName ||
        !migration.scope().vhosts.contains(link.vhost()))
      return;
    result = absl::FailedPreconditionError(absl::StrCat(
        "the link of ", Describe("queue", link.vhost(), link.queue()), " on ", link.node(), " has ",
        link.last_copies(),
        " messages that have reached their delivery limit in RabbitMQ. "
        "Repeat this step when they have moved; federation_status shows what the link waits for"));
  };
  WARREN_RETURN_IF_ERROR(migration.call().node().Read(
      &api::FederationAdmin::Stub::ListFederationLinks, api::ListFederationLinksRequest(), look));
  WARREN_RETURN_IF_ERROR(result);
  return migration.call().node().CheckLastReply(Node::Missing::kSilent, "links may have messages");
}

absl::Status AwaitAutoDeleteQueues(const Migration& migration) {
  WARREN_RETURN_IF_ERROR(AwaitStoppingLinks(migration));
  std::map<std::string, std::string> errors;
  WARREN_RETURN_IF_ERROR(migration.Await([&] { return DescribeUnheldQueue(migration, &errors); }));
  if (errors.empty()) return absl::OkStatus();
  if (migration.direction() == Migration::Direction::kIn) {
    WARREN_RETURN_IF_ERROR(RequireNoBacklog(migration.old(), errors));
  }
  for (const auto& [queue, error] : errors) {
    migration.call().output().Warn(absl::StrCat(
        queue, " loses its messages if its last consumer leaves before its link runs: ", error));
  }
  return absl::OkStatus();
}

}  // namespace warren::cli
