#include "protocols/amqp091/content_assembler.h"

#include <string>

#include "gtest/gtest.h"

#include "amqp/properties.h"
#include "amqp/wire.h"

namespace warren::broker::amqp091 {
namespace {

std::string Header(uint64_t body_size, uint16_t class_id = amqp::kBasicClass) {
  std::string bytes(14, '\0');
  char* at = amqp::PutInteger(bytes.data(), class_id);
  amqp::PutInteger(at + 2, body_size);
  return bytes;
}

class ContentAssemblerTest : public ::testing::Test {
 protected:
  void Begin() { content_.Begin({.exchange = "x", .routing_key = "k"}); }
  amqp::ReplyCode TakeBody(std::string_view body) {
    const base::Bytes chunk = base::Bytes::Copy("frame" + std::string(body) + "end");
    const auto result = content_.TakeBody(chunk.view().substr(5, body.size()), chunk);
    whole_ = result.whole;
    return result.error ? result.error->code : amqp::ReplyCode::kSuccess;
  }
  amqp::ReplyCode TakeHeader(const std::string& payload) {
    const auto result =
        content_.TakeHeader(payload, {.message_bytes = 1000, .properties_bytes = 100});
    whole_ = result.whole;
    return result.error ? result.error->code : amqp::ReplyCode::kSuccess;
  }

  ContentAssembler content_;
  bool whole_ = false;
};

TEST_F(ContentAssemblerTest, AssemblesBodies) {
  Begin();
  EXPECT_EQ(TakeHeader(Header(6)), amqp::ReplyCode::kSuccess);
  EXPECT_FALSE(whole_);
  EXPECT_EQ(TakeBody("abc"), amqp::ReplyCode::kSuccess);
  EXPECT_EQ(TakeBody(""), amqp::ReplyCode::kSuccess);
  EXPECT_FALSE(whole_);
  EXPECT_EQ(TakeBody("def"), amqp::ReplyCode::kSuccess);
  EXPECT_TRUE(whole_);
  EXPECT_EQ(content_.message().body, "abcdef");
  EXPECT_EQ(content_.message().exchange, "x");
  EXPECT_EQ(content_.state(), ContentAssembler::State::kIdle);
}

// A slice of one byte would keep the whole read buffer: 16 MiB in frames of one byte used gigabytes
// of memory.
TEST_F(ContentAssemblerTest, SmallPiecesAreCopiedTogether) {
  Begin();
  TakeHeader(Header(1000));
  const base::Bytes chunk = base::Bytes::Copy(std::string(100'000, 'x'));
  for (size_t i = 0; i < 1000; ++i) content_.TakeBody(chunk.view().substr(i * 9, 1), chunk);
  EXPECT_EQ(content_.message().body, std::string(1000, 'x'));
  ASSERT_EQ(content_.message().body.pieces().size(), 1u);
  const char* const at = content_.message().body.pieces()[0].data();
  EXPECT_TRUE(at < chunk.data() || at >= chunk.data() + chunk.size());
  content_.Forget();
  EXPECT_TRUE(content_.message().body.empty());
}

TEST_F(ContentAssemblerTest, LargePiecesAreNotCopied) {
  Begin();
  content_.TakeHeader(Header(260'000), {.message_bytes = 1'000'000, .properties_bytes = 100});
  const base::Bytes chunk = base::Bytes::Copy(std::string(140'000, 'x'));
  content_.TakeBody(chunk.view().substr(0, 130'000), chunk);
  content_.TakeBody(chunk.view().substr(0, 10), chunk);
  content_.TakeBody(chunk.view().substr(0, 129'990), chunk);
  ASSERT_EQ(content_.message().body.pieces().size(), 3u);
  EXPECT_EQ(content_.message().body.pieces()[0].data(), chunk.data());
  EXPECT_EQ(content_.message().body, std::string(260'000, 'x'));
}

TEST_F(ContentAssemblerTest, EmptyMessageIsCompleteWithItsHeader) {
  Begin();
  EXPECT_EQ(TakeHeader(Header(0)), amqp::ReplyCode::kSuccess);
  EXPECT_TRUE(whole_);
}

// CVE-2026-67235: each body frame was within the limit, but their sum was not checked.
TEST_F(ContentAssemblerTest, BodyLongerThanAnnouncedIsRefused) {
  Begin();
  TakeHeader(Header(4));
  TakeBody("abc");
  EXPECT_EQ(TakeBody("de"), amqp::ReplyCode::kFrameError);
}

TEST_F(ContentAssemblerTest, OversizedBodyIsRefusedByItsHeader) {
  Begin();
  const auto result =
      content_.TakeHeader(Header(1001), {.message_bytes = 1000, .properties_bytes = 100});
  ASSERT_TRUE(result.error);
  EXPECT_EQ(result.error->text,
            "PRECONDITION_FAILED - message size 1001 is larger than configured max size 1000");
  EXPECT_EQ(result.error->scope, amqp::ReplyScope::kChannel);
}

// Otherwise, a message could not be delivered any more after a broker has added headers to it.
TEST_F(ContentAssemblerTest, LargePropertiesAreRefused) {
  const auto take = [this](size_t own, size_t added) {
    amqp::Properties properties;
    properties.headers = {{"mine", std::string(own, 'm')}, {"x-death", std::string(added, 'd')}};
    std::string payload = Header(0);
    payload.resize(12);  // Without the empty properties.
    Begin();
    return content_
        .TakeHeader(payload + properties.Encode(),
                    {.message_bytes = 1000, .properties_bytes = 200, .added_bytes = 100})
        .whole;
  };
  EXPECT_TRUE(take(100, 50));
  EXPECT_FALSE(take(200, 0));
  EXPECT_TRUE(take(100, 100));
  EXPECT_FALSE(take(100, 300));
}

TEST_F(ContentAssemblerTest, FramesOutOfOrderAreUnexpected) {
  EXPECT_EQ(TakeHeader(Header(1)), amqp::ReplyCode::kUnexpectedFrame);
  EXPECT_EQ(TakeBody("a"), amqp::ReplyCode::kUnexpectedFrame);
  Begin();
  EXPECT_EQ(TakeBody("a"), amqp::ReplyCode::kUnexpectedFrame);
  EXPECT_EQ(TakeHeader(Header(1, 50)), amqp::ReplyCode::kUnexpectedFrame);
}

TEST_F(ContentAssemblerTest, TruncatedHeaderIsAFrameError) {
  Begin();
  EXPECT_EQ(TakeHeader("short"), amqp::ReplyCode::kFrameError);
}

}  // namespace
}  // namespace warren::broker::amqp091
