// migrate status: shows the messages and clients that are still in the old cluster.
#include <map>
#include <set>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

#include "base/status_macros.h"
#include "cli/migration/json_fields.h"
#include "cli/migration/migration.h"
#include "cli/migration/streams.h"
#include "cli/migration/subscribers.h"
#include "proto/admin.grpc.pb.h"

namespace warren::cli {
namespace {

namespace api = admin::v1;
namespace json = boost::json;
using QueueRows = std::map<std::pair<std::string, std::string>, api::MigratedQueue>;

absl::Status AddOldQueues(const Migration& migration, QueueRows* rows) {
  const OldCluster& old = migration.old();
  WARREN_ASSIGN_OR_RETURN(const auto queues, old.ReadQueues(OldCluster::Zeros::kTrusted));
  for (const OldQueue& queue : queues) {
    api::MigratedQueue& row = (*rows)[{queue.vhost, queue.name}];
    row.set_vhost(queue.vhost);
    row.set_name(queue.name);
    if (queue.ready) row.set_old_ready(*queue.ready);
    if (queue.unacked) row.set_old_unacked(*queue.unacked);
    row.set_link("none");
    if (migration.direction() == Migration::Direction::kBack || !IsBacklogAtRisk(old, queue))
      continue;
    migration.call().output().Warn(absl::StrCat(Describe("queue", queue.vhost, queue.name),
                                                " is an auto-delete queue with messages: let it "
                                                "become empty before its last consumer moves"));
  }
  return absl::OkStatus();
}

absl::Status AddOldConsumers(const OldCluster& old, QueueRows* rows) {
  WARREN_ASSIGN_OR_RETURN(const json::array consumers, old.List("/api/consumers"));
  for (const json::value& consumer : consumers) {
    const json::value& queue = FieldOf(consumer, "queue");
    const auto row = rows->find({TextOf(queue, "vhost"), TextOf(queue, "name")});
    if (row == rows->end()) continue;
    if (absl::StrContains(TextOf(consumer, "consumer_tag"), kMigrationName)) continue;
    const json::value& channel = FieldOf(consumer, "channel_details");
    row->second.add_old_consumers(
        absl::StrCat(TextOf(channel, "user"), "@", TextOf(channel, "connection_name")));
  }
  return absl::OkStatus();
}

void WarnOfTwoActiveConsumers(const Migration& migration, const api::Queue& queue,
                              const api::MigratedQueue& row) {
  const uint64_t links = migration.direction() == Migration::Direction::kBack ? 1 : 0;
  if (row.consumers() <= links || row.old_consumers().empty()) return;
  boost::system::error_code ignored;
  if (!IsTrue(json::parse(queue.arguments().text(), ignored), "x-single-active-consumer")) return;
  migration.call().output().Warn(
      absl::StrCat(Describe("queue", queue.vhost(), queue.name()),
                   " has consumers in both clusters, and each can have an active one if the link "
                   "reconnects: move the remaining ones"));
}

absl::Status AddNewSide(const Migration& migration, QueueRows* rows) {
  WARREN_ASSIGN_OR_RETURN(const std::vector<api::Queue> queues, migration.ReadQueues());
  for (const api::Queue& queue : queues) {
    const auto row = rows->find({queue.vhost(), queue.name()});
    if (row == rows->end()) continue;
    if (queue.has_messages()) row->second.set_messages(queue.messages());
    if (queue.has_consumers()) row->second.set_consumers(queue.consumers());
    WarnOfTwoActiveConsumers(migration, queue, row->second);
  }
  const auto add_link = [rows](const api::FederationLink& link) {
    const auto row = rows->find({link.vhost(), link.queue()});
    if (row == rows->end() || link.upstream() != kMigrationName) return;
    row->second.set_link(link.error().empty() ? link.status()
                                              : absl::StrCat(link.status(), ": ", link.error()));
  };
  return migration.call().node().Read(&api::FederationAdmin::Stub::ListFederationLinks,
                                      api::ListFederationLinksRequest(), add_link);
}

void WarnOfStrandedMessages(const QueueRows& rows, Output* output) {
  for (const auto& [key, row] : rows) {
    if (row.messages() == 0 || row.consumers() > 0 || row.old_consumers().empty()) continue;
    if (row.link() == "none") continue;  // A stream.
    output->Warn(absl::StrCat(Describe("queue", key.first, key.second),
                              " has messages here, but consumers only in the old cluster, which do "
                              "not get them: move a consumer here, or run migrate back"));
  }
}

void ShowStreamProgress(const StreamProgresses& streams, Output* output) {
  for (const auto& [key, progress] : streams) {
    const std::string name = Describe("stream", key.first, key.second);
    const std::string gaps = progress.DescribeGaps();
    if (!gaps.empty()) output->Warn(absl::StrCat(name, ": ", gaps));
    if (!progress.failure.ok())
      output->Warn(absl::StrCat("uncopied is unknown: ", progress.failure.message()));
    if (!progress.left) continue;
    output->Remark(absl::StrCat(name, ": ", progress.is_exact ? "" : "at least ", progress.moved,
                                " messages were copied, ",
                                progress.has_more_left ? "more than " : "", *progress.left,
                                " are left; new ones are only copied while migrate follow runs"));
  }
}

absl::Status CheckStreamsForFinish(const Call& call, const StreamProgresses& streams) {
  for (const auto& [key, progress] : streams) {
    if (!progress.failure.ok()) return absl::FailedPreconditionError(progress.failure.message());
  }
  return RequireNoGaps(call, streams);
}

// A step that was interrupted leaves the links as they are.
absl::Status ShowFlow(const Migration& migration) {
  WARREN_ASSIGN_OR_RETURN(const std::set<Migration::Flow> flows, migration.ReadFlows());
  Output& output = migration.call().output();
  if (migration.direction() == Migration::Direction::kBack) {
    output.Remark(absl::StrCat(migration.is_aborting() ? "migrate abort has not ended: " : "",
                               "the links lead back to '", migration.old().name(), "'"));
  }
  if (flows.contains(Migration::Flow::kDrain)) {
    output.Remark(
        "the links move all messages, also without consumers: unless a step is running, repeat the "
        "last one");
  }
  if (flows.empty() || flows.contains(Migration::Flow::kPaused)) {
    output.Remark("links are paused or removed: unless a step is running, repeat the last one");
  }
  return absl::OkStatus();
}

absl::Status AdviseOnFinish(const Migration& migration, const StreamProgresses& streams,
                            const absl::Status& limits) {
  WARREN_RETURN_IF_ERROR(ShowFlow(migration));
  const char* const step = migration.is_aborting() ? "abort" : "finish";
  const Call& call = migration.call();
  const bool is_back = migration.direction() == Migration::Direction::kBack;
  absl::Status ready = is_back ? RequireNoClients(migration) : CheckFinish(migration);
  if (is_back) ready.Update(RequireMerged(migration));
  if (ready.ok() && !limits.ok()) ready = RequireNoLowerLimits(migration, migration.direction());
  ready.Update(CheckStreamsForFinish(call, streams));
  if (absl::IsFailedPrecondition(ready)) {
    call.output().Remark(absl::StrCat(step, " would refuse: ", ready.message()));
    return absl::OkStatus();
  }
  WARREN_RETURN_IF_ERROR(ready);
  if (!is_back && !migration.old().List("/api/consumers").ok()) {
    call.output().Remark(
        absl::StrCat("without statistics, clients of user '", migration.old().user(),
                     "' look like links. If the old cluster has none, run migrate finish"));
    return absl::OkStatus();
  }
  call.output().Remark(absl::StrCat(is_back ? "this" : "the old",
                                    " cluster has no clients: run migrate ", step,
                                    call.Has("vhost") ? " --vhost " + call.vhost() : ""));
  return absl::OkStatus();
}

}  // namespace

absl::Status ShowMigration(Migration& migration) {
  Output& output = migration.call().output();
  QueueRows rows;
  WARREN_RETURN_IF_ERROR(AddOldQueues(migration, &rows));
  // RabbitMQ does not list consumers if its statistics are disabled.
  if (const absl::Status listed = AddOldConsumers(migration.old(), &rows); !listed.ok()) {
    output.Warn(absl::StrCat("old_consumers is unknown: ", listed.message()));
  }
  WARREN_RETURN_IF_ERROR(AddNewSide(migration, &rows));
  const bool returns = migration.direction() == Migration::Direction::kBack;
  const StreamWay way = returns ? StreamWay::kBack : StreamWay::kIn;
  WARREN_ASSIGN_OR_RETURN(const StreamProgresses streams, InspectStreams(migration, way));
  for (const auto& [key, progress] : streams) {
    if (rows.contains(key) && progress.left && !progress.has_more_left)
      rows[key].set_uncopied(*progress.left);
  }
  output.BeginRows(
      ColumnsOf({.name = "", .help = "", .row = api::MigratedQueue::descriptor()}, {}));
  for (const auto& [key, row] : rows) output.AddRow(row);
  output.EndRows("the old cluster has no queues");
  if (!returns) WarnOfStrandedMessages(rows, &output);
  WarnOfSubscribers(migration);
  ShowStreamProgress(streams, &output);
  WARREN_RETURN_IF_ERROR(ShowStreamOffsets(migration, way));
  const absl::Status limits = CompareLimits(migration);
  if (!limits.ok()) output.Warn(std::string(limits.message()));
  return output.WritesText() ? AdviseOnFinish(migration, streams, limits) : absl::OkStatus();
}

}  // namespace warren::cli
