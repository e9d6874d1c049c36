// Connects a backup::Recorder to a node.
#pragma once

#include "absl/status/status.h"

#include "backup/flow_reader.h"
#include "backup/recorder.h"
#include "cli/node.h"

namespace warren::cli {

// Returns when the recorder is done, or after SIGINT or SIGTERM, with all frames flushed. Once the
// flow has begun, it connects again after a failure, and gives up after `patience` without a frame,
// or at once if the cluster has become a standby. A signal while it is not connected is an error.
absl::Status RecordFlow(Node* node, backup::Recorder* recorder, absl::Duration patience,
                        const backup::ProgressFn& progress);

}  // namespace warren::cli
