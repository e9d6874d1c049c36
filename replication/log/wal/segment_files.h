// SegmentFiles: creates, finds and reuses the segment files of a log.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

#include "base/bytes.h"
#include "replication/log/disk/aligned_buffer.h"
#include "replication/log/disk/file_system.h"
#include "replication/log/wal/planted_bug.h"
#include "replication/log/wal/sectors.h"
#include "replication/log/wal/segment_header.h"
#include "replication/log/wal/types.h"

namespace warren::log {

// An open segment. Thread safety: see File.
struct Segment {
  SegmentHeader life;
  std::unique_ptr<File> file;
};

// Content of a segment, such as one entry.
struct SegmentPiece {
  uint32_t offset = 0;  // The content offset, relative to the start of the file.
  uint32_t bytes = 0;

  // `offset` is relative to the frame that starts at `block`.
  static SegmentPiece InFrame(uint32_t block, uint32_t offset, uint32_t bytes) {
    return {.offset = block * static_cast<uint32_t>(kBlockContentBytes) + offset, .bytes = bytes};
  }
  uint64_t end() const { return uint64_t{offset} + bytes; }
};
// Returns whether a read of the pieces from `first` to `last` should include `next`.
bool IsReadTogether(SegmentPiece first, SegmentPiece last, SegmentPiece next);
// Reads the pieces with one access, and returns them without the gaps between them. Returns
// DATA_LOSS if a sector does not have the tag of this life. Works with direct and buffered files.
// Requires: there is a piece, none is empty, and they are in ascending order.
absl::StatusOr<base::Bytes> ReadFromSegment(const Segment& segment,
                                            std::span<const SegmentPiece> pieces);

struct SegmentFilesConfig {
  std::string directory;
  uint64_t log_id = 0;  // Opening fails with FAILED_PRECONDITION if a file belongs to another log.
  uint32_t segment_bytes = 64 * 1024 * 1024;  // A multiple of kBlockBytes, at least 16 blocks.
  std::function<uint64_t()> random;           // Returns 64 random bits.
  bool read_only = false;
  PlantedBug bug = PlantedBug::kNone;
};

// How urgently a segment is needed.
enum class Urgency : uint8_t { kAheadOfTime, kWriteWaits };

// Files have names such as "segment-000001.log" and are reused; each use is a *life*. New files are
// allocated and, unless a write is waiting, filled with zeros once, so that later writes change no
// metadata. A file is used only after its name was synced.
//
// Thread safety: one thread at a time. The returned Segments are independent.
class SegmentFiles {
 public:
  // Finds the existing files. Tries direct I/O with a temporary file, and uses buffered I/O if that
  // is refused; see caching(). Deletes files whose creation was interrupted (empty, or with zeros
  // instead of headers). Keeps other files with unreadable headers; see QuarantineUnreadable().
  static absl::StatusOr<std::unique_ptr<SegmentFiles>> Open(FileSystem* files,
                                                            SegmentFilesConfig config);

  // Returns the headers of all segments in use, ordered by number.
  std::vector<SegmentHeader> Found() const;
  size_t unreadable() const { return unreadable_.size(); }
  // Call when the losses have been handled: renames the unreadable files, so that the next start
  // ignores them. They are kept for analysis.
  absl::Status QuarantineUnreadable();
  // Reads the file, or its first `blocks`, for ScanSegment(). `out` grows as needed and can be
  // reused.
  absl::StatusOr<std::string_view> Load(SegmentNo number, AlignedBuffer* out,
                                        uint32_t blocks = UINT32_MAX) const;
  absl::StatusOr<std::shared_ptr<const Segment>> OpenForReading(SegmentNo number) const;

  // Returns a segment for writing, with a durable header: a released file or a new one. It has the
  // next number. Returns RESOURCE_EXHAUSTED if the disk is full; then no file is left behind.
  absl::StatusOr<std::shared_ptr<Segment>> Prepare(Urgency urgency = Urgency::kAheadOfTime);
  // Call when nothing in the segment is needed: Prepare() may reuse the file.
  void Release(SegmentNo number);
  // Deletes free files beyond `keep`. Ignores errors.
  void TrimFree(size_t keep);
  // Sets the number of the next segment. Requires: larger than all of Found().
  void SetNext(SegmentNo number) { next_ = number; }

  Caching caching() const { return caching_; }
  size_t files_in_use() const { return slots_.size(); }
  size_t files_free() const { return free_.size(); }
  uint64_t bytes_on_disk() const;

 private:
  SegmentFiles(FileSystem* files, SegmentFilesConfig config)
      : files_(files),
        config_(std::move(config)),
        caching_(config_.read_only ? Caching::kDirect : Caching::kBuffered) {}

  struct Slot {
    std::string path;
    SegmentHeader life;
  };
  struct Headers {
    std::optional<SegmentHeader> life;  // nullopt if no header is readable.
    bool never_written = false;         // The file was never ready for use.
  };

  absl::Status ProbeCaching();
  absl::Status Find(const std::string& path);
  static absl::StatusOr<Headers> ReadHeaders(const File& file, uint64_t size);
  absl::StatusOr<std::shared_ptr<Segment>> Reuse(const Slot& slot);
  absl::StatusOr<std::shared_ptr<Segment>> Make(Urgency urgency);
  absl::Status Fill(const Segment& segment, Urgency urgency);

  FileSystem* const files_;
  const SegmentFilesConfig config_;
  Caching caching_;
  SegmentNo next_{1};
  std::map<SegmentNo, Slot> slots_;
  std::vector<Slot> free_;
  std::vector<std::string> unreadable_;
  uint32_t next_slot_ = 1;
};

}  // namespace warren::log
