// Store: the files of a backup, in a directory or an S3 bucket.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace warren::backup {

// Names have the form "folder/file". A file appears wholly or not at all, and is durable when the
// function returns. Errors name the file.
//
// Thread safety: one thread.
class Store {
 public:
  virtual ~Store() = default;

  virtual std::string PathOf(const std::string& name) const = 0;  // For users.

  virtual absl::StatusOr<std::string> Read(const std::string& name) = 0;  // Or NOT_FOUND.
  enum class IfExists : bool { kFail, kReplace };                         // ALREADY_EXISTS.
  virtual absl::Status Write(const std::string& name, std::string_view bytes, IfExists rule) = 0;
  virtual absl::Status Remove(const std::string& name) = 0;  // The file need not exist.
  // Returns the names within a folder, in any order. "" lists the folders that contain files.
  virtual absl::StatusOr<std::vector<std::string>> List(const std::string& folder) = 0;
  using Sizes = std::map<std::string, uint64_t>;  // Bytes, by the name within the folder.
  virtual absl::StatusOr<Sizes> ListSizes(const std::string& folder) = 0;
};

// Only the owner can read the files. The directory is created with the first one.
std::unique_ptr<Store> OpenDirectory(std::string path);

// `url` is s3://bucket or s3://bucket/prefix. Reads the variables AWS_* of the environment.
absl::StatusOr<std::unique_ptr<Store>> OpenBucket(std::string_view url);

}  // namespace warren::backup
