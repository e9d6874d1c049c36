// Collects the entries of one chunk.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "base/bytes.h"
#include "base/bytes_chain.h"
#include "formats/stream/chunk.h"
#include "formats/stream/entry.h"
#include "formats/stream/filter.h"

namespace warren::stream {

// The timestamp, the epoch and the first offset in the header are 0. They are known only when the
// chunk has its place in the stream, and the CRC does not depend on them.
struct BuiltChunk {
  ChunkHeader header;
  base::Bytes filter;
  base::Bytes data;
};

// Copies each message once, into the memory that Finish() returns. Thread safety: a plain value.
class ChunkBuilder {
 public:
  struct Config {
    size_t filter_bytes = kFilterBytesMin;  // Up to kFilterBytesMax.
    // HasRoomFor() is false beyond this size. A larger entry gets a chunk of its own.
    uint32_t data_bytes_max = 1 << 20;
  };

  explicit ChunkBuilder(const Config& config) : config_(config), filter_(config.filter_bytes) {}

  bool empty() const { return header_.entries == 0; }
  size_t data_bytes() const { return data_.size(); }
  // `entry_bytes` includes the prefix of the entry.
  bool HasRoomFor(size_t entry_bytes) const;
  // Avoids that the data is moved while it grows to `data_bytes`.
  void Reserve(size_t data_bytes) { data_.Reserve(data_bytes); }

  // Requires: HasRoomFor(entry.EncodedSize()), and IsAcceptable(entry).
  void Add(const Entry& entry, std::optional<std::string_view> filter_value = std::nullopt);
  // Adds the message that consists of `head` and then `body`. Requires: it has at most
  // kMessageBytesMax bytes, and HasRoomFor() its size plus kMessagePrefixBytes.
  void AddMessage(std::string_view head, const base::BytesChain& body,
                  std::optional<std::string_view> filter_value = std::nullopt);
  void MergeFilter(std::string_view filter) { filter_.Merge(filter); }

  // Afterwards the builder is empty and can be reused. Requires: !empty().
  BuiltChunk Finish();

 private:
  // Counts an entry and returns the memory for it.
  char* Extend(size_t entry_bytes, uint32_t records, std::optional<std::string_view> filter_value);

  Config config_;
  ChunkHeader header_;
  FilterBuilder filter_;
  base::BytesBuilder data_;
};

}  // namespace warren::stream
