// EntryFileDirectory: writes, reads and removes the entry files of a log.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"

#include "base/bytes.h"
#include "base/containers/interval_set.h"
#include "replication/log/disk/file_system.h"
#include "replication/log/files/entry_file.h"
#include "replication/log/wal/planted_bug.h"

namespace warren::log {

// A file consists of a table of offsets and the entries, which have their own checksums:
//
//   | offset of each entry, and of the end | entry | entry | ... | zeros up to a whole block |
//
// No file stays open between calls, so their number costs neither descriptors nor memory, and a
// removed file frees its space at once. The directory is created with the first file.
//
// Errors are those of FileSystem. Thread safety: const functions on any thread, the others on one.
class EntryFileDirectory {
 public:
  // `directory` is that of the log.
  EntryFileDirectory(FileSystem* files, const std::string& directory,
                     PlantedBug bug = PlantedBug::kNone)
      : files_(files), directory_(directory + "/streams"), bug_(bug) {}

  // Returns the size of the table in a file with this many entries.
  static constexpr size_t TableBytes(size_t count) { return (count + 1) * sizeof(uint32_t); }

  std::string PathOf(const EntryFile& file) const;
  bool IsAbsent(const EntryFile& file) const;
  // Returns the files, the oldest first. Ignores other names.
  absl::StatusOr<std::vector<EntryFile>> List() const;

  // Each call appends the bytes of the next entries, at least one.
  using Source = absl::FunctionRef<void(absl::FunctionRef<void(std::string_view)> append)>;
  // Writes and syncs a file with entries of these sizes. After an error the file does not exist.
  absl::Status Write(const EntryFile& file, Caching caching, std::span<const uint32_t> sizes,
                     Source source);
  absl::Status Remove(const EntryFile& file);  // Succeeds if the file does not exist.
  // Makes all creations and removals durable.
  absl::Status Sync();

  // Returns the encoded entries from `first` up to at most `last`, limited to `bytes_max` but at
  // least one. They are not checked: in a damaged or missing file, they are wrong or empty.
  absl::StatusOr<std::vector<base::Bytes>> Read(const EntryFile& file, raft::Index first,
                                                raft::Index last, size_t bytes_max) const;
  // Reads the whole file, and returns the indexes of the entries that are not intact.
  absl::StatusOr<base::IntervalSet> FindDamage(const EntryFile& file, raft::GroupId group) const;

 private:
  absl::Status Fill(const EntryFile& file, Caching caching, std::span<const uint32_t> sizes,
                    Source source);

  FileSystem* const files_;
  const std::string directory_;
  const PlantedBug bug_;
  bool is_synced_ = true;
};

}  // namespace warren::log
