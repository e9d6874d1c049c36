#include "protocols/output_queue.h"

#include <cstring>
#include <string>

#include "gtest/gtest.h"

namespace warren::broker {
namespace {

void Write(OutputQueue& output, std::string_view text) {
  std::memcpy(output.Extend(text.size()), text.data(), text.size());
}

TEST(OutputQueueTest, KeepsTheOrderOfCopiedAndSharedData) {
  OutputQueue output;
  const base::Bytes body = base::Bytes::Copy(std::string(5000, 'b'));
  Write(output, "head ");
  output.AppendSlice(body);
  Write(output, " end");
  EXPECT_EQ(output.size(), 5009u);
  base::BytesChain out;
  output.MoveTo(&out);
  EXPECT_EQ(out, "head " + std::string(5000, 'b') + " end");
  EXPECT_EQ(out.pieces()[1].data(), body.data());
  EXPECT_TRUE(output.empty());
}

TEST(OutputQueueTest, GrowsOverManyBlocks) {
  OutputQueue output;
  std::string all;
  for (int i = 0; i < 20'000; ++i) {
    const std::string text = std::to_string(i) + ",";
    Write(output, text);
    all += text;
  }
  base::BytesChain out;
  output.MoveTo(&out);
  EXPECT_EQ(out, all);
  EXPECT_LT(out.pieces().size(), 10u);
}

TEST(OutputQueueTest, AppendsToExistingData) {
  OutputQueue output;
  Write(output, "second");
  base::BytesChain out(base::Bytes::Copy("first "));
  output.MoveTo(&out);
  EXPECT_EQ(out, "first second");
}

}  // namespace
}  // namespace warren::broker
