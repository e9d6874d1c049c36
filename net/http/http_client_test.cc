#include "net/http_client.h"

#include <arpa/inet.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <string>
#include <thread>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace warren::net {
namespace {

class HttpClientTest : public ::testing::Test {
 protected:
  HttpClientTest() {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof(address);
    auto* const any = reinterpret_cast<sockaddr*>(&address);
    EXPECT_EQ(bind(listener_, any, size) | listen(listener_, 8), 0);
    EXPECT_EQ(getsockname(listener_, any, &size), 0);
    url_ = absl::StrCat("http://127.0.0.1:", ntohs(address.sin_port), "/path?password=canary");
  }
  ~HttpClientTest() override { close(listener_); }

  // Sends the call to a server that answers with these bytes, and returns the result.
  absl::StatusOr<HttpReply> Exchange(const std::string& answer, HttpCall call = {}) {
    call.url = url_;
    request_.clear();
    std::thread server([&, end = "\r\n\r\n" + call.body] {
      const int connection = accept(listener_, nullptr, nullptr);
      for (char c = 0; !request_.ends_with(end) && read(connection, &c, 1) == 1;) request_ += c;
      send(connection, answer.data(), answer.size(), MSG_NOSIGNAL);
      close(connection);
    });
    absl::StatusOr<HttpReply> result = client_.SendAndWait(std::move(call));
    server.join();
    return result;
  }

  const int listener_ = socket(AF_INET, SOCK_STREAM, 0);
  std::string url_;
  std::string request_;
  HttpClient client_;
};

TEST_F(HttpClientTest, SendsFieldsAndBodyAndReadsTheReply) {
  const auto reply = Exchange(
      "HTTP/1.1 201 x\r\nX-Index: 7 \r\nTransfer-Encoding: chunked\r\n\r\n2\r\nok\r\n0\r\n\r\n",
      {.method = "PUT", .fields = {{"A", "b"}, {"Empty", ""}}, .body = "body"});
  ASSERT_TRUE(reply.ok()) << reply.status();
  EXPECT_EQ(reply->status, 201);
  EXPECT_EQ(reply->body, "ok");
  EXPECT_EQ(reply->Field("x-index"), "7");
  EXPECT_THAT(request_, ::testing::StartsWith("PUT /path?password=canary HTTP/1.1\r\n"));
  EXPECT_THAT(request_, ::testing::HasSubstr("\r\nA: b\r\nEmpty:\r\n"));
}

TEST_F(HttpClientTest, NamesNoContentTypeAndNeedsNoBodyIfNoneIsWanted) {
  const auto reply = Exchange("HTTP/1.1 200 x\r\nContent-Length: 9\r\n\r\ncut",
                              {.method = "POST", .body = "body", .reply_bytes_max = 0});
  ASSERT_TRUE(reply.ok()) << reply.status();
  EXPECT_EQ(reply->status, 200);
  EXPECT_THAT(request_, ::testing::Not(::testing::HasSubstr("Content-Type")));
}

TEST_F(HttpClientTest, DoesNotFollowRedirects) {
  const auto reply = Exchange("HTTP/1.1 302 x\r\nLocation: /other\r\nContent-Length: 0\r\n\r\n");
  ASSERT_TRUE(reply.ok()) << reply.status();
  EXPECT_EQ(reply->status, 302);
}

TEST_F(HttpClientTest, IncompleteLongAndInvalidAnswersAreErrorsWithoutTheUrl) {
  const std::string ok = "HTTP/1.1 200 x\r\n";
  for (const std::string& answer :
       {std::string(), std::string("nonsense\r\n\r\n"), ok + "Content-Length: 9\r\n\r\nallow",
        ok + "\r\n" + std::string(101, 'a'), ok + "A: " + std::string(70'000, 'a') + "\r\n\r\n"}) {
    const absl::Status status = Exchange(answer, {.reply_bytes_max = 100}).status();
    EXPECT_TRUE(absl::IsUnavailable(status)) << status << " for " << answer.substr(0, 50);
    EXPECT_THAT(status.ToString(), ::testing::Not(::testing::HasSubstr("canary")));
  }
}

TEST_F(HttpClientTest, RefusesForbiddenAddressesOtherSchemesAndLineEnds) {
  const auto forbid = [](const std::string& address) { return absl::UnavailableError(address); };
  EXPECT_EQ(client_.SendAndWait({.url = url_, .may_connect = forbid}).status().message(),
            "127.0.0.1");
  EXPECT_FALSE(client_.SendAndWait({.url = "file:///etc/passwd"}).ok());
  EXPECT_EQ(client_.SendAndWait({.url = url_, .fields = {{"A", "b\r\nC: d"}}}).status().message(),
            "the field A contains a line end");
}

TEST_F(HttpClientTest, SilentServerDelaysOnlyItsOwnCallUntilStop) {
  absl::Status first;
  client_.Send({.url = url_, .timeout = absl::Hours(1)},
               [&first](const absl::StatusOr<HttpReply>& reply) { first = reply.status(); });
  EXPECT_TRUE(absl::IsDeadlineExceeded(
      client_.SendAndWait({.url = url_, .timeout = absl::Milliseconds(20)}).status()));
  client_.Stop();
  EXPECT_TRUE(absl::IsCancelled(first));
  EXPECT_TRUE(absl::IsCancelled(client_.SendAndWait({.url = url_}).status()));
}

TEST(EncodeFormTest, EscapesSeparators) {
  EXPECT_EQ(EncodeForm({{"a", "x y+%20"}, {"b.c", "&=/"}}), "a=x+y%2B%2520&b.c=%26%3D%2F");
}

}  // namespace
}  // namespace warren::net
