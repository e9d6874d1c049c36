#include "cli/migration/moved_counts.h"

#include <algorithm>
#include <boost/json/parse.hpp>
#include <chrono>
#include <set>
#include <thread>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"

#include "base/clock.h"
#include "base/crc32c.h"
#include "base/status_macros.h"
#include "base/text/percent_encoding.h"
#include "cli/migration/json_fields.h"
#include "cli/migration/stored_state.h"
#include "cli/migration/streams.h"
#include "proto/admin.grpc.pb.h"

namespace warren::cli {
namespace {

namespace api = admin::v1;
namespace json = boost::json;
using MoveRecords = std::map<std::string, json::value>;  // By the name of the global parameter.

// The record of a node that has failed stays open.
constexpr std::chrono::seconds kClosingTimeMax(15);
constexpr std::chrono::milliseconds kClosingLookInterval(200);
constexpr size_t kInitialCountsBytesMax = 512 << 10;
constexpr size_t kBytesPerCount = 24;

std::string VhostOfRecord(const json::value& record) {
  return base::DecodePercent(TextOf(record, "vhost")).value_or("");
}

absl::StatusOr<MoveRecords> ReadMoveRecords(const Migration& migration) {
  MoveRecords records;
  const auto add = [&](const api::GlobalParameter& row) {
    if (!row.name().starts_with(absl::StrCat(kMigrationName, "-moved-"))) return;
    boost::system::error_code ignored;
    json::value record = json::parse(row.value().text(), ignored);
    if (migration.scope().vhosts.contains(VhostOfRecord(record)))
      records.emplace(row.name(), std::move(record));
  };
  WARREN_RETURN_IF_ERROR(migration.call().node().Read(
      &api::ParameterAdmin::Stub::ListGlobalParameters, api::ListGlobalParametersRequest(), add));
  return records;
}

MovedCounts SumOf(const MoveRecords& records) {
  MovedCounts sum;
  const auto add = [&sum](const json::value& record, const char* direction,
                          uint64_t MovedCounts::Queue::*count) {
    const json::value& counts = FieldOf(record, direction);
    if (!counts.is_object()) return;
    for (const auto& each : counts.get_object()) {
      const std::string queue = base::DecodePercent(each.key_c_str()).value_or("");
      sum.queues[{VhostOfRecord(record), queue}].*count +=
          CountOf(counts, each.key_c_str()).value_or(0);
    }
  };
  for (const auto& [name, record] : records) {
    if (TextOf(record, "state") != "closed") sum.is_exact = false;
    add(record, "in", &MovedCounts::Queue::in);
    add(record, "out", &MovedCounts::Queue::out);
    add(record, "had", &MovedCounts::Queue::had);
    add(record, "found", &MovedCounts::Queue::found);
    add(record, "marked", &MovedCounts::Queue::marked);
    add(record, "declared", &MovedCounts::Queue::declared);
  }
  return sum;
}

// Returns the counts of one vhost that are not 0. Clears `is_whole` if it leaves some out.
json::object SelectCounts(const MovedCounts& counts, const std::string& vhost,
                          uint64_t MovedCounts::Queue::*count, bool* is_whole) {
  json::object selected;
  size_t bytes = 0;
  for (auto each = counts.queues.lower_bound({vhost, ""});
       each != counts.queues.end() && each->first.first == vhost; ++each) {
    if (each->second.*count == 0) continue;
    if (bytes > kInitialCountsBytesMax) {
      *is_whole = false;
      break;
    }
    const std::string name = base::EncodePercent(each->first.second);
    selected[name] = each->second.*count;
    bytes += name.size() + kBytesPerCount;
  }
  return selected;
}

absl::Status StoreStepRecord(const Migration& migration, const char* kind, const std::string& vhost,
                             json::object fields) {
  fields["vhost"] = base::EncodePercent(vhost);
  fields["in"] = json::object();
  fields["out"] = json::object();
  const std::string name =
      absl::StrCat(kMigrationName, "-moved-", kind, "-", absl::Hex(base::Crc32c(vhost)));
  return StoreGlobal(migration.call(), json::object{{"name", name}, {"value", std::move(fields)}});
}

uint64_t MillisecondsSince1970() {
  return static_cast<uint64_t>(absl::ToUnixMillis(base::SystemClock().WallNow()));
}

// The proof compares this history with the one that `start` or `back` has stored. A difference
// means that this cluster may have lost nodes, with their queues and counts.
struct NodeHistory {
  std::string last_loss;  // Changes when a node is removed or replaced, and with each promotion.
  std::vector<std::string> members;

