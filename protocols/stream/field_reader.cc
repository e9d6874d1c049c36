#include "protocols/stream/field_reader.h"

#include "formats/stream/chunk.h"

namespace warren::broker::stream_protocol {

void FieldReader::Read(std::optional<std::string_view>& text) {
  const auto size = static_cast<int16_t>(wire_.Short());
  if (size < -1) is_valid_ = false;
  text = size < 0 ? std::nullopt : std::optional(wire_.View(static_cast<size_t>(size)));
}

void FieldReader::Read(std::string_view& text) {
  std::optional<std::string_view> nullable;
  Read(nullable);
  text = nullable.value_or("");
}

void FieldReader::Read(Blob& blob) {
  const uint32_t size = wire_.Long();
  blob.bytes = wire_.View(size == UINT32_MAX ? 0 : size);
}

// The protocol's description gives the size 32 bits, but RabbitMQ writes 16.
void FieldReader::Read(Challenge& challenge) {
  challenge = {};
  if (wire_.rest().empty()) return;
  amqp::WireReader narrow = wire_;
  challenge.bytes = narrow.View(narrow.Short());
  if (narrow.AtEnd()) {
    wire_ = narrow;
  } else {
    challenge.bytes = wire_.LongString();
  }
}

void FieldReader::Read(TrailingMap& map) {
  map.entries.clear();
  if (!wire_.rest().empty()) Read(map.entries);
}

void FieldReader::Read(std::optional<stream::OffsetSpec>& spec) {
  spec.reset();
  switch (static_cast<OffsetType>(wire_.Short())) {
    case OffsetType::kNone:
      return;
    case OffsetType::kFirst:
      spec = stream::NamedOffset::kFirst;
      return;
    case OffsetType::kLast:
      spec = stream::NamedOffset::kLast;
      return;
    case OffsetType::kNext:
      spec = stream::NamedOffset::kNext;
      return;
    case OffsetType::kOffset:
      spec = stream::Offset(wire_.LongLong());
      return;
    case OffsetType::kTimestamp:
      spec = stream::Timestamp{static_cast<int64_t>(wire_.LongLong())};
      return;
  }
  is_valid_ = false;
}

void FieldReader::Read(stream::OffsetSpec& spec) {
  std::optional<stream::OffsetSpec> nullable;
  Read(nullable);
  if (!nullable) is_valid_ = false;
  spec = nullable.value_or(stream::NamedOffset::kNext);
}

void FieldReader::Read(DeliveredChunk& chunk) {
  const auto header = stream::ParseChunkHeader(wire_.View(stream::kChunkHeaderBytes));
  if (!header) is_valid_ = false;
  chunk.header = header.value_or(stream::ChunkHeader());
  chunk.data = wire_.View(chunk.header.data_bytes);
}

}  // namespace warren::broker::stream_protocol
