// Connects a backup::Recorder to a node.
#pragma once

#include "absl/status/status.h"

#include "cli/backup/flow_reader.h"
#include "cli/backup/recorder.h"
#include "cli/connection/node.h"
#include "proto/backup_admin.pb.h"

namespace warren::cli {

// Returns when the recorder is done, or after SIGINT or SIGTERM, with all frames flushed. Once the
// flow has begun, it connects again after a failure, and gives up after `silence_max` without a
// frame, or at once if waiting does not help. A signal while it is not connected is an error.
absl::Status RecordFlow(Node* node, backup::Recorder* recorder, absl::Duration silence_max,
                        const backup::ProgressFn& progress);

// Tells the cluster the age of its last backup. A node of an earlier version ignores that.
absl::Status ReportStoredCut(Node* node, const admin::v1::StoredCut& cut);

}  // namespace warren::cli
