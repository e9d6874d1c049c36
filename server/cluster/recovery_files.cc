#include "server/cluster/recovery_files.h"

#include <cstddef>
#include <optional>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"

#include "base/crc32c.h"
#include "base/status_macros.h"
#include "proto/join.pb.h"
#include "replication/log/disk/posix_file_system.h"
#include "replication/log/disk/replace_file.h"
#include "server/cluster/join_client.h"

namespace warren::server {
namespace {

using OptionalRecord = std::optional<cluster::RecoveryRecord>;

constexpr size_t kRecoveryFileBytesMax = size_t{8} << 20;

std::string RecoveryHeaderOf(const std::string& body) {
  return absl::StrFormat("warren recovery 1 crc %08x\n", base::Crc32c(body));
}

absl::StatusOr<OptionalRecord> LoadRecord(const std::string& path, raft::NodeId node) {
  log::PosixFileSystem files;
  const absl::StatusOr<std::string> text = log::ReadSmallFile(&files, path, kRecoveryFileBytesMax);
  if (absl::IsNotFound(text.status())) return OptionalRecord();
  if (!text.ok()) return text.status();
  const std::string body = text->substr(text->find('\n') + 1);
  join::v1::StoredRecovery stored;
  if (RecoveryHeaderOf(body) + body != *text || !stored.ParseFromString(body)) {
    return absl::DataLossError(absl::StrCat(
        path,
        " is damaged. It was written because the cluster has continued without this node. Delete "
        "the file, and start the node while it can reach the recovered cluster"));
  }
  if (stored.node() != node.value() || !stored.has_recovery()) return OptionalRecord();
  return OptionalRecord(FromMessage(stored.recovery()));
}

absl::Status SaveRecord(const std::string& directory, const char* name, raft::NodeId node,
                        const OptionalRecord& record) {
  join::v1::StoredRecovery stored;
  stored.set_node(node.value());
  if (record) *stored.mutable_recovery() = ToMessage(*record);
  const std::string body = stored.SerializeAsString();
  log::PosixFileSystem files;
  return log::ReplaceFile(&files, directory, name, RecoveryHeaderOf(body) + body);
}

}  // namespace

absl::StatusOr<cluster::RecoveryWatch::Stored> LoadRecoveryFiles(const std::string& directory,
                                                                 raft::NodeId node) {
  cluster::RecoveryWatch::Stored stored;
  // The catalog has this record too, so damage must not keep the node from starting.
  stored.own =
      LoadRecord(absl::StrCat(directory, "/", kRecoveredFile), node).value_or(std::nullopt);
  WARREN_ASSIGN_OR_RETURN(stored.superseded_by,
                          LoadRecord(absl::StrCat(directory, "/", kSupersededFile), node));
  return stored;
}

absl::Status SaveRecoveryFiles(const std::string& directory, raft::NodeId node,
                               const cluster::RecoveryWatch::Stored& saved,
                               const cluster::RecoveryWatch::Stored& now) {
  if (saved.superseded_by != now.superseded_by)
    WARREN_RETURN_IF_ERROR(SaveRecord(directory, kSupersededFile, node, now.superseded_by));
  if (saved.own == now.own) return absl::OkStatus();
  return SaveRecord(directory, kRecoveredFile, node, now.own);
}

}  // namespace warren::server
