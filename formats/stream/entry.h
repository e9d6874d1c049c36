// An entry of a chunk or of a Publish frame: one message, or a sub-batch of messages.
//
//   message     0 | size: 31 bits | bytes
//   sub-batch   1 | compression: 3 bits | 0000 | u16 records | u32 uncompressed size | u32 size |
//               bytes: entries with one message each, compressed as a whole
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "amqp/wire.h"

namespace warren::stream {

inline constexpr size_t kMessageBytesMax = INT32_MAX;
inline constexpr size_t kMessagePrefixBytes = 4;
inline constexpr size_t kSubBatchPrefixBytes = 11;
inline constexpr uint32_t kSubBatchUncompressedBytesMax = 64 << 20;

// A client can also send the undefined values 5 to 7; IsAcceptable() refuses them.
enum class Compression : uint8_t { kNone, kGzip, kSnappy, kLz4, kZstd };

struct SubBatch {
  Compression compression = Compression::kNone;
  uint16_t records = 0;
  uint32_t uncompressed_bytes = 0;
  friend bool operator==(const SubBatch&, const SubBatch&) = default;
};

struct Entry {
  std::string_view data;  // Borrowed.
  std::optional<SubBatch> sub_batch = {};

  // Returns the number of offsets that the entry takes.
  uint32_t records() const { return sub_batch ? sub_batch->records : 1; }
  size_t EncodedSize() const {
    return (sub_batch ? kSubBatchPrefixBytes : kMessagePrefixBytes) + data.size();
  }
  friend bool operator==(const Entry&, const Entry&) = default;
};

// If the entry is truncated, reader->ok() is false afterwards.
Entry ReadEntry(amqp::WireReader* reader);

// Writes EncodedSize() bytes and returns the address after them. Requires: a message has at most
// kMessageBytesMax bytes.
char* PutEntry(char* out, const Entry& entry);

// Returns whether a publisher may store the entry. Like RabbitMQ, checks the numbers of a sub-batch
// but not its bytes, so readers must not trust them.
bool IsAcceptable(const Entry& entry);

}  // namespace warren::stream
