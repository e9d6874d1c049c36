// TraceFolder: the files that traces write.
#pragma once

#include <cstdint>
#include <cstdio>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace warren::operations {

// The trace NAME writes to the file NAME.log. When the file is full, it is renamed to NAME.log.1,
// which replaces the previous NAME.log.1. So the folder needs at most kFilesMax * kFileBytesMax
// bytes.
//
// On disk, slashes and other special characters in names are percent-encoded. So a name cannot
// refer to a file outside of the folder.
//
// Thread safety: any thread. Other processes must not change the folder.
class TraceFolder {
 public:
  static constexpr uint64_t kFileBytesMax = uint64_t{16} << 20;
  static constexpr size_t kFilesMax = 64;
  static constexpr size_t kNameBytesMax = 64;

  // The folder is created with the first file.
  explicit TraceFolder(std::string path) : path_(std::move(path)) {}

  struct File {
    std::string name;  // "NAME.log"
    uint64_t bytes = 0;
  };
  std::vector<File> List() const;  // Sorted by name.
  // Return NOT_FOUND if List() does not contain the file.
  absl::StatusOr<std::string> Read(std::string_view name) const;
  absl::Status Delete(std::string_view name) const;

  // Writer: appends records to the file of a trace.
  //
  // Thread safety: one thread.
  class Writer {
   public:
    // Drops records that are longer than kFileBytesMax.
    absl::Status Append(std::string_view record);
    absl::Status Flush();

   private:
    friend class TraceFolder;
    struct Close {
      void operator()(std::FILE* file) const { std::fclose(file); }
    };
    explicit Writer(std::string path) : path_(std::move(path)) {}
    absl::Status Open();

    const std::string path_;
    std::unique_ptr<std::FILE, Close> file_;
    uint64_t bytes_ = 0;
  };
  // Returns RESOURCE_EXHAUSTED if there are too many files. Requires: no other writer of the trace.
  absl::StatusOr<std::unique_ptr<Writer>> Write(std::string_view trace) const;

 private:
  std::string PathOf(std::string_view file) const;

  const std::string path_;
};

}  // namespace warren::operations
