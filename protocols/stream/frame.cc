#include "protocols/stream/frame.h"

#include "amqp/wire.h"
#include "base/check.h"

namespace warren::broker::stream_protocol {
namespace {

constexpr uint16_t kResponseBit = 0x8000;

}  // namespace

FrameResult ParseFrame(std::string_view bytes, uint32_t frame_bytes_max) {
  if (bytes.size() < kSizeFieldBytes) return {FrameStatus::kNeedMore, kSizeFieldBytes};
  amqp::WireReader reader(bytes);
  const uint32_t stated = reader.Long();
  const size_t size = kSizeFieldBytes + stated;
  if (frame_bytes_max != 0 && stated > frame_bytes_max) return {FrameStatus::kTooLarge, size};
  if (size < kFrameHeaderBytes) return {FrameStatus::kTooSmall, size};
  if (bytes.size() < size) return {FrameStatus::kNeedMore, size};
  const uint16_t key = reader.Short();
  const CommandId id = {.key = static_cast<Key>(key & ~kResponseBit),
                        .is_response = (key & kResponseBit) != 0,
                        .version = reader.Short()};
  return {FrameStatus::kFrame, size, {id, reader.View(size - kFrameHeaderBytes)}};
}

bool MayBeRequest(std::string_view bytes, Key key) {
  if (bytes.size() < kSizeFieldBytes + sizeof(Key)) return true;
  return amqp::WireReader(bytes.substr(kSizeFieldBytes)).Short() == static_cast<uint16_t>(key);
}

char* PutFrameHeader(char* out, CommandId id, size_t fields_bytes) {
  const size_t stated = kFrameHeaderBytes - kSizeFieldBytes + fields_bytes;
  WARREN_CHECK(stated <= UINT32_MAX);
  const auto key = static_cast<uint16_t>(id.key);
  out = amqp::PutInteger(out, static_cast<uint32_t>(stated));
  out = amqp::PutInteger(out, static_cast<uint16_t>(id.is_response ? key | kResponseBit : key));
  return amqp::PutInteger(out, id.version);
}

}  // namespace warren::broker::stream_protocol
