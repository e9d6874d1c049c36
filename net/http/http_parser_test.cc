#include "net/http/http_parser.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace warren::net {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;
using State = HttpRequestParser::State;

constexpr char kHost[] = "Host: x\r\n";

HttpLimits SmallLimits() {
  HttpLimits limits;
  limits.header_bytes_max = 200;
  limits.body_bytes_max = 10;
  return limits;
}

// Returns the status that refuses the request, or 0.
int StatusOf(const std::string& bytes) {
  const HttpLimits limits = SmallLimits();
  HttpRequestParser parser(limits);
  parser.Parse(bytes);
  if (parser.state() != State::kRefused) return 0;
  EXPECT_NE(parser.fault().text, "") << bytes;
  return parser.fault().status;
}
int StatusOfFields(const std::string& fields) {
  return StatusOf(absl::StrCat("POST / HTTP/1.1\r\n", kHost, fields, "\r\n"));
}

TEST(HttpParserTest, ParsesMethodPathQueryAndHeaders) {
  const HttpLimits limits;
  HttpRequestParser parser(limits);
  const std::string bytes =
      "PATCH /a%2Fb/c?d=e?f HTTP/1.1\r\nHost: x\r\nX-One:  1 \r\nx-one: 2\r\n\r\n";
  EXPECT_EQ(parser.Parse(bytes + "GET"), bytes.size());
  ASSERT_EQ(parser.state(), State::kWhole);
  const HttpRequest& request = parser.request();
  EXPECT_EQ(request.method, "PATCH");
  EXPECT_EQ(request.path, "/a%2Fb/c");
  EXPECT_EQ(request.query, "d=e?f");
  EXPECT_EQ(request.headers.Get("X-ONE"), "1");
  EXPECT_EQ(request.headers.all().size(), 3u);
  EXPECT_TRUE(parser.keeps_open());
}

TEST(HttpParserTest, BodiesHaveALengthOrChunks) {
  const std::string body = "hello wor";
  for (const std::string& bytes :
       {absl::StrCat("PUT / HTTP/1.1\r\n", kHost, "Content-Length: 9\r\n\r\n", body),
        absl::StrCat("PUT / HTTP/1.1\r\n", kHost, "Transfer-Encoding: Chunked\r\n\r\n",
                     "5\r\nhello\r\n4;a=\"b\"\r\n wor\r\n0\r\nTrailer: x\r\n\r\n")}) {
    // Splits the bytes at all positions. The parser's unused bytes are passed again.
    for (size_t step = 1; step <= bytes.size(); ++step) {
      const HttpLimits limits = SmallLimits();
      HttpRequestParser parser(limits);
      std::string left;
      for (size_t at = 0; at < bytes.size(); at += step) {
        EXPECT_NE(parser.state(), State::kWhole);
        left += bytes.substr(at, step);
        left.erase(0, parser.Parse(left));
      }
      ASSERT_EQ(parser.state(), State::kWhole) << step << ": " << parser.fault().text;
      EXPECT_EQ(left, "");
      EXPECT_EQ(parser.request().body, body);
      EXPECT_FALSE(parser.request().headers.Has("Trailer"));
    }
  }
}

// An assertion in Beast fails here, which would end the process.
TEST(HttpParserTest, EmptyChunkedBodyMayArriveByteByByte) {
  const HttpLimits limits;
  HttpRequestParser parser(limits);
  parser.Parse(absl::StrCat("PUT / HTTP/1.1\r\n", kHost, "Transfer-Encoding: chunked\r\n\r\n"));
  std::string left;
  for (const char c : std::string("0\r\n\r\n")) {
    left.push_back(c);
    left.erase(0, parser.Parse(left));
  }
  EXPECT_EQ(parser.state(), State::kWhole);
}

TEST(HttpParserTest, ClientDecidesAboutKeepAlive) {
  const auto keeps_open = [](const std::string& bytes) {
    const HttpLimits limits;
    HttpRequestParser parser(limits);
    parser.Parse(bytes);
    EXPECT_EQ(parser.state(), State::kWhole) << bytes;
    return parser.keeps_open();
  };
  EXPECT_FALSE(keeps_open("GET / HTTP/1.0\r\n\r\n"));
  EXPECT_TRUE(keeps_open("GET / HTTP/1.0\r\nConnection: Keep-Alive\r\n\r\n"));
  EXPECT_FALSE(keeps_open("GET / HTTP/1.1\r\nHost: x\r\nConnection: x, close\r\n\r\n"));
}

