// migrate finish: moves the remaining messages, and verifies that the old cluster is empty.
#include <algorithm>
#include <chrono>
#include <thread>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

#include "base/status_macros.h"
#include "cli/migration/json_fields.h"
#include "cli/migration/migration.h"
#include "cli/migration/steps/backlog.h"
#include "cli/migration/steps/proof.h"
#include "cli/migration/streams.h"

namespace warren::cli {
namespace {

using Zeros = OldCluster::Zeros;

absl::Status RequireUnused(const OldCluster& old) {
  WARREN_ASSIGN_OR_RETURN(const std::vector<std::string> obstacles, old.ReadObstacles());
  if (obstacles.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("the old cluster is not ready:\n  ", absl::StrJoin(obstacles, "\n  ")));
}

// Describes the messages in the old cluster; empty if all counts are known and 0. Returns an error
// if no link can move them.
absl::StatusOr<std::string> DescribeRemaining(const Migration& migration, Zeros zeros) {
  WARREN_ASSIGN_OR_RETURN(const std::vector<OldQueue> queues, migration.old().ReadQueues(zeros));
  WARREN_ASSIGN_OR_RETURN(const auto queues_here, migration.ReadQueues());
  std::set<std::tuple<std::string, std::string, bool>> here;
  for (const auto& queue : queues_here)
    here.emplace(queue.vhost(), queue.name(), queue.type() == "stream");
  Backlog backlog;
  for (const OldQueue& queue : queues) {
    const std::string name = Describe("queue", queue.vhost, queue.name);
    const bool copies_streams = !migration.old().stream_uris().empty();
    const bool is_linked = here.contains({queue.vhost, queue.name, queue.keeps_delivered});
    if (queue.keeps_delivered && copies_streams && is_linked) continue;
    if (queue.keeps_delivered && !copies_streams && (queue.ready > 0 || queue.total > 0)) {
      return absl::FailedPreconditionError(
          absl::StrCat(name, " is a stream, whose messages are not copied. Enable the plugin ",
                       "rabbitmq_stream in the old cluster, or delete the stream there"));
    }
    if (queue.ready > 0 && queue.is_internal && queue.name.starts_with("federation: ")) {
      return absl::FailedPreconditionError(
          absl::StrCat(name, " has ", *queue.ready, " messages in the old cluster, but no link. ",
                       "Point the upstream of the other site to the old cluster until it has them, "
                       "or delete the queue there"));
    }
    if (queue.ready > 0 && (queue.is_internal || !is_linked)) {
      return absl::FailedPreconditionError(absl::StrCat(
          name, " has ", *queue.ready, " messages in the old cluster, but no link. If it is new, ",
          "repeat migrate start. Otherwise consume its messages, or delete it there"));
    }
    backlog.Add(name,
                queue.ready && queue.total ? std::max(queue.ready, queue.total) : std::nullopt);
  }
  return backlog.ToText();
}

absl::StatusOr<std::string> DescribeConnections(const OldCluster& old) {
  WARREN_RETURN_IF_ERROR(RequireUnused(old));
  WARREN_ASSIGN_OR_RETURN(const auto connections, old.ReadConnections());
  if (connections.empty()) return "";
  return absl::StrCat(connections.size(), " connections to the old cluster to close");
}

// No count of unacknowledged messages is current. But without connections there are none, and no
// messages arrive. The second look finds messages that were between two queues at the first one.
// Requires: the links are paused.
absl::StatusOr<bool> IsEmpty(const Migration& migration) {
  const auto connections = [&] { return DescribeConnections(migration.old()); };
  WARREN_RETURN_IF_ERROR(migration.Await(connections));
  WARREN_RETURN_IF_ERROR(RequireNoLastCopies(migration));
  WARREN_ASSIGN_OR_RETURN(std::string left, DescribeRemaining(migration, Zeros::kTrusted));
  if (!left.empty()) return false;
  std::this_thread::sleep_for(kStatisticsAgeMax);
  WARREN_ASSIGN_OR_RETURN(left, connections());
  if (!left.empty()) return false;
  WARREN_ASSIGN_OR_RETURN(left, DescribeRemaining(migration, Zeros::kConfirmed));
  if (!left.empty()) migration.call().output().Remark(absl::StrCat("waiting for ", left));
  return left.empty();
}

// Pausing a link returns the messages that it holds, which counts against their delivery limit. Old
// statistics may not show these messages yet.
absl::StatusOr<std::string> DescribeDrain(const Migration& migration) {
  WARREN_ASSIGN_OR_RETURN(std::string left, DescribeRemaining(migration, Zeros::kTrusted));
  if (!left.empty()) return left;
  std::this_thread::sleep_for(kStatisticsAgeMax);
  return DescribeRemaining(migration, Zeros::kTrusted);
}

absl::StatusOr<bool> DrainAndVerify(const Migration& migration, Proof* proof) {
  WARREN_RETURN_IF_ERROR(CheckFinish(migration));
  WARREN_RETURN_IF_ERROR(RequireNoLowerLimits(migration, Migration::Direction::kIn));
  WARREN_RETURN_IF_ERROR(migration.RemoveShovels());
  WARREN_RETURN_IF_ERROR(migration.SetFlow(Migration::Flow::kDrain));
  WARREN_RETURN_IF_ERROR(migration.Await([&] { return DescribeDrain(migration); }));
  // Now, because the empty auto-delete queues end with their links.
  WARREN_RETURN_IF_ERROR(proof->ReadContinuity());
  absl::Status paused = RequireUnused(migration.old());  // A new publisher would need them.
  if (paused.ok()) paused = migration.SetFlow(Migration::Flow::kPaused);
  absl::StatusOr<bool> is_empty = paused.ok() ? IsEmpty(migration) : paused;
  // A client may have returned to the old cluster, and consumers here need its messages.
  if (!is_empty.ok()) migration.SetFlow(Migration::Flow::kOnDemand).IgnoreError();
  return is_empty;
}

absl::StatusOr<std::string> DescribeEnd(const Migration& migration) {
  WARREN_ASSIGN_OR_RETURN(const boost::json::array vhosts, migration.old().List("/api/vhosts"));
  const std::set<std::string>& finished = migration.scope().vhosts;
  const bool is_all = std::all_of(
      vhosts.begin(), vhosts.end(),
      [&](const boost::json::value& each) { return finished.contains(TextOf(each, "name")); });
  if (is_all) {
    return absl::StrCat("the migration is finished: '", migration.old().name(),
                        "' has no connections and no messages, and can be stopped");
  }
  return absl::StrCat("the migration is finished for '", absl::StrJoin(finished, "', '"),
                      "'. Stop '", migration.old().name(),
                      "' only when its other vhosts are finished, too");
}

}  // namespace

absl::Status CheckFinish(const Migration& migration) {
  WARREN_RETURN_IF_ERROR(RequireUnused(migration.old()));
  return DescribeRemaining(migration, Zeros::kTrusted).status();
}

absl::Status FinishMigration(Migration& migration) {
  WARREN_ASSIGN_OR_RETURN(Proof proof, Proof::Begin(&migration, Proof::Way::kIn));
  for (bool is_empty = false; !is_empty;) {
    WARREN_ASSIGN_OR_RETURN(is_empty, DrainAndVerify(migration, &proof));
  }
  absl::Status copied = CopyStreams(migration, StreamWay::kIn, StreamExtent::kToEnd);
  if (copied.ok()) copied = RequireUnused(migration.old());  // The copy may have taken long.
  if (!copied.ok()) {
    migration.SetFlow(Migration::Flow::kOnDemand).IgnoreError();
    return copied;
  }
  WARREN_RETURN_IF_ERROR(ShowStreamOffsets(migration, StreamWay::kIn));
  WARREN_RETURN_IF_ERROR(migration.SetImportedLinks(Migration::Links::kResumed));
  WARREN_ASSIGN_OR_RETURN(const std::string end, DescribeEnd(migration));
  WARREN_RETURN_IF_ERROR(proof.Conclude());
  migration.call().output().Remark(end);
  return absl::OkStatus();
}

}  // namespace warren::cli
