// The age of the last backup that was taken from this cluster. The catalog has its time in a global
// parameter, so all nodes know it, and no standby copies it.
#pragma once

#include <boost/json/object.hpp>

#include "absl/status/status.h"

#include "operations/context/context.h"
#include "proto/backup_admin.pb.h"

namespace warren::operations {

absl::Status NoteBackup(const Context& context, const api::StoredCut& cut);
api::BackupStatus GetBackupStatus(const Context& context);    // Asks no other node.
boost::json::object ToJson(const api::BackupStatus& status);  // Without unknown values.

}  // namespace warren::operations
