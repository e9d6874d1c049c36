// Decodes the fields of commands. Use it through codec.h.
#pragma once

#include <concepts>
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

// Overwrites each field that it visits. After a malformed field, ok() is false and the values of
// all fields are unspecified.
class FieldReader {
 public:
  explicit FieldReader(std::string_view bytes) : wire_(bytes) {}

  void operator()(auto&... fields) { (Read(fields), ...); }

  bool ok() const { return is_valid_ && wire_.ok(); }
  bool AtEnd() const { return is_valid_ && wire_.AtEnd(); }

 private:
  template <typename Number>
  requires std::integral<Number> || std::is_enum_v<Number>
  void Read(Number& number) {
    using Bits = std::make_unsigned_t<Number>;
    const std::string_view bytes = wire_.View(sizeof(Bits));
    number = static_cast<Number>(bytes.empty() ? 0 : amqp::FromBigEndian<Bits>(bytes.data()));
  }
  template <typename Tag>
  void Read(base::Ordinal<Tag>& ordinal) {
    ordinal = base::Ordinal<Tag>(wire_.LongLong());
  }
  template <typename Value>
  void Read(std::pair<std::string_view, Value>& entry) {
    (*this)(entry.first, entry.second);
  }
  // Grows with the items that were read, so a false count allocates no memory.
  template <typename Item>
  void Read(std::vector<Item>& items) {
    items.clear();
    for (uint32_t count = wire_.Long(); count > 0 && ok(); --count) Read(items.emplace_back());
  }
  template <typename Struct>
  requires requires(Struct& value, FieldReader& reader) { Struct::Fields(value, reader); }
  void Read(Struct& value) { Struct::Fields(value, *this); }

  void Read(bool& flag) { flag = wire_.Octet() != 0; }
  void Read(stream::Entry& entry) { entry = stream::ReadEntry(&wire_); }
  void Read(std::optional<std::string_view>& text);
  void Read(std::string_view& text);  // Null becomes empty.
  void Read(Blob& blob);              // Null becomes empty.
  void Read(Challenge& challenge);
  void Read(TrailingMap& map);
  void Read(std::optional<stream::OffsetSpec>& spec);
  void Read(stream::OffsetSpec& spec);
  void Read(DeliveredChunk& chunk);

  amqp::WireReader wire_;
  bool is_valid_ = true;
};

}  // namespace warren::broker::stream_protocol
