// The chunk: the unit in which a stream stores and delivers messages. Clients of the stream
// protocol read this format, so it is the same as in RabbitMQ. Integers are big-endian.
//
//    0  0x50       8  timestamp       32  CRC-32 of the data    44  filter size
//    1  type      16  epoch           36  data size             45  reserved, 3 bytes
//    2  entries   24  first offset    40  trailer size          48  filter, data, trailer
//    4  records
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "amqp/wire.h"
#include "formats/stream/entry.h"
#include "formats/stream/types.h"

namespace warren::stream {

inline constexpr size_t kChunkHeaderBytes = 48;

// Clients accept only kUser.
enum class ChunkType : uint8_t { kUser, kTrackingDelta, kTrackingSnapshot };

struct ChunkHeader {
  ChunkType type = ChunkType::kUser;
  uint16_t entries = 0;  // A sub-batch is one entry.
  uint32_t records = 0;  // Messages, including those in sub-batches.
  Timestamp timestamp = {};
  uint64_t epoch = 0;        // The term of the leader that wrote the chunk.
  Offset first_offset = {};  // Also called the chunk id.
  uint32_t crc = 0;
  uint32_t data_bytes = 0;
  uint32_t trailer_bytes = 0;
  uint8_t filter_bytes = 0;

  Offset next_offset() const { return first_offset + records; }
  // Returns the size of the chunk with all its parts.
  size_t StoredSize() const {
    return kChunkHeaderBytes + filter_bytes + size_t{data_bytes} + trailer_bytes;
  }
  friend bool operator==(const ChunkHeader&, const ChunkHeader&) = default;
};

// Writes kChunkHeaderBytes bytes and returns the address after them.
char* PutChunkHeader(char* out, const ChunkHeader& header);
// Reads the header at the start of `bytes`. Returns nullopt if it is truncated, or if its first
// byte or its type is unknown.
std::optional<ChunkHeader> ParseChunkHeader(std::string_view bytes);

// A chunk with all its parts. Refers to the input.
struct Chunk {
  ChunkHeader header;
  std::string_view filter;
  std::string_view data;
  std::string_view trailer;
};
// Reads the chunk at the start of `bytes`. Returns nullopt if it is truncated or has no valid
// header. Does not read the data; see IsIntact().
std::optional<Chunk> ParseChunk(std::string_view bytes);

// The CRC of zlib and Ethernet, which clients check. It differs from base::Crc32c().
uint32_t Crc32(std::string_view bytes);

// Returns whether the data has the size, the CRC and the numbers of entries and records that the
// header states. The CRC covers neither the header nor the filter.
bool IsIntact(const ChunkHeader& header, std::string_view data);

// Iterates over the entries in the data of a chunk. Ends early at a truncated entry.
class EntryReader {
 public:
  explicit EntryReader(std::string_view data) : reader_(data) {}

  std::optional<Entry> Next();
  bool AtEnd() const { return reader_.AtEnd(); }  // False after a truncated entry.

 private:
  amqp::WireReader reader_;
};

struct Record {
  Offset offset;
  std::string_view message;
};

// Iterates over the messages in the data of a chunk, including those in uncompressed sub-batches.
// Skips compressed sub-batches, and the malformed rest of a sub-batch. A sub-batch always takes as
// many offsets as it states, so its content cannot change the offsets of other messages.
class RecordReader {
 public:
  RecordReader(Offset first_offset, std::string_view data)
      : entries_(data), next_(first_offset), entry_end_(first_offset) {}

  std::optional<Record> Next();

 private:
  EntryReader entries_;
  EntryReader sub_entries_{""};  // The rest of the current sub-batch.
  Offset next_;
  Offset entry_end_;  // The offset after the current entry.
};

}  // namespace warren::stream
