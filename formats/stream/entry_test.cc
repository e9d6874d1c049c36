#include "formats/stream/entry.h"

#include <string>

#include "gtest/gtest.h"

#include "tests/support/hex.h"

namespace warren::stream {
namespace {

TEST(ChunkEntryTest, CompressionIsInTheFirstByte) {
  const Entry entry = {"z", SubBatch{Compression::kZstd, 258, 2000}};
  std::string bytes(entry.EncodedSize(), '?');
  PutEntry(bytes.data(), entry);
  EXPECT_EQ(bytes, testing::FromHex("c0 0102 000007d0 00000001 7a"));
  for (size_t size = 0; size <= bytes.size(); ++size) {
    amqp::WireReader reader(std::string_view(bytes).substr(0, size));
    EXPECT_EQ(ReadEntry(&reader) == entry, size == bytes.size());
    EXPECT_EQ(reader.ok(), size == bytes.size());
  }
}

TEST(ChunkEntryTest, NumbersOfASubBatchMustBePlausible) {
  constexpr uint32_t kMax = kSubBatchUncompressedBytesMax;
  EXPECT_TRUE(IsAcceptable({""}));
  EXPECT_TRUE(IsAcceptable({"z", SubBatch{Compression::kGzip, 2, 8}}));
  EXPECT_TRUE(IsAcceptable({"z", SubBatch{Compression::kZstd, 1, kMax}}));
  EXPECT_FALSE(IsAcceptable({"z", SubBatch{Compression::kGzip, 1, kMax + 1}}));
  EXPECT_FALSE(IsAcceptable({"z", SubBatch{Compression::kGzip, 0, 8}}));
  EXPECT_FALSE(IsAcceptable({"z", SubBatch{Compression::kGzip, 2, 7}}));
  EXPECT_FALSE(IsAcceptable({"z", SubBatch{Compression{5}, 1, 8}}));
  EXPECT_FALSE(IsAcceptable({"", SubBatch{Compression::kGzip, 1, 8}}));
}

}  // namespace
}  // namespace warren::stream
