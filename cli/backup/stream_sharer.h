// StreamSharer: stores the chunks of streams in files that later series can use again.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <vector>

#include "absl/status/statusor.h"

#include "cli/backup/archive.h"
#include "cluster/catalog/state.h"
#include "standby/formats.h"

namespace warren::backup {

// The folders of a stream have its chunks without a gap, so that a new series only needs a position
// after them. A few chunks are not worth a file: they stay in the flow, and are also part of the
// stream's next file. If they are forgotten before, all later chunks of the series stay in the
// flow.
//
// One object serves one series. All calls must get its manifest. Thread safety: one thread.
class StreamSharer {
 public:
  // Gives a new series the folders of its predecessor, and the positions after them. The cluster
  // then checks that it still has the history of these chunks.
  void Reuse(const Manifest& earlier, Manifest* manifest);

  // Takes the chunks of the batch, and returns their size. Returns nullopt if the batch can be
  // stored as it has arrived. `definitions` must include those of the batch.
  std::optional<size_t> Add(standby::Batch* batch, const cluster::State& definitions,
                            Manifest* manifest);
  bool has_news() const { return added_bytes_ > 0; }  // Since the last Write().
  bool IsFull() const { return is_full_; }
  bool HasRest(const Manifest& manifest) const;  // For Rest::kWrite.

  // Writes files, and removes their chunks from the batches. Returns FlowFile::attached.
  enum class Rest : bool { kHold, kWrite };  // For streams that have a folder and few chunks.
  absl::StatusOr<std::vector<StreamFolder>> Write(std::span<standby::Batch* const> batches,
                                                  Rest rest, Archive* archive, Manifest* manifest);

 private:
  struct Stream {
    bool has_gap = false;
    raft::Index stored{};   // The folders had the chunks up to here before the first piece.
    raft::Index through{};  // Of the last piece.
    std::vector<raft::Entry> chunks{};
    size_t bytes = 0;
    uint64_t folder = 0;  // The id of the last one that this object has made.
  };

  void OnDeletion(raft::GroupId queue, Manifest* manifest);
  bool IsStream(raft::GroupId queue, const cluster::State& definitions);
  size_t AddPiece(standby::Piece* piece, Manifest* manifest);
  static absl::StatusOr<StreamFolder> WriteFile(raft::GroupId id, Stream* stream, Archive* archive,
                                                Manifest* manifest);

  std::map<raft::GroupId, bool> stores_chunks_;
  std::map<raft::GroupId, Stream> streams_;
  std::set<raft::GroupId> reused_;  // Until their first piece.
  size_t added_bytes_ = 0;
  bool is_full_ = false;
};

}  // namespace warren::backup