  bool HasChangedSince(const json::value& record) const {
    return TextOf(record, "last_loss") != last_loss ||
           std::ranges::count(members, TextOf(record, "member")) == 0;
  }
};

absl::StatusOr<NodeHistory> ReadNodeHistory(Node& node) {
  api::ClusterStatus status;
  WARREN_RETURN_IF_ERROR(
      node.Ask(&api::NodeAdmin::Stub::GetClusterStatus, api::GetClusterStatusRequest(), &status));
  NodeHistory history;
  history.last_loss = absl::StrCat(status.last_removed(), "/");
  const auto add = [&history](const api::GlobalParameter& row) {
    if (row.name() == "queue_history") history.last_loss += row.value().text();
  };
  WARREN_RETURN_IF_ERROR(node.Read(&api::ParameterAdmin::Stub::ListGlobalParameters,
                                   api::ListGlobalParametersRequest(), add));
  for (const auto& member : status.members()) history.members.push_back(member.id());
  if (history.members.empty()) return absl::UnavailableError("the node has not joined a cluster");
  return history;
}

// Nothing in a data directory tells that it is an older copy. But all nodes stop for its restore.
absl::StatusOr<MovedCounts> FinalSumOf(const Migration& migration, const MoveRecords& records) {
  const uint64_t now = MillisecondsSince1970();
  api::NodeStatus node;
  WARREN_RETURN_IF_ERROR(migration.call().node().Ask(&api::NodeAdmin::Stub::GetStatus,
                                                     api::GetStatusRequest(), &node));
  const uint64_t node_since = now - (node.runtime().uptime_seconds() + 1) * 1000;  // Or later.
  MovedCounts sum = SumOf(records);
  WARREN_ASSIGN_OR_RETURN(const NodeHistory nodes, ReadNodeHistory(migration.call().node()));
  sum.has_lost_node = std::ranges::any_of(records, [&](const auto& each) {
    return CountOf(each.second, "since") && nodes.HasChangedSince(each.second);
  });
  if (sum.has_lost_node) {
    sum.is_exact = false;
    migration.call().output().Warn(
        "the proof is not exact: a node of this cluster was removed or has lost its disk, or "
        "another site has taken over. Messages and counts that only the former nodes had are "
        "missing");
  }
  const auto is_older = [&](const auto& each) {
    return CountOf(each.second, "since").value_or(node_since) < node_since;
  };
  if (std::ranges::none_of(records, is_older)) return sum;
  sum.is_exact = false;
  migration.call().output().Warn(absl::StrCat(
      "the proof is not exact: ", node.runtime().node(),
      " was started during the migration. If "
      "its data directory was restored, the messages that were moved after the copy are missing"));
  return sum;
}

}  // namespace

absl::StatusOr<MovedCounts> ReadMovedCounts(const Migration& migration) {
  WARREN_ASSIGN_OR_RETURN(const MoveRecords records, ReadMoveRecords(migration));
  return SumOf(records);
}

absl::StatusOr<MovedCounts> AwaitMovedCounts(const Migration& migration) {
  const auto deadline = std::chrono::steady_clock::now() + kClosingTimeMax;
  const auto is_open = [](const auto& each) { return TextOf(each.second, "state") == "open"; };
  while (true) {
    WARREN_ASSIGN_OR_RETURN(const MoveRecords records, ReadMoveRecords(migration));
    if (std::ranges::none_of(records, is_open) || std::chrono::steady_clock::now() > deadline)
      return FinalSumOf(migration, records);
    std::this_thread::sleep_for(kClosingLookInterval);
  }
}

absl::Status StoreInitialCounts(const Migration& migration, const MovedCounts& counts) {
  for (const std::string& vhost : migration.scope().vhosts) {
    bool is_whole = true;  // Otherwise the proof only lacks some notes.
    const json::object had = SelectCounts(counts, vhost, &MovedCounts::Queue::had, &is_whole);
    if (had.empty()) continue;
    WARREN_RETURN_IF_ERROR(
        StoreStepRecord(migration, "start", vhost, {{"state", "closed"}, {"had", had}}));
  }
  return absl::OkStatus();
}

absl::Status StoreFoundQueues(const Migration& migration, const MovedCounts& counts) {
  WARREN_ASSIGN_OR_RETURN(const MoveRecords earlier, ReadMoveRecords(migration));
  WARREN_ASSIGN_OR_RETURN(const NodeHistory nodes, ReadNodeHistory(migration.call().node()));
  std::set<std::string> incomplete;
  MoveRecords first;  // By vhost.
  for (const auto& [name, record] : earlier) {
    if (TextOf(record, "state") == "incomplete") incomplete.insert(VhostOfRecord(record));
    if (CountOf(record, "since")) first[VhostOfRecord(record)] = record;
  }
  const json::value now = json::object{{"since", MillisecondsSince1970()},
                                       {"last_loss", nodes.last_loss},
                                       {"member", nodes.members.front()}};
  for (const std::string& vhost : migration.scope().vhosts) {
    bool is_whole = !incomplete.contains(vhost);
    json::object fields{
        {"found", SelectCounts(counts, vhost, &MovedCounts::Queue::found, &is_whole)},
        {"marked", SelectCounts(counts, vhost, &MovedCounts::Queue::marked, &is_whole)}};
    for (const char* const kept : {"since", "last_loss", "member"})
      fields[kept] = FieldOf(first.contains(vhost) ? first.at(vhost) : now, kept);
    fields["state"] = is_whole ? "closed" : "incomplete";
    WARREN_RETURN_IF_ERROR(StoreStepRecord(migration, "found", vhost, std::move(fields)));
  }
  return absl::OkStatus();
}

absl::Status StoreCopiedLimits(const Migration& migration, const MovedCounts& counts) {
  using Queue = MovedCounts::Queue;
  bool is_whole = true;
  for (const std::string& vhost : migration.scope().vhosts) {
    WARREN_RETURN_IF_ERROR(StoreStepRecord(
        migration, "limits", vhost,
        {{"state", "closed"},
         {"max-length", SelectCounts(counts, vhost, &Queue::max_length, &is_whole)},
         {"max-length-bytes", SelectCounts(counts, vhost, &Queue::max_length_bytes, &is_whole)}}));
  }
  if (!is_whole)
    migration.call().output().Warn(
        "too many queues have length limits to record them all: raise a limit in RabbitMQ first");
  return absl::OkStatus();
}

absl::Status RemoveMovedCounts(const Migration& migration) {
  WARREN_RETURN_IF_ERROR(ResetStreamCounts(migration));
  WARREN_ASSIGN_OR_RETURN(const MoveRecords records, ReadMoveRecords(migration));
  for (const auto& [name, record] : records)
    WARREN_RETURN_IF_ERROR(ClearGlobal(migration.call(), name));
  return absl::OkStatus();
}

}  // namespace warren::cli
