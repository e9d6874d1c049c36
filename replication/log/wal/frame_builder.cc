#include "replication/log/wal/frame_builder.h"

#include <algorithm>

#include "base/check.h"
#include "base/crc32c.h"
#include "raft/codec.h"

namespace warren::log {
namespace {

// From this size on, sharing a payload costs less than copying it twice.
constexpr size_t kSharedBytesMin = 512;
// Keeps sizes far below the limits of the header; a frame must fit into a segment anyway.
constexpr size_t kContentBytesMax = size_t{1} << 31;

}  // namespace

void FrameBuilder::AppendCopy(std::string_view bytes) {
  copied_.append(bytes);
  body_bytes_ += bytes.size();
}

void FrameBuilder::AppendBody(const base::Bytes& bytes) {
  if (bytes.size() < kSharedBytesMin) return AppendCopy(bytes.view());
  shared_.push_back({.after = copied_.size(), .bytes = bytes});
  body_bytes_ += bytes.size();
}

void FrameBuilder::WriteBody(char* raw) const {
  size_t at = kFrameHeaderBytes;
  const auto write = [raw, &at](std::string_view bytes) {
    WriteContent(raw, at, bytes);
    at += bytes.size();
  };
  const std::string_view copied = copied_;
  size_t taken = 0;
  for (const Shared& shared : shared_) {
    write(copied.substr(taken, shared.after - taken));
    write(shared.bytes.view());
    taken = shared.after;
  }
  write(copied.substr(taken));
}

void FrameBuilder::AddEntries(ItemKind kind, GroupNo no, raft::GroupId group,
                              std::span<const raft::Entry> entries,
                              std::vector<uint32_t>* offsets) {
  WARREN_CHECK(!entries.empty());
  WARREN_CHECK(kind == ItemKind::kEntries || kind == ItemKind::kBodies);
  for (size_t i = 0; i < entries.size();) {
    Item item;
    item.kind = kind;
    item.group = no;
    item.first = entries[i].id.index;
    item.term = entries[i].id.term;
    const size_t begin = body_bytes_;
    for (; i < entries.size() && entries[i].id.term == item.term; ++i, ++item.count) {
      const raft::Entry& entry = entries[i];
      WARREN_CHECK_MSG(entry.id.index == item.first + item.count, "entries are contiguous");
      offsets->push_back(static_cast<uint32_t>(kFrameHeaderBytes + body_bytes_));
      const raft::EncodedEntryHeader header =
          raft::EncodeEntryHeader(group, entry, entry.PayloadCrc());
      const std::string_view header_bytes(header.data(), header.size());
      item.crc = base::Crc32cExtend(item.crc, header_bytes.substr(raft::kEntryHeaderCrcAt));
      AppendCopy(header_bytes);
      AppendBody(entry.payload);
    }
    item.body_bytes = static_cast<uint32_t>(body_bytes_ - begin);
    AppendItem(item, &directory_);
  }
}

uint32_t FrameBuilder::AddSnapshot(ItemKind kind, GroupNo no, raft::EntryId last,
                                   const base::BytesChain& encoded) {
  WARREN_CHECK(kind == ItemKind::kSnapshot || kind == ItemKind::kInstall);
  const auto offset = static_cast<uint32_t>(kFrameHeaderBytes + body_bytes_);
  Item item;
  item.kind = kind;
  item.group = no;
  item.last = last;
  for (const base::Bytes& piece : encoded.pieces()) {
    item.crc = base::Crc32cExtend(item.crc, piece.view());
    AppendBody(piece);
  }
  char header_crc[sizeof(uint32_t)];
  encoded.Slice(kSnapshotHeaderBytes - sizeof(header_crc), sizeof(header_crc)).CopyTo(header_crc);
  item.crc = base::Crc32cExtend(item.crc, {header_crc, sizeof(header_crc)});
  item.body_bytes = static_cast<uint32_t>(encoded.size());
  AppendItem(item, &directory_);
  return offset;
}

void FrameBuilder::Add(const Item& item) {
  WARREN_CHECK(!item.HasBody());
  AppendItem(item, &directory_);
}

size_t FrameBuilder::Blocks(size_t table_bytes) const {
  return BlocksFor(kFrameHeaderBytes + body_bytes_ + directory_.size() + table_bytes);
}

std::string_view FrameBuilder::Close(FrameHeader* header, const SegmentHeader& life,
                                     std::string_view table, AlignedBuffer* buffer) const {
  const size_t directory_at = kFrameHeaderBytes + body_bytes_;
  const size_t table_at = directory_at + directory_.size();
  const size_t end = table_at + table.size();
  WARREN_CHECK_MSG(end <= kContentBytesMax, "a frame fits into a segment");
  header->blocks = static_cast<uint32_t>(BlocksFor(end));
  header->body_bytes = static_cast<uint32_t>(body_bytes_);
  header->directory_bytes = static_cast<uint32_t>(directory_.size());
  header->table_bytes = static_cast<uint32_t>(table.size());
  header->directory_crc = SeededCrc(life.nonce, directory_);
  header->table_crc = SeededCrc(life.nonce, table);

  const size_t bytes = header->blocks * kBlockBytes;
  if (bytes > buffer->size()) *buffer = AlignedBuffer(std::max(bytes, 2 * buffer->size()));
  char* const raw = buffer->data();
  EncodeFrameHeader(*header, life.nonce, raw);  // The header fits into the first sector.
  WriteBody(raw);
  WriteContent(raw, directory_at, directory_);
  WriteContent(raw, table_at, table);
  ClearContent(raw, end, header->blocks * kBlockContentBytes - end);
  SetTags(raw, header->blocks * kSectorsPerBlock, life.tag);
  return {raw, bytes};
}

void FrameBuilder::Clear() {
  copied_.clear();
  shared_.clear();
  body_bytes_ = 0;
  directory_.clear();
}

}  // namespace warren::log
