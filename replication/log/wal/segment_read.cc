// Reads content from a segment.
#include "absl/strings/str_cat.h"

#include "base/status_macros.h"
#include "replication/log/disk/aligned_buffer.h"
#include "replication/log/wal/sectors.h"
#include "replication/log/wal/segment_files.h"

namespace warren::log {

// Larger reads cost less per byte, but read the gaps in between.
bool IsReadTogether(SegmentPiece first, SegmentPiece last, SegmentPiece next) {
  constexpr uint32_t kReadBytesMax = 1024 * 1024;
  constexpr uint32_t kGapBytesMax = 16 * 1024;
  return next.offset >= last.end() && next.offset - last.end() <= kGapBytesMax &&
         next.end() - first.offset <= kReadBytesMax;
}

absl::StatusOr<base::Bytes> ReadFromSegment(const Segment& segment,
                                            std::span<const SegmentPiece> pieces) {
  const uint64_t first = pieces.front().offset / kBlockContentBytes;
  const uint64_t last = (pieces.back().end() - 1) / kBlockContentBytes;
  if (last + 1 >= segment.life.blocks) {
    return absl::DataLossError(
        absl::StrCat(segment.file->path(), ": block ", last, " is outside of the frames"));
  }
  AlignedBuffer raw((last - first + 1) * kBlockBytes);
  WARREN_ASSIGN_OR_RETURN(const size_t read,
                          segment.file->Read(first * kBlockBytes, raw.size(), raw.data()));
  if (read != raw.size()) {
    return absl::DataLossError(absl::StrCat(segment.file->path(), ": ends within block ", last));
  }
  size_t bytes = 0;
  for (const SegmentPiece& piece : pieces) bytes += piece.bytes;
  base::BytesBuilder content(bytes);
  for (const SegmentPiece& piece : pieces) {
    const size_t begin = piece.offset - first * kBlockContentBytes;
    const size_t sector_last = (begin + piece.bytes - 1) / kSectorContentBytes;
    for (size_t sector = begin / kSectorContentBytes; sector <= sector_last; ++sector) {
      if (TagOf(raw.data(), sector) != segment.life.tag) {
        return absl::DataLossError(
            absl::StrCat(segment.file->path(), ": sector ", first * kSectorsPerBlock + sector,
                         " does not belong to segment ", segment.life.number.value()));
      }
    }
    ReadContent(raw.data(), begin, piece.bytes, content.Extend(piece.bytes));
  }
  return content.Freeze();
}

}  // namespace warren::log
