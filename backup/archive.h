// Archive: the series of a backup's target. Format: docs/formats/backup.md.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

#include "backup/clock_history.h"
#include "backup/store.h"
#include "base/bytes.h"
#include "base/secret.h"
#include "standby/flow.h"

namespace warren::backup {

// A series is one flow, from its beginning.
struct Manifest {
  uint64_t series = 0;  // The number of its folder.
  uint64_t id = 0;      // Random.
  std::string cluster{};
  uint64_t files = 0;
  uint32_t checksum = 0;  // Of the last file.
  uint64_t bytes = 0;
  uint64_t base_bytes = 0;  // Up to `first`.
  // When the first usable cut and the last cut were sent. 0: the series cannot be restored yet.
  raft::LogTime first{};
  raft::LogTime last{};
  bool is_being_deleted = false;
  // It has only the entries after `start`, so its messages can only be appended.
  bool is_partial = false;
  standby::Positions start{};
  standby::Positions positions{};  // After the last file.
  ClockHistory clock{};            // All stored times are log times.
  // The cluster has gone backwards after it, so it may have the only copy of messages. It is
  // neither continued nor deleted.
  bool is_kept = false;
  standby::History catalog{};  // The end of the cluster's catalog, if the positions have branches.
  std::vector<raft::GroupId> doubted{};  // Partial: the active site may have these messages too.

  bool IsUsable() const { return first != raft::LogTime(); }
  raft::LogTime Shown(raft::LogTime logged) const { return clock.Shown(logged); }
};

struct FlowFile {
  std::vector<base::Bytes> frames{};  // An empty one marks the beginning of a connection.
  uint32_t previous = 0;              // The checksum of the file before it.
  uint32_t checksum = 0;
  uint64_t bytes = 0;
};

// Errors name the file. NOT_FOUND: it is missing. DATA_LOSS: it is damaged. INVALID_ARGUMENT: the
// key does not fit.
//
// Thread safety: one thread.
class Archive {
 public:
  // `target` is a directory or an s3:// URL. Without a key file, nothing is encrypted.
  static absl::StatusOr<Archive> Open(const std::string& target, const std::string& key_file);
  Archive(std::unique_ptr<Store> store, base::Secret key);

  std::string path() const { return store_->PathOf(""); }
  std::string PathOf(uint64_t series, uint64_t file) const;  // File 0 is the manifest.

  absl::StatusOr<std::vector<uint64_t>> ListSeries() const;  // Ascending.
  absl::StatusOr<std::vector<uint64_t>> ListFiles(uint64_t series) const;
  // Checks that the files of the manifest exist and have its size, without reading them.
  absl::Status CheckSizes(const Manifest& manifest) const;
  // Returns a warning for what `chosen` hides: the last series of each other cluster, the kept
  // ones, and if `chosen` is incomplete, the one before it. Skips those that cannot be restored.
  absl::StatusOr<std::vector<std::string>> NameHiddenSeries(const Manifest& chosen,
                                                            bool is_incomplete) const;

  absl::StatusOr<Manifest> ReadManifest(uint64_t series) const;
  absl::Status WriteManifest(const Manifest& manifest, Store::IfExists rule);
  // A manifest with the id 0 accepts the files of any series.
  absl::StatusOr<FlowFile> ReadFile(const Manifest& manifest, uint64_t file) const;
  // Writes the next file, and counts it in `manifest`. ALREADY_EXISTS: another writer was faster.
  absl::Status AddFile(const std::vector<base::Bytes>& frames, Manifest* manifest);
  absl::Status Delete(Manifest manifest);

 private:
  struct Sealed {
    uint64_t id = 0;
    uint64_t file = 0;
    uint32_t previous = 0;
    base::Bytes body{};
    uint32_t checksum = 0;
    uint64_t bytes = 0;
  };
  absl::Status Write(uint64_t series, Sealed* sealed, Store::IfExists rule);
  absl::StatusOr<Sealed> Read(uint64_t series, uint64_t file) const;

  std::unique_ptr<Store> store_;
  base::Secret key_;
};

std::string ToText(raft::LogTime time);  // As in RFC 3339, with microseconds.
std::string WarningOfKept(const Manifest& manifest);

}  // namespace warren::backup
