#include "protocols/stream/frame.h"

#include <string>

#include "gtest/gtest.h"

#include "tests/support/hex.h"

namespace warren::broker::stream_protocol {
namespace {

using ::warren::testing::FromHex;

TEST(StreamFrameTest, WaitsForTheWholeFrameAndIgnoresLaterBytes) {
  const std::string bytes = FromHex("00000006 8007 0002 6869 ffff");
  for (size_t size = 0; size < 10; ++size) {
    const FrameResult result = ParseFrame(bytes.substr(0, size), 0);
    EXPECT_EQ(result.status, FrameStatus::kNeedMore);
    EXPECT_EQ(result.size, size < 4 ? 4u : 10u);
  }
  const FrameResult result = ParseFrame(bytes, 0);
  EXPECT_EQ(result.status, FrameStatus::kFrame);
  EXPECT_EQ(result.size, 10u);
  EXPECT_EQ(result.frame.id, (CommandId{Key::kSubscribe, true, 2}));
  EXPECT_EQ(result.frame.fields, "hi");
}

TEST(StreamFrameTest, RefusesASizeBeforeTheFrameArrives) {
  EXPECT_EQ(ParseFrame(FromHex("00002000"), 8192).status, FrameStatus::kNeedMore);
  EXPECT_EQ(ParseFrame(FromHex("00002001"), 8192).status, FrameStatus::kTooLarge);
  EXPECT_EQ(ParseFrame(FromHex("ffffffff"), 0).status, FrameStatus::kNeedMore);
  EXPECT_EQ(ParseFrame(FromHex("00000003"), 0).status, FrameStatus::kTooSmall);
}

}  // namespace
}  // namespace warren::broker::stream_protocol
