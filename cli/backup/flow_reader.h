// FlowReader: reads the batches of a series in their order.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"

#include "cli/backup/archive.h"
#include "standby/formats.h"

namespace warren::backup {

// Tells the user how far a long operation is. Called often.
using ProgressFn = std::function<void(const std::string& text)>;

// Puts the chunks of streams back into their pieces. Reused chunks become pieces before the first
// one of their stream. So the result is the flow of a series that has begun with nothing.
//
// Holds one flow file with its chunks. Borrows the archive and the manifest. Thread safety: one
// thread.
class FlowReader {
 public:
  // `activity` begins the texts for `progress`.
  FlowReader(const Archive* archive, const Manifest* manifest, ProgressFn progress,
             std::string activity);

  struct Read {
    bool begins_connection = false;
    standby::Batch batch{};
  };
  // Returns the next batch, or a part of it; nullopt at the end. Errors name the file. Streams
  // that are not needed lack their chunks; the question comes after all earlier items.
  using Need = absl::FunctionRef<bool(raft::GroupId)>;
  absl::StatusOr<std::optional<Read>> Next(Need is_needed);
  uint64_t batches() const { return batches_; }  // That it has returned completely.
  bool is_within_batch() const { return batch_.has_value(); }

  uint64_t file() const { return number_; }  // That it has read last, or tried to.
  std::string path() const { return archive_.PathOf(manifest_.series, number_); }

 private:
  void ShowProgress() const;
  absl::Status ReadNextFile();
  absl::Status ReadNextBatch(Read* read);
  bool LacksChunks(const standby::Piece& piece) const;
  absl::StatusOr<std::optional<standby::Piece>> ReadReused(raft::GroupId stream);
  absl::Status AddChunks(standby::Piece* piece);

  const Archive& archive_;
  const Manifest& manifest_;
  const ProgressFn progress_;
  const std::string activity_;
  const uint64_t total_bytes_;
  uint64_t number_ = 0;
  uint64_t bytes_ = 0;
  FlowFile file_;
  size_t next_frame_ = 0;
  std::optional<standby::Batch> batch_;
  size_t next_item_ = 0;
  uint64_t batches_ = 0;

  std::map<raft::GroupId, std::vector<raft::Entry>> chunks_;  // Of `file_`.
  std::set<raft::GroupId> begun_;                             // The queues that have had a piece.
  struct Reusing {                                            // For the next item.
    size_t folder = 0;
    uint64_t files = 0;
    standby::Position position{};
  };
  Reusing reusing_;
};

}  // namespace warren::backup
