// FlowReader: reads the batches of a series in their order.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "absl/status/statusor.h"

#include "backup/archive.h"
#include "standby/formats.h"

namespace warren::backup {

// Tells the user how far a long operation is. Called often.
using ProgressFn = std::function<void(const std::string& text)>;

// Holds one file at a time. Borrows the archive and the manifest. Thread safety: one thread.
class FlowReader {
 public:
  // `activity` begins the texts for `progress`.
  FlowReader(const Archive* archive, const Manifest* manifest, ProgressFn progress,
             std::string activity);

  struct Read {
    bool begins_connection = false;
    standby::Batch batch{};
  };
  absl::StatusOr<std::optional<Read>> Next();  // nullopt: the end. Errors name the file.

  uint64_t file() const { return number_; }  // That it has read last, or tried to.
  std::string path() const { return archive_.PathOf(manifest_.series, number_); }

 private:
  absl::Status ReadNextFile();

  const Archive& archive_;
  const Manifest& manifest_;
  const ProgressFn progress_;
  const std::string activity_;
  uint64_t number_ = 0;
  uint64_t bytes_ = 0;
  FlowFile file_;
  size_t next_frame_ = 0;
};

}  // namespace warren::backup
