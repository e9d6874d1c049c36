// Encodes the fields of commands. Use it through codec.h.
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "amqp/wire.h"
#include "base/ordinal.h"
#include "formats/stream/entry.h"
#include "formats/stream/offset_spec.h"
#include "protocols/stream/commands_consuming.h"
#include "protocols/stream/types.h"

namespace warren::broker::stream_protocol {

// Longer strings are truncated. A string from a decoded frame is never longer.
inline constexpr size_t kStringBytesMax = INT16_MAX;

// Writes the fields that it visits, except the data of a chunk.
class FieldWriter {
 public:
  // If `out` is null, only counts bytes. Otherwise `out` must have room for the counted bytes.
  explicit FieldWriter(char* out) : out_(out) {}

  void operator()(const auto&... fields) { (Write(fields), ...); }

  size_t size() const { return size_; }

 private:
  // Returns the memory for the next `size` bytes; null while counting.
  char* Extend(size_t size) {
    size_ += size;
    return out_ == nullptr ? nullptr : out_ + size_ - size;
  }
  void WriteBytes(std::string_view bytes) {
    if (char* at = Extend(bytes.size())) amqp::PutBytes(at, bytes);
  }

  template <typename Number>
  requires std::integral<Number> || std::is_enum_v<Number>
  void Write(const Number& number) {
    using Bits = std::make_unsigned_t<Number>;
    if (char* at = Extend(sizeof(Bits))) amqp::PutInteger(at, static_cast<Bits>(number));
  }
  template <typename Tag>
  void Write(const base::Ordinal<Tag>& ordinal) {
    Write(ordinal.value());
  }
  template <typename Value>
  void Write(const std::pair<std::string_view, Value>& entry) {
    (*this)(entry.first, entry.second);
  }
  template <typename Item>
  void Write(const std::vector<Item>& items) {
    Write(static_cast<uint32_t>(items.size()));
    for (const Item& item : items) Write(item);
  }
  template <typename Struct>
  requires requires(const Struct& value, FieldWriter& writer) { Struct::Fields(value, writer); }
  void Write(const Struct& value) { Struct::Fields(value, *this); }

  void Write(bool flag) { Write(static_cast<uint8_t>(flag)); }
  void Write(const stream::Entry& entry);
  void Write(const std::optional<std::string_view>& text);
  void Write(std::string_view text);
  void Write(const Blob& blob);
  void Write(const Challenge& challenge);
  void Write(const TrailingMap& map);
  void Write(const std::optional<stream::OffsetSpec>& spec);
  void Write(const stream::OffsetSpec& spec);
  void Write(const DeliveredChunk& chunk);

  char* out_;
  size_t size_ = 0;
};

}  // namespace warren::broker::stream_protocol
