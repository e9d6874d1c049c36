// Archive: the series of a backup's target. Format: docs/formats/backup.md.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

#include "base/bytes.h"
#include "base/secret.h"
#include "cli/backup/clock_history.h"
#include "cli/backup/store.h"
#include "standby/flow.h"

namespace warren::backup {

// Numbered files with consecutive chunks of one stream. Several series may need them.
struct StreamFolder {
  raft::GroupId stream{};
  uint64_t series = 0;  // That has written it.
  uint64_t id = 0;      // Random.
  uint64_t files = 0;
  uint64_t bytes = 0;
  // With the earlier folders, it has the live chunks up to this entry. 0: the stream was deleted.
  raft::Index through{};

  std::string name() const;
};
void PutStreamFolders(const std::vector<StreamFolder>& folders, std::string* out);
std::optional<std::vector<StreamFolder>> ReadStreamFolders(std::string_view bytes);

// A series is one flow, from its beginning.
struct Manifest {
  uint64_t series = 0;  // The number of its folder.
  uint64_t id = 0;      // Random.
  std::string cluster{};
  uint64_t files = 0;
  uint32_t checksum = 0;  // Of the last file.
  uint64_t bytes = 0;
  uint64_t base_bytes = 0;  // TotalBytes() at `first`.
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
  bool is_incomplete = false;   // Its last cut lacks a queue. Stored only if it shares streams.
  bool has_exact_cuts = false;  // All connections have had this field of BackupFrame.
  bool is_followed = false;     // A backup with --follow writes it, or has failed while it did.
  bool shares_streams = false;
  std::vector<StreamFolder> streams{};  // Oldest first. Those of earlier series are *reused*.

  bool IsUsable() const { return first != raft::LogTime(); }
  bool IsRestorable() const { return IsUsable() && !is_being_deleted; }
  uint64_t TotalBytes() const;  // With all of `streams`.
  raft::LogTime Shown(raft::LogTime logged) const { return clock.Shown(logged); }
};

struct FlowFile {
  std::vector<base::Bytes> frames{};  // An empty one marks the beginning of a connection.
  uint32_t previous = 0;              // The checksum of the file before it.
  uint32_t checksum = 0;
  uint64_t bytes = 0;
  // The last file of each folder has the chunks that the frames lack.
  std::vector<StreamFolder> attached{};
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
  std::string PathOf(const std::string& name) const { return store_->PathOf(name); }
  std::string PathOf(uint64_t series, uint64_t file) const;  // File 0 is the manifest.

  absl::StatusOr<std::vector<uint64_t>> ListSeries() const;  // Ascending.
  absl::StatusOr<std::vector<uint64_t>> ListFiles(uint64_t series) const;
  // Checks that the files of the series and its streams have their sizes, without reading them.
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
  absl::Status AddFile(const std::vector<base::Bytes>& frames, Manifest* manifest,
                       const std::vector<StreamFolder>& attached = {});
  absl::Status Delete(Manifest manifest);  // Leaves the folders of its streams.

  // The *index* has a copy of each manifest, which may be older. It shows what a target has lost.
  absl::StatusOr<std::vector<uint64_t>> ListIndex() const;  // Ascending.
  absl::StatusOr<Manifest> ReadIndex(uint64_t series) const;
  absl::Status WriteIndex(const Manifest& manifest);
  absl::Status RemoveFromIndex(uint64_t series);

  absl::StatusOr<std::vector<StreamFolder>> ListStreamFolders() const;  // Only `series` and `id`.
  absl::StatusOr<std::vector<raft::Entry>> ReadChunks(const StreamFolder& folder,
                                                      uint64_t file) const;
  absl::Status AddChunks(std::vector<raft::Entry> chunks, StreamFolder* folder);  // As one file.
  absl::Status Delete(const StreamFolder& folder);

 private:
  struct Sealed {
    uint64_t id = 0;
    uint64_t file = 0;
    uint32_t previous = 0;
    base::Bytes body{};
    uint32_t checksum = 0;
    uint64_t bytes = 0;
  };
  absl::Status Write(const std::string& name, Sealed* sealed, Store::IfExists rule);
  absl::StatusOr<Sealed> Read(const std::string& name, uint64_t file) const;
  absl::Status WriteManifestTo(const std::string& name, const Manifest& manifest,
                               Store::IfExists rule);
  absl::StatusOr<Manifest> ReadManifestFrom(const std::string& name, uint64_t series) const;
  absl::Status CheckFolder(const std::string& folder, uint64_t files, uint64_t expected) const;

  std::unique_ptr<Store> store_;
  base::Secret key_;
};

// Names within a target.
std::string FolderName(uint64_t series);
std::string IndexName(uint64_t series);
std::string FlowName(uint64_t file);  // Within a folder.

std::string ToText(raft::LogTime time);  // As in RFC 3339, with microseconds.
std::string WarningOfKept(const Manifest& manifest);

}  // namespace warren::backup
