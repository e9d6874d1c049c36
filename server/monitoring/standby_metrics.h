// Metrics of the pair of an active cluster and its standby, and of backups.
#pragma once

#include "broker/standby/site_status.h"
#include "proto/backup_admin.pb.h"
#include "server/monitoring/metrics_text.h"

namespace warren::server {

// The families have samples only if the cluster is paired, and the value is known.
void AddStandbyMetrics(const broker::SiteStatus& status, MetricsText* page);
// The families have samples only if there was a backup, or one is expected.
void AddBackupMetrics(const admin::v1::BackupStatus& status, MetricsText* page);

}  // namespace warren::server
