// FrameBuilder: builds a frame.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes_chain.h"
#include "raft/types.h"
#include "replication/log/disk/aligned_buffer.h"
#include "replication/log/wal/frame.h"
#include "replication/log/wal/item.h"

namespace warren::log {

// Shares large payloads until Close() copies them into the buffer that is written to disk. So
// adding an entry takes little time whatever its size, and all frames can use the same buffer. Only
// Close() needs to know the segment of the frame.
//
// Thread safety: a plain value.
class FrameBuilder {
 public:
  // Adds contiguous entries, as one item per term. `kind` is kEntries or kBodies. Appends the
  // position of each entry to `offsets`, in content bytes from the start of the frame. Requires:
  // `entries` is not empty.
  void AddEntries(ItemKind kind, GroupNo no, raft::GroupId group,
                  std::span<const raft::Entry> entries, std::vector<uint32_t>* offsets);
  // `kind` is kSnapshot or kInstall; `encoded` comes from raft::EncodeSnapshot(). Returns its
  // position.
  uint32_t AddSnapshot(ItemKind kind, GroupNo no, raft::EntryId last,
                       const base::BytesChain& encoded);
  // Requires: !item.HasBody().
  void Add(const Item& item);

  // Closing an empty frame creates a seal (wal/frame.h).
  bool empty() const { return directory_.empty(); }
  size_t body_bytes() const { return body_bytes_; }
  // Returns the number of blocks that the frame needs if Close() is called now with a table of this
  // size.
  size_t Blocks(size_t table_bytes) const;
  const std::string& directory() const { return directory_; }

  // Writes the frame to `buffer`, which it replaces if it is too small, and returns the used part.
  // In `header`, the caller sets segment, number, synced and the fields about the predecessor;
  // Close() sets the others. `life` is the header of the segment. `table` is the predecessor's
  // directory.
  std::string_view Close(FrameHeader* header, const SegmentHeader& life, std::string_view table,
                         AlignedBuffer* buffer) const;
  void Clear();  // Prepares for the next frame.

 private:
  struct Shared {
    size_t after = 0;  // The number of bytes of copied_ that precede it.
    base::Bytes bytes;
  };

  void AppendCopy(std::string_view bytes);
  void AppendBody(const base::Bytes& bytes);
  void WriteBody(char* raw) const;

  std::string copied_;  // The small parts of the body.
  std::vector<Shared> shared_;
  size_t body_bytes_ = 0;
  std::string directory_;
};

}  // namespace warren::log
