// Fuzz target: frames of the stream protocol in both directions, and the chunks in them. A decoded
// command must survive encoding and decoding. Published entries must give an intact chunk.
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/check.h"
#include "formats/stream/chunk.h"
#include "formats/stream/chunk_builder.h"
#include "protocols/stream/codec.h"

namespace warren::broker::stream_protocol {
namespace {

// Offsets must rise, and stay below the number of records that the entries state.
void CheckRecords(std::string_view data) {
  stream::Offset end;
  stream::EntryReader entries(data);
  while (const std::optional<stream::Entry> entry = entries.Next()) end = end + entry->records();
  stream::Offset next;
  stream::RecordReader records(next, data);
  while (const std::optional<stream::Record> record = records.Next()) {
    WARREN_CHECK(record->offset >= next && record->offset < end);
    next = record->offset + 1;
  }
}

void CheckEntries(const auto& published_entries) {
  stream::ChunkBuilder builder({});
  for (const auto& each : published_entries) {
    if (stream::IsAcceptable(each.entry) && builder.HasRoomFor(each.entry.EncodedSize())) {
      builder.Add(each.entry);
    }
  }
  if (builder.empty()) return;
  const stream::BuiltChunk chunk = builder.Finish();
  WARREN_CHECK(stream::IsIntact(chunk.header, chunk.data.view()));
  CheckRecords(chunk.data.view());
}

template <typename Command>
void CheckCommand(const Command& command) {
  std::string bytes;
  AppendFrame(command, &bytes);
  const FrameResult parsed = ParseFrame(bytes, 0);
  WARREN_CHECK(parsed.status == FrameStatus::kFrame && parsed.size == bytes.size());
  Command decoded;
  WARREN_CHECK(Decode(parsed.frame, &decoded));
  std::string again;
  AppendFrame(decoded, &again);
  WARREN_CHECK(again == bytes);

  if constexpr (Command::kId.key == Key::kPublish) CheckEntries(command.entries);
  if constexpr (Command::kId.key == Key::kDeliver) {
    stream::ChunkHeader header = command.chunk.header;
    header.crc = stream::Crc32(command.chunk.data);
    stream::IsIntact(header, command.chunk.data);
    CheckRecords(command.chunk.data);
  }
}

void CheckFrame(const Frame& frame) {
  const auto check = [](const auto& command) { CheckCommand(command); };
  Dispatch(ClientCommands(), frame, check);
  Dispatch(ServerCommands(), frame, check);
}

void CheckInput(std::string_view input) {
  if (const std::optional<stream::Chunk> chunk = stream::ParseChunk(input)) {
    CheckRecords(chunk->data);
  }
  const FrameResult result = ParseFrame(input, 1 << 20);
  if (result.status == FrameStatus::kNeedMore) WARREN_CHECK(result.size > input.size());
  if (result.status == FrameStatus::kFrame) CheckFrame(result.frame);
  if (input.size() < kFrameHeaderBytes) return;
  // Hardly any mutation keeps the size field right.
  std::string corrected(input);
  amqp::PutInteger(corrected.data(), static_cast<uint32_t>(input.size() - kSizeFieldBytes));
  CheckFrame(ParseFrame(corrected, 0).frame);
}

}  // namespace
}  // namespace warren::broker::stream_protocol

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  warren::broker::stream_protocol::CheckInput(
      std::string_view(reinterpret_cast<const char*>(data), size));
  return 0;
}
