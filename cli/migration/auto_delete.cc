// Decides whether the consumers of auto-delete queues may move, and waits until they may.
#include <algorithm>
#include <cstdint>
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
    if (!link.error().empty()) {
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

absl::StatusOr<std::set<std::string>> ReadQueuesAtRisk(const OldCluster& old) {
  WARREN_ASSIGN_OR_RETURN(const std::vector<OldQueue> queues,
                          old.ReadQueues(OldCluster::Zeros::kTrusted));
  std::set<std::string> names;
  for (const OldQueue& queue : queues) {
    if (IsBacklogAtRisk(old, queue)) names.insert(Describe("queue", queue.vhost, queue.name));
  }
  return names;
}

bool HasLastConsumer(const OldQueue& queue) { return queue.is_auto_delete && queue.consumers == 1; }

// Returns the lengths of the queues with messages that only their links keep.
absl::StatusOr<std::map<std::string, uint64_t>> ReadHeldBacklogs(const OldCluster& old) {
  WARREN_ASSIGN_OR_RETURN(const auto queues, old.ReadQueues(OldCluster::Zeros::kTrusted));
  std::map<std::string, uint64_t> backlogs;
  for (const OldQueue& queue : queues) {
    if (!HasLastConsumer(queue) || !IsBacklogAtRisk(old, queue)) continue;
    backlogs[Describe("queue", queue.vhost, queue.name)] =
        queue.ready.value_or(0) + queue.unacked.value_or(0);
  }
  // RabbitMQ does not list consumers if its statistics are disabled.
  const boost::json::array consumers = old.List("/api/consumers").value_or(boost::json::array());
  for (const boost::json::value& each : consumers) {
    if (!absl::StrContains(TextOf(each, "consumer_tag"), kMigrationName))
      backlogs.erase(DescribeObject("queue", FieldOf(each, "queue")));
  }
  return backlogs;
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

// A link that stops first empties the queue that only it keeps, but gives up if it makes no
// progress. So this waits while such a backlog shrinks: the room here may not suffice for all of
// it.
absl::Status RequireReversibleLinks(const Migration& migration) {
  const OldCluster& old = migration.old();
  if (!migration.is_started() || migration.direction() != Migration::Direction::kIn ||
      old.is_warren())
    return absl::OkStatus();
  WARREN_ASSIGN_OR_RETURN(const auto queues, old.ReadQueues(OldCluster::Zeros::kTrusted));
  if (std::ranges::none_of(queues, HasLastConsumer)) return absl::OkStatus();
  std::map<std::string, uint64_t> before;  // 0 once a backlog has not shrunk.
  return migration.Await([&]() -> absl::StatusOr<std::string> {
    std::this_thread::sleep_for(kStatisticsAgeMax);  // The backlog may all be unacknowledged.
    WARREN_ASSIGN_OR_RETURN(const auto backlogs, ReadHeldBacklogs(old));
    std::map<std::string, std::string> errors;
    WARREN_RETURN_IF_ERROR(DescribeUnheldQueue(migration, &errors).status());
    std::string pending;
    for (const auto& [queue, count] : backlogs) {
      if (errors.contains(queue)) {
        return absl::FailedPreconditionError(
            absl::StrCat("nothing was changed: RabbitMQ would delete the auto-delete ", queue,
                         " with its messages, because its link cannot move them here (",
                         errors[queue], "). Make room here, or start a consumer of it there"));
      }
      const bool shrinks = !before.contains(queue) || count < before[queue];
      before[queue] = shrinks ? count : 0;
      if (shrinks) pending = absl::StrCat("the link to empty the auto-delete ", queue);
    }
    return migration.call().Has("check") ? "" : pending;
  });
}

absl::Status AwaitAutoDeleteQueues(const Migration& migration) {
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