TEST(HttpParserTest, AbsoluteTargetIsAccepted) {
  const auto path = [](const std::string& target) {
    const HttpLimits limits;
    HttpRequestParser parser(limits);
    parser.Parse(absl::StrCat("GET ", target, " HTTP/1.1\r\n", kHost, "\r\n"));
    EXPECT_EQ(parser.state(), State::kWhole) << target;
    return absl::StrCat(parser.request().path, "|", parser.request().query);
  };
  EXPECT_EQ(path("http://host:80/a?b"), "/a|b");
  EXPECT_EQ(path("HTTP://host?b"), "/|b");
  EXPECT_EQ(path("https://host"), "/|");
}

TEST(HttpParserTest, RequestSmugglingIsRefused) {
  EXPECT_EQ(StatusOfFields("Content-Length: 1\r\n"), 0);
  // Two lengths.
  EXPECT_EQ(StatusOfFields("Content-Length: 1\r\nTransfer-Encoding: chunked\r\n"), 400);
  EXPECT_EQ(StatusOfFields("Transfer-Encoding: chunked\r\nContent-Length: 1\r\n"), 400);
  EXPECT_EQ(StatusOfFields("Content-Length: 1\r\nContent-Length: 2\r\n"), 400);
  EXPECT_EQ(StatusOfFields("Content-Length: 1\r\nContent-Length: 1\r\n"), 400);
  EXPECT_EQ(StatusOfFields("Content-Length: 1, 1\r\n"), 400);
  // Lengths that servers interpret differently.
  EXPECT_EQ(StatusOfFields("Content-Length: +1\r\n"), 400);
  EXPECT_EQ(StatusOfFields("Content-Length: 0x1\r\n"), 400);
  EXPECT_EQ(StatusOfFields("Content-Length: 1 1\r\n"), 400);
  EXPECT_EQ(StatusOfFields("Content-Length:\r\n"), 400);
  EXPECT_EQ(StatusOfFields("Transfer-Encoding: chunked\r\nTransfer-Encoding: chunked\r\n"), 400);
  EXPECT_EQ(StatusOfFields("Transfer-Encoding: chunked, identity\r\n"), 501);
  EXPECT_EQ(StatusOfFields("Transfer-Encoding: gzip, chunked\r\n"), 501);
  EXPECT_EQ(StatusOfFields("Transfer-Encoding: xchunked\r\n"), 501);
  EXPECT_EQ(StatusOf("POST / HTTP/1.0\r\nTransfer-Encoding: chunked\r\n\r\n"), 400);
  // Names and lines that servers interpret differently.
  EXPECT_EQ(StatusOfFields("Content-Length : 1\r\n"), 400);
  EXPECT_EQ(StatusOfFields(" Content-Length: 1\r\n"), 400);
  EXPECT_EQ(StatusOfFields("X: a\r\n Content-Length: 1\r\n"), 400);
  EXPECT_EQ(StatusOfFields("X: a\nContent-Length: 1\r\n"), 400);
  EXPECT_EQ(StatusOfFields("X: a\rContent-Length: 1\r\n"), 400);
  EXPECT_EQ(StatusOfFields("Host: y\r\n"), 400);
}

TEST(HttpParserTest, AmbiguousChunksAreRefused) {
  const auto status = [](const std::string& body) {
    return StatusOfFields(absl::StrCat("Transfer-Encoding: chunked\r\n\r\n", body));
  };
  EXPECT_EQ(status("1\r\na\r\n0\r\n"), 0);
  EXPECT_EQ(status("0x1\r\na\r\n0\r\n"), 400);
  EXPECT_EQ(status("+1\r\na\r\n0\r\n"), 400);
  EXPECT_EQ(status("\r\n\r\n"), 400);
  EXPECT_EQ(status("-1\r\na\r\n0\r\n"), 400);
  EXPECT_EQ(status("1\r\nab\r\n0\r\n"), 400);
  EXPECT_EQ(status("10000000000000001\r\na\r\n0\r\n"), 400);
  EXPECT_EQ(status("1;a=\"\n\"\r\na\r\n0\r\n"), 400);
  EXPECT_EQ(status("1\na\r\n0\r\n"), 400);
}

