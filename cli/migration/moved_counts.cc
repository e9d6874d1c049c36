#include "cli/migration/moved_counts.h"

#include <algorithm>
#include <boost/json/parse.hpp>
#include <chrono>
#include <thread>

#include "absl/strings/str_cat.h"

#include "base/crc32c.h"
#include "base/percent_encoding.h"
#include "base/status_macros.h"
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
    add(record, "held", &MovedCounts::Queue::held);
  }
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
      return SumOf(records);
    std::this_thread::sleep_for(kClosingLookInterval);
  }
}

absl::Status StoreInitialCounts(const Migration& migration, const MovedCounts& counts) {
  for (const std::string& vhost : migration.scope().vhosts) {
    json::object had;
    size_t bytes = 0;
    for (auto each = counts.queues.lower_bound({vhost, ""});
         each != counts.queues.end() && each->first.first == vhost; ++each) {
      if (each->second.had == 0 || bytes > kInitialCountsBytesMax) continue;
      const std::string name = base::EncodePercent(each->first.second);
      had[name] = each->second.had;
      bytes += name.size() + kBytesPerCount;
    }
    if (had.empty()) continue;
    const json::value parameter = json::object{
        {"name", absl::StrCat(kMigrationName, "-moved-start-", absl::Hex(base::Crc32c(vhost)))},
        {"value", json::object{{"vhost", base::EncodePercent(vhost)},
                               {"state", "closed"},
                               {"in", json::object()},
                               {"out", json::object()},
                               {"had", had}}}};
    WARREN_RETURN_IF_ERROR(StoreGlobal(migration.call(), parameter));
  }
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
