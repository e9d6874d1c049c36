#include "formats/stream/chunk.h"

#include <zlib.h>

namespace warren::stream {
namespace {

constexpr uint8_t kChunkMagic = 0x50;  // Magic 5, version 0.
constexpr std::string_view kReservedChunkBytes("\0\0\0", 3);

}  // namespace

char* PutChunkHeader(char* out, const ChunkHeader& header) {
  out = amqp::PutInteger(out, kChunkMagic);
  out = amqp::PutInteger(out, static_cast<uint8_t>(header.type));
  out = amqp::PutInteger(out, header.entries);
  out = amqp::PutInteger(out, header.records);
  out = amqp::PutInteger(out, static_cast<uint64_t>(header.timestamp.ms));
  out = amqp::PutInteger(out, header.epoch);
  out = amqp::PutInteger(out, header.first_offset.value());
  out = amqp::PutInteger(out, header.crc);
  out = amqp::PutInteger(out, header.data_bytes);
  out = amqp::PutInteger(out, header.trailer_bytes);
  out = amqp::PutInteger(out, header.filter_bytes);
  return amqp::PutBytes(out, kReservedChunkBytes);
}

std::optional<ChunkHeader> ParseChunkHeader(std::string_view bytes) {
  amqp::WireReader reader(bytes);
  if (bytes.size() < kChunkHeaderBytes || reader.Octet() != kChunkMagic) return std::nullopt;
  const ChunkHeader header = {.type = static_cast<ChunkType>(reader.Octet()),
                              .entries = reader.Short(),
                              .records = reader.Long(),
                              .timestamp = {static_cast<int64_t>(reader.LongLong())},
                              .epoch = reader.LongLong(),
                              .first_offset = Offset(reader.LongLong()),
                              .crc = reader.Long(),
                              .data_bytes = reader.Long(),
                              .trailer_bytes = reader.Long(),
                              .filter_bytes = reader.Octet()};
  if (header.type > ChunkType::kTrackingSnapshot) return std::nullopt;
  return header;
}

std::optional<Chunk> ParseChunk(std::string_view bytes) {
  const std::optional<ChunkHeader> header = ParseChunkHeader(bytes);
  if (!header || bytes.size() < header->StoredSize()) return std::nullopt;
  amqp::WireReader reader(bytes.substr(kChunkHeaderBytes));
  return Chunk{.header = *header,
               .filter = reader.View(header->filter_bytes),
               .data = reader.View(header->data_bytes),
               .trailer = reader.View(header->trailer_bytes)};
}

uint32_t Crc32(std::string_view bytes) {
  return static_cast<uint32_t>(
      crc32_z(0, reinterpret_cast<const Bytef*>(bytes.data()), bytes.size()));
}

bool IsIntact(const ChunkHeader& header, std::string_view data) {
  if (data.size() != header.data_bytes || Crc32(data) != header.crc) return false;
  uint64_t entries = 0;
  uint64_t records = 0;
  EntryReader reader(data);
  while (const std::optional<Entry> entry = reader.Next()) {
    ++entries;
    records += entry->records();
  }
  return reader.AtEnd() && entries == header.entries && records == header.records;
}

std::optional<Entry> EntryReader::Next() {
  if (reader_.rest().empty()) return std::nullopt;
  const Entry entry = ReadEntry(&reader_);
  if (!reader_.ok()) return std::nullopt;
  return entry;
}

std::optional<Record> RecordReader::Next() {
  while (true) {
    std::optional<Entry> entry = next_ != entry_end_ ? sub_entries_.Next() : std::nullopt;
    if (!entry || entry->sub_batch) {
      next_ = entry_end_;
      entry = entries_.Next();
      if (!entry) return std::nullopt;
      entry_end_ = next_ + entry->records();
    }
    if (!entry->sub_batch) {
      const Record record = {next_, entry->data};
      next_ = next_ + 1;
      return record;
    }
    const bool is_readable = entry->sub_batch->compression == Compression::kNone;
    sub_entries_ = EntryReader(is_readable ? entry->data : "");
  }
}

}  // namespace warren::stream
