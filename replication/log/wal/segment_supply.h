// SegmentSupply: prepares the next segment, and takes retired ones back.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"

#include "replication/log/wal/segment_files.h"

namespace warren::log {

// A full disk is no error: it is recorded, so that maintenance releases the reserve and retires
// segments.
//
// Thread safety: any thread. The mutex is held while a file is created; the const functions do not
// wait for it.
class SegmentSupply {
 public:
  struct SpaceNews {
    bool has_run_out = false;
    bool was_used = false;
  };

  // While the log opens, no other thread exists, and it uses the files directly.
  void Open(std::unique_ptr<SegmentFiles> files) { files_ = std::move(files); }
  SegmentFiles& files() { return *files_; }
  void FinishOpening();

  // Creates the next segment unless it exists or the disk is full. Returns whether it has. Calls
  // `before` if it tries.
  absl::StatusOr<bool> Prepare(Urgency urgency, absl::FunctionRef<void()> before);
  // Returns the next segment, or null if the disk is full.
  absl::StatusOr<std::shared_ptr<Segment>> Take();
  bool IsReadyNow();  // False while another thread creates a file.
  void Recycle(SegmentNo retired);
  // Call when another write has found the disk full. Returns whether files could be deleted.
  bool DeleteSpareFiles();
  SpaceNews TakeSpaceNews();

  Caching caching() const { return files_->caching(); }
  bool lacks_next() const { return lacks_next_; }  // Because the disk is full.
  uint64_t bytes_on_disk() const { return bytes_on_disk_; }
  uint64_t files_free() const { return files_free_; }

 private:
  void Count();

  std::mutex mutex_;
  std::unique_ptr<SegmentFiles> files_;
  std::shared_ptr<Segment> ready_;
  SpaceNews news_;
  std::atomic<bool> lacks_next_ = false;
  std::atomic<uint64_t> bytes_on_disk_ = 0;
  std::atomic<uint64_t> files_free_ = 0;
};

}  // namespace warren::log