TEST(HttpParserTest, LongRequestsAreRefusedEarly) {
  EXPECT_EQ(StatusOf("GET /" + std::string(200, 'x')), 414);
  EXPECT_EQ(StatusOf("GET / HTTP/1.1\r\nX: " + std::string(200, 'x')), 431);
  EXPECT_EQ(StatusOfFields("Content-Length: 11\r\n"), 413);
  EXPECT_EQ(StatusOfFields("Content-Length: 18446744073709551615\r\n"), 413);
  EXPECT_EQ(StatusOfFields("Transfer-Encoding: chunked\r\n\r\n8\r\n12345678\r\n8\r\n"), 413);
  for (const std::string chunk : {"1;", "0\r\nX: "}) {
    EXPECT_EQ(
        StatusOf(absl::StrCat("POST / HTTP/1.1\r\n", kHost, "Transfer-Encoding: chunked\r\n\r\n",
                              chunk, std::string(200, 'x'))),
        431);
  }
}

TEST(HttpParserTest, InvalidRequestsAreRefused) {
  EXPECT_EQ(StatusOf(" "), 400);
  EXPECT_EQ(StatusOf(std::string("\x16\x03\x01", 3)), 400);
  EXPECT_EQ(StatusOf("\r\n\r\n"), 400);
  EXPECT_EQ(StatusOf("GET /\r\n\r\n"), 400);
  EXPECT_EQ(StatusOf("GET x HTTP/1.1\r\n\r\n"), 400);
  EXPECT_EQ(StatusOf("GET /\x80 HTTP/1.1\r\nHost: x\r\n\r\n"), 400);
  EXPECT_EQ(StatusOf("GET / HTTP/1.1\r\n\r\n"), 400);  // Host is missing.
  EXPECT_EQ(StatusOf("GET / HTTP/1.1\r\nno colon\r\n\r\n"), 400);
  EXPECT_EQ(StatusOf("PRI * HTTP/2.0\r\n\r\n"), 505);
  EXPECT_EQ(StatusOf("CONNECT x:80 HTTP/1.1\r\nHost: x\r\n\r\n"), 501);
  EXPECT_EQ(StatusOfFields("Expect: a miracle\r\n"), 417);
}

TEST(HttpParserTest, ResponseHeadContainsTheFraming) {
  HttpResponse response{.status = 404, .headers = {}, .body = ""};
  response.headers.Add("Content-Type", "text/plain");
  const absl::Time date = absl::FromUnixSeconds(784'111'777);
  EXPECT_EQ(HttpHead(response, {.kind = HttpFraming::Kind::kLength, .length = 3}, date),
            "HTTP/1.1 404 Not Found\r\nDate: Sun, 06 Nov 1994 08:49:37 GMT\r\n"
            "Content-Type: text/plain\r\nContent-Length: 3\r\nConnection: keep-alive\r\n\r\n");
  EXPECT_THAT(HttpHead(response, {.kind = HttpFraming::Kind::kChunked, .keeps_open = false}, date),
              HasSubstr("Transfer-Encoding: chunked\r\nConnection: close\r\n\r\n"));
}

// It would take an hour if each call searched all bytes again.
TEST(HttpParserTest, HeadThatArrivesByteByByteIsSearchedOnce) {
  HttpLimits limits;
  limits.header_bytes_max = 1 << 20;
  HttpRequestParser parser(limits);
  std::string bytes = "G";
  while (parser.Parse(bytes) == 0 && bytes.size() < limits.header_bytes_max) bytes += '\r';
  EXPECT_EQ(parser.fault().status, 414);
}

TEST(HttpParserTest, ResponseHeadersCannotInjectFields) {
  HttpResponse response;
  response.headers.Add("Location", "/a\r\nSet-Cookie: x=y");
  response.headers.Add("X: 1\r\nY", "z");
  response.headers.Add("content-length", "5");
  response.headers.Add("X-Good", "yes");
  const std::string head = HttpHead(response, {.length = 1}, absl::UnixEpoch());
  EXPECT_THAT(head, Not(HasSubstr("Set-Cookie")));
  EXPECT_THAT(head, Not(HasSubstr("Y: z")));
  EXPECT_THAT(head, Not(HasSubstr("content-length")));
  EXPECT_THAT(head, HasSubstr("\r\nX-Good: yes\r\n"));
}

}  // namespace
}  // namespace warren::net
