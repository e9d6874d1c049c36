#include "server/monitoring/standby_metrics.h"

#include <cstdint>
#include <optional>
#include <string_view>

namespace warren::server {

void AddStandbyMetrics(const broker::SiteStatus& status, MetricsText* page) {
  using cluster::SiteRole;
  using enum MetricsText::Type;
  const cluster::Site& site = status.site;
  const bool is_paired = site.role != SiteRole::kAlone;
  const auto add = [&](std::string_view name, MetricsText::Type type, std::string_view help,
                       auto value) {
    page->Family(name, type, help);
    if (is_paired && value) page->Value(*value);
  };
  using Number = std::optional<uint64_t>;
  using Seconds = std::optional<double>;
  page->Family("warren_standby_role", kGauge, "1, with the role of this site as a label.");
  if (is_paired) page->Value(uint64_t{1}, {{"role", cluster::SiteRoleName(site.role)}});
  add("warren_standby_epoch", kGauge, "Increases with each promotion.", Number(site.epoch));
  const bool is_following = status.IsFollowing() && site.role != SiteRole::kReplaced &&
                            site.role != SiteRole::kTakingOver;
  add("warren_standby_following", kGauge,
      "1 if the last cut is at most 5 s old, and includes all queues.", Number(is_following));
  add("warren_standby_lag_seconds", kGauge,
      "Age of the standby's last safe cut, or the larger lag of an incomplete queue.",
      status.largest_lag ? absl::ToDoubleSeconds(*status.largest_lag) : Seconds());
  add("warren_standby_lag_bytes", kGauge, "Estimate of the data that the standby has not received.",
      status.lag_bytes);
  add("warren_standby_last_cut_timestamp_seconds", kGauge,
      "The standby has the messages that were confirmed before this time.",
      status.cut ? absl::ToDoubleSeconds(*status.cut - absl::UnixEpoch()) : Seconds());
  add("warren_standby_incomplete_queues", kGauge, "Queues that the last cut does not include.",
      status.cut ? status.incomplete.size() : Number());
  page->Family("warren_standby_set_aside_copies", kGauge,
               "Copies at this site that may have messages which the active site has lost.");
  if (is_paired || !status.set_aside.empty()) page->Value(uint64_t{status.set_aside.size()});
  add("warren_standby_blocks_publishers", kGauge,
      "1 if the publishers of a queue are blocked because of its standby-max-lag.",
      Number(status.blocks_publishers));
  add("warren_standby_sent_bytes_total", kCounter,
      "Bytes that this node has sent to the other site, before compression.",
      Number(status.bytes_sent));
}

void AddBackupMetrics(const admin::v1::BackupStatus& status, MetricsText* page) {
  using enum MetricsText::Type;
  page->Family("warren_backup_age_seconds", kGauge,
               "Age of the last complete backup that was taken from this cluster.");
  if (status.has_age_seconds()) page->Value(status.age_seconds());
  page->Family("warren_backup_last_cut_timestamp_seconds", kGauge,
               "That backup has the messages that were confirmed before this time.");
  if (status.has_last_backup_us()) page->Value(static_cast<double>(status.last_backup_us()) / 1e6);
  page->Family("warren_backup_overdue", kGauge,
               "1 if the last backup is older than warren.backup.max_age allows.");
  if (status.has_max_age_seconds()) page->Value(uint64_t{status.is_overdue()});
}

}  // namespace warren::server
