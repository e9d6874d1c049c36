#include "management/http/reply.h"

#include "gtest/gtest.h"

#include "base/text/utf8.h"

namespace warren::management {
namespace {

TEST(ReplyTest, InvalidUtf8IsReplaced) {
  constexpr char kReplacement[] = "\xEF\xBF\xBD";
  EXPECT_EQ(base::ToValidUtf8("plain"), "plain");
  EXPECT_EQ(base::ToValidUtf8("\xC3\xBC \xE2\x82\xAC \xF0\x9F\x90\x87"),
            "\xC3\xBC \xE2\x82\xAC \xF0\x9F\x90\x87");
  EXPECT_EQ(base::ToValidUtf8("a\xFF"
                              "b"),
            std::string("a") + kReplacement + "b");
  EXPECT_EQ(base::ToValidUtf8("\xC3"), kReplacement);
  EXPECT_EQ(base::ToValidUtf8("\xC0\x80"), std::string(kReplacement) + kReplacement);
  EXPECT_EQ(base::ToValidUtf8("\xED\xA0\x80").size(), 9U);  // Half of a surrogate pair.
}

TEST(ReplyTest, RefusedRequestsGetJson) {
  const net::HttpResponse too_large = RefuseRequest(413, "the body is longer than 5 bytes");
  EXPECT_EQ(too_large.status, 400);  // As in RabbitMQ.
  EXPECT_EQ(too_large.body,
            R"({"error":"bad_request","reason":"Exceeded HTTP request body size limit"})");
  const net::HttpResponse late = RefuseRequest(503, "too late");
  EXPECT_EQ(late.status, 503);
  EXPECT_EQ(late.body, R"({"error":"service_unavailable","reason":"too late"})");
}

TEST(ReplyTest, ReplyCodeNamesAreRemoved) {
  EXPECT_EQ(WithoutCode("NOT_FOUND - no queue 'q'"), "no queue 'q'");
  EXPECT_EQ(WithoutCode("the queue - it is gone"), "the queue - it is gone");
  EXPECT_EQ(WithoutCode(" - "), " - ");
}

}  // namespace
}  // namespace warren::management
