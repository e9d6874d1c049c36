#include "formats/stream/chunk_builder.h"

#include <utility>

#include "amqp/wire.h"
#include "base/check.h"

namespace warren::stream {

// The count of records cannot overflow: 65,535 entries of 65,535 records fit into 32 bits.
bool ChunkBuilder::HasRoomFor(size_t entry_bytes) const {
  if (empty()) return entry_bytes <= UINT32_MAX;
  return header_.entries < UINT16_MAX && data_.size() + entry_bytes <= config_.data_bytes_max;
}

char* ChunkBuilder::Extend(size_t entry_bytes, uint32_t records,
                           std::optional<std::string_view> filter_value) {
  WARREN_CHECK(HasRoomFor(entry_bytes));
  ++header_.entries;
  header_.records += records;
  filter_.Add(filter_value);
  return data_.Extend(entry_bytes);
}

void ChunkBuilder::Add(const Entry& entry, std::optional<std::string_view> filter_value) {
  WARREN_CHECK(IsAcceptable(entry));
  PutEntry(Extend(entry.EncodedSize(), entry.records(), filter_value), entry);
}

void ChunkBuilder::AddMessage(std::string_view head, const base::BytesChain& body,
                              std::optional<std::string_view> filter_value) {
  const size_t size = head.size() + body.size();
  WARREN_CHECK(size <= kMessageBytesMax);
  char* const out = Extend(kMessagePrefixBytes + size, 1, filter_value);
  body.CopyTo(amqp::PutBytes(amqp::PutInteger(out, static_cast<uint32_t>(size)), head));
}

BuiltChunk ChunkBuilder::Finish() {
  WARREN_CHECK(!empty());
  BuiltChunk chunk = {.header = std::exchange(header_, ChunkHeader()),
                      .filter = base::Bytes::Copy(filter_.bytes()),
                      .data = data_.Freeze()};
  filter_.Clear();
  chunk.header.crc = Crc32(chunk.data.view());
  chunk.header.data_bytes = static_cast<uint32_t>(chunk.data.size());
  chunk.header.filter_bytes = static_cast<uint8_t>(chunk.filter.size());
  return chunk;
}

}  // namespace warren::stream
