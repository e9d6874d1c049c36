#include "protocols/stream/field_writer.h"

#include <variant>

#include "formats/stream/chunk.h"

namespace warren::broker::stream_protocol {

void FieldWriter::Write(const stream::Entry& entry) {
  if (char* at = Extend(entry.EncodedSize())) stream::PutEntry(at, entry);
}

void FieldWriter::Write(const std::optional<std::string_view>& text) {
  text ? Write(*text) : Write(int16_t{-1});
}

void FieldWriter::Write(std::string_view text) {
  text = text.substr(0, kStringBytesMax);
  Write(static_cast<uint16_t>(text.size()));
  WriteBytes(text);
}

void FieldWriter::Write(const Blob& blob) {
  Write(static_cast<uint32_t>(blob.bytes.size()));
  WriteBytes(blob.bytes);
}

void FieldWriter::Write(const Challenge& challenge) {
  if (!challenge.bytes.empty()) Write(Blob{challenge.bytes});
}

void FieldWriter::Write(const TrailingMap& map) {
  if (!map.entries.empty()) Write(map.entries);
}

void FieldWriter::Write(const std::optional<stream::OffsetSpec>& spec) {
  spec ? Write(*spec) : Write(OffsetType::kNone);
}

void FieldWriter::Write(const stream::OffsetSpec& spec) {
  if (const auto* offset = std::get_if<stream::Offset>(&spec)) {
    return (*this)(OffsetType::kOffset, *offset);
  }
  if (const auto* stamp = std::get_if<stream::Timestamp>(&spec)) {
    return (*this)(OffsetType::kTimestamp, stamp->ms);
  }
  switch (*std::get_if<stream::NamedOffset>(&spec)) {
    case stream::NamedOffset::kFirst:
      return Write(OffsetType::kFirst);
    case stream::NamedOffset::kLast:
      return Write(OffsetType::kLast);
    case stream::NamedOffset::kNext:
      return Write(OffsetType::kNext);
  }
}

void FieldWriter::Write(const DeliveredChunk& chunk) {
  if (char* at = Extend(stream::kChunkHeaderBytes)) stream::PutChunkHeader(at, chunk.header);
}

}  // namespace warren::broker::stream_protocol
