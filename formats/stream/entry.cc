#include "formats/stream/entry.h"

#include "base/check.h"

namespace warren::stream {
namespace {

constexpr uint8_t kSubBatchBit = 0x80;

}  // namespace

Entry ReadEntry(amqp::WireReader* reader) {
  if (reader->rest().empty() || (reader->rest()[0] & kSubBatchBit) == 0) {
    return {.data = reader->LongString()};
  }
  const SubBatch batch = {.compression = static_cast<Compression>(reader->Octet() >> 4 & 7),
                          .records = reader->Short(),
                          .uncompressed_bytes = reader->Long()};
  return {.data = reader->LongString(), .sub_batch = batch};
}

char* PutEntry(char* out, const Entry& entry) {
  WARREN_CHECK(entry.data.size() <= (entry.sub_batch ? UINT32_MAX : kMessageBytesMax));
  if (const std::optional<SubBatch>& batch = entry.sub_batch) {
    *out++ = static_cast<char>(kSubBatchBit | static_cast<uint8_t>(batch->compression) << 4);
    out = amqp::PutInteger(out, batch->records);
    out = amqp::PutInteger(out, batch->uncompressed_bytes);
  }
  return amqp::PutLongString(out, entry.data);
}

bool IsAcceptable(const Entry& entry) {
  if (!entry.sub_batch) return true;
  const SubBatch& batch = *entry.sub_batch;
  return batch.compression <= Compression::kZstd && batch.records > 0 &&
         batch.uncompressed_bytes <= kSubBatchUncompressedBytesMax &&
         kMessagePrefixBytes * batch.records <= batch.uncompressed_bytes &&
         (batch.compression == Compression::kNone || !entry.data.empty());
}

}  // namespace warren::stream
