#include "formats/stream/chunk.h"

#include <string>

#include "gtest/gtest.h"

#include "formats/stream/chunk_builder.h"
#include "tests/support/hex.h"

namespace warren::stream {
namespace {

using ::warren::testing::FromHex;

// As sent by RabbitMQ.
constexpr std::string_view kHelloMessage = "005375a00568656c6c6f";
constexpr std::string_view kHelloHeader =
    "50 00 0001 00000001 000001a2969d8695 0000000000000001 0000000000000000 "
    "7b2fd042 0000000e 0000000b 00 000000";

// Returns the offset and the bytes of each message; the chunk starts at offset 10.
std::string RecordsOf(std::string_view hex) {
  const std::string data = FromHex(hex);
  std::string text;
  RecordReader reader(Offset(10), data);
  while (const std::optional<Record> record = reader.Next()) {
    text += std::to_string(record->offset.value()) + std::string(record->message) + " ";
  }
  return text;
}

TEST(ChunkTest, BuilderMakesTheChunkThatRabbitMqSends) {
  ChunkBuilder builder({});
  builder.AddMessage(FromHex("005375a005"), base::BytesChain(base::Bytes::Copy("hello")));
  BuiltChunk chunk = builder.Finish();
  chunk.header.timestamp = {0x1a2969d8695};
  chunk.header.epoch = 1;
  chunk.header.trailer_bytes = 11;

  std::string header(kChunkHeaderBytes, '?');
  PutChunkHeader(header.data(), chunk.header);
  EXPECT_EQ(header, FromHex(kHelloHeader));
  EXPECT_EQ(ParseChunkHeader(header), chunk.header);
  EXPECT_EQ(chunk.data, FromHex("0000000a") + FromHex(kHelloMessage));
  EXPECT_TRUE(chunk.filter.empty());
}

TEST(ChunkTest, SubBatchIsOneEntryWithSeveralRecords) {
  const std::string one = FromHex("0000000a") + FromHex(kHelloMessage);
  const std::string two = one + one;
  const Entry entry = {two, SubBatch{Compression::kNone, 2, 28}};
  ChunkBuilder builder({});
  builder.Add(entry);
  const BuiltChunk chunk = builder.Finish();

  EXPECT_EQ(chunk.data, FromHex("80 0002 0000001c 0000001c") + two);
  EXPECT_EQ(chunk.header.entries, 1);
  EXPECT_EQ(chunk.header.next_offset(), Offset(2));
  EXPECT_EQ(EntryReader(chunk.data.view()).Next(), entry);
}

TEST(ChunkTest, BuilderIsFullBySizeOrByCountButTakesOneLargeEntry) {
  ChunkBuilder small({.data_bytes_max = 10});
  EXPECT_TRUE(small.HasRoomFor(1000));
  small.Add({"a"});
  EXPECT_TRUE(small.HasRoomFor(5));
  EXPECT_FALSE(small.HasRoomFor(6));

  ChunkBuilder large({});
  while (large.HasRoomFor(kMessagePrefixBytes)) large.Add({""});
  EXPECT_EQ(large.Finish().header.entries, UINT16_MAX);
}

TEST(ChunkTest, BuilderStartsAgainAfterFinish) {
  ChunkBuilder builder({.filter_bytes = 32});
  builder.Add({"a"}, "emea");
  EXPECT_EQ(builder.Finish().header.filter_bytes, 32);
  builder.Add({"b"});
  const BuiltChunk second = builder.Finish();
  EXPECT_EQ(second.header.records, 1u);
  EXPECT_EQ(second.header.filter_bytes, 0);
  EXPECT_TRUE(IsIntact(second.header, second.data.view()));
}

TEST(ChunkTest, ParseChunkNeedsAllPartsAndAKnownHeader) {
  std::string bytes(kChunkHeaderBytes, '?');
  PutChunkHeader(bytes.data(), {.data_bytes = 2, .trailer_bytes = 3, .filter_bytes = 1});
  bytes += "fddttt";
  const std::optional<Chunk> chunk = ParseChunk(bytes);
  ASSERT_TRUE(chunk);
  EXPECT_EQ(chunk->filter, "f");
  EXPECT_EQ(chunk->data, "dd");
  EXPECT_EQ(chunk->trailer, "ttt");
  for (size_t size = 0; size < bytes.size(); ++size)
    EXPECT_FALSE(ParseChunk(bytes.substr(0, size)));
  EXPECT_FALSE(ParseChunk(FromHex("5100") + bytes.substr(2)));
  EXPECT_FALSE(ParseChunk(FromHex("5003") + bytes.substr(2)));
}

TEST(ChunkTest, IsIntactChecksCrcAndCounts) {
  const std::string data = FromHex("0000000a") + FromHex(kHelloMessage);
  const ChunkHeader header = *ParseChunkHeader(FromHex(kHelloHeader));
  EXPECT_TRUE(IsIntact(header, data));
  EXPECT_FALSE(IsIntact(header, data.substr(0, 13) + "!"));
  ChunkHeader wrong = header;
  wrong.records = 2;
  EXPECT_FALSE(IsIntact(wrong, data));
  const std::string cut = data + FromHex("00");
  EXPECT_FALSE(IsIntact({.entries = 1, .records = 1, .crc = Crc32(cut), .data_bytes = 15}, cut));
}

TEST(ChunkTest, RecordReaderUnpacksSubBatchesAndSkipsCompressedOnes) {
  EXPECT_EQ(RecordsOf("0000000161 80 0002 0000000a 0000000a 0000000162 0000000163 "
                      "90 0003 0000000c 00000005 0000000178 0000000164"),
            "10a 11b 12c 16d ");
}

TEST(ChunkTest, ContentOfASubBatchCannotShiftOffsets) {
  // Too many messages, too few, a truncated one, and a sub-batch within a sub-batch.
  EXPECT_EQ(RecordsOf("80 0001 0000000a 0000000a 0000000161 0000000162 0000000163"), "10a 11c ");
  EXPECT_EQ(RecordsOf("80 0003 0000000c 00000005 0000000161 0000000163"), "10a 13c ");
  EXPECT_EQ(RecordsOf("80 0001 00000005 00000005 0000000261 0000000163"), "11c ");
  EXPECT_EQ(RecordsOf("80 0001 0000000b 0000000b 8000090000002400000000 0000000163"), "11c ");
}

}  // namespace
}  // namespace warren::stream
