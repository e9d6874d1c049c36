#include "operations/backup/backup_status.h"

#include <algorithm>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"

#include "broker/events/audit.h"
#include "broker/standby/host/site_host.h"
#include "cluster/catalog/records/site.h"

namespace warren::operations {
namespace {

constexpr absl::Duration kSingleBackupAgeMax = absl::Hours(26);  // Each night, and its duration.
constexpr absl::Duration kFollowingBackupAgeMax = absl::Minutes(10);

struct LastBackup {
  raft::LogTime cut{};
  bool follows = false;
  bool is_of_standby = false;
};

// An administrator can set the parameter to any value.
std::optional<LastBackup> FindLastBackup(const broker::Topology& topology) {
  const auto* const parameter = topology.FindGlobalParameter(cluster::kLastBackupParameter);
  if (parameter == nullptr) return std::nullopt;
  boost::json::error_code error;
  boost::json::value value = boost::json::parse(parameter->value_json, error);
  boost::json::object* const fields = value.if_object();
  const int64_t cut =
      fields != nullptr && (*fields)["cut"].is_int64() ? (*fields)["cut"].get_int64() : 0;
  if (cut <= 0) return std::nullopt;
  const auto is_set = [fields](const char* name) {
    return (*fields)[name] == boost::json::value(true);
  };
  return LastBackup{.cut = raft::LogTime(static_cast<uint64_t>(cut)),
                    .follows = is_set("follows"),
                    .is_of_standby = is_set("standby")};
}

// A standby is not expected to continue the backups that it had as the active site.
std::optional<absl::Duration> BackupAgeMax(const Context& context, const cluster::Site& site,
                                           const std::optional<LastBackup>& last) {
  if (!site.ServesClients() && !(last && last->is_of_standby)) return std::nullopt;
  const std::optional<absl::Duration> configured = context.host.facts().backup_age_max;
  if (configured != absl::ZeroDuration()) return configured;
  if (!last) return std::nullopt;
  return last->follows ? kFollowingBackupAgeMax : kSingleBackupAgeMax;
}

}  // namespace

// The audit log has the start of each backup, and needs no line for each minute.
absl::Status NoteBackup(const Context& context, const api::StoredCut& cut) {
  const boost::json::object value{
      {"cut", cut.log_time_us()},
      {"follows", cut.follows()},
      {"standby", context.broker.topology()->site().role == cluster::SiteRole::kStandby}};
  broker::Auditor silent(nullptr, {});
  return context.broker.Submit(
      cluster::PutGlobalParameter{
          {.name = cluster::kLastBackupParameter, .value_json = boost::json::serialize(value)}},
      &silent);
}

api::BackupStatus GetBackupStatus(const Context& context) {
  api::BackupStatus status;
  status.set_summary("The node is starting, and does not know of backups yet.");
  if (!context.host.HasStarted()) return status;
  const std::shared_ptr<const broker::Topology> topology = context.broker.topology();
  const std::optional<LastBackup> last = FindLastBackup(*topology);
  absl::Duration age = context.host.uptime();
  status.set_summary("No complete backup was taken from this cluster.");
  if (last) {
    absl::Time time;
    context.broker.WithSites([&](const broker::SiteHost& sites) {
      const raft::LogTime now = sites.context().Now();
      age = absl::Microseconds(now - std::min(now, last->cut));
      time = sites.context().shard->WallTimeOf(last->cut);
    });
    status.set_last_backup(absl::FormatTime("%Y-%m-%dT%H:%M:%E6SZ", time, absl::UTCTimeZone()));
    status.set_last_backup_us(absl::ToUnixMicros(time));
    status.set_age_seconds(absl::ToDoubleSeconds(age));
    status.set_follows(last->follows);
    status.set_summary(absl::StrCat("The last complete backup is ",
                                    absl::FormatDuration(absl::Trunc(age, absl::Seconds(1))),
                                    " old."));
  }
  if (const std::optional<absl::Duration> limit = BackupAgeMax(context, topology->site(), last)) {
    status.set_max_age_seconds(absl::ToDoubleSeconds(*limit));
    status.set_is_overdue(age > *limit);
  }
  return status;
}

boost::json::object ToJson(const api::BackupStatus& status) {
  boost::json::object json{{"summary", status.summary()}, {"is_overdue", status.is_overdue()}};
  if (status.has_last_backup()) {
    json["last_backup"] = status.last_backup();
    json["last_backup_us"] = status.last_backup_us();
    json["age_seconds"] = status.age_seconds();
    json["follows"] = status.follows();
  }
  if (status.has_max_age_seconds()) json["max_age_seconds"] = status.max_age_seconds();
  return json;
}

}  // namespace warren::operations
