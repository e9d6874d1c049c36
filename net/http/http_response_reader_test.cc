#include "net/http/http_response_reader.h"

#include "gtest/gtest.h"

namespace warren::net {
namespace {

using ReaderState = HttpResponseReader::State;

struct ResponseExample {
  const char* text;
  ReaderState state;
  int status = 0;
  bool keeps_open = false;
};

class HttpResponseReaderTest : public ::testing::TestWithParam<ResponseExample> {};

TEST_P(HttpResponseReaderTest, ReadsTheStatusHoweverTheBytesArrive) {
  const std::string_view text = GetParam().text;
  for (size_t piece = 1; piece <= text.size(); piece = piece * 2 + 1) {
    HttpResponseReader reader;
    for (size_t at = 0; at < text.size(); at += piece) reader.Parse(text.substr(at, piece));
    reader.OnEnd();
    EXPECT_EQ(reader.state(), GetParam().state) << text << " in pieces of " << piece;
    EXPECT_EQ(reader.status(), GetParam().status) << text;
    EXPECT_EQ(reader.keeps_open(), GetParam().keeps_open) << text;
  }
}

TEST(HttpResponseBodyTest, JoinsTheChunksOfABody) {
  std::string body;
  HttpResponseReader reader(&body);
  reader.Parse("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n3\r\nab");
  reader.Parse("c\r\n1\r\nd\r\n0\r\n\r\n");
  EXPECT_EQ(reader.state(), ReaderState::kWhole);
  EXPECT_EQ(body, "abcd");
}

INSTANTIATE_TEST_SUITE_P(
    Examples, HttpResponseReaderTest,
    ::testing::Values(
        ResponseExample{"HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\nabc", ReaderState::kWhole, 200,
                        true},
        ResponseExample{"HTTP/1.1 204 No Content\r\n\r\n", ReaderState::kWhole, 204, true},
        ResponseExample{"HTTP/1.1 503 Down\r\nConnection: close\r\nContent-Length: 0\r\n\r\n",
                        ReaderState::kWhole, 503, false},
        ResponseExample{
            "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n0\r\n\r\n",
            ReaderState::kWhole, 200, true},
        ResponseExample{
            "HTTP/1.1 103 Early Hints\r\n\r\nHTTP/1.1 201 Created\r\nContent-Length: 0\r\n\r\n",
            ReaderState::kWhole, 201, true},
        ResponseExample{"HTTP/1.0 200 OK\r\n\r\nuntil the end", ReaderState::kWhole, 200, false},
        ResponseExample{"HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\nab", ReaderState::kMalformed},
        ResponseExample{"HTTP/1.1 200 OK\r\n", ReaderState::kMalformed},
        ResponseExample{"SSH-2.0-OpenSSH_9.2\r\n", ReaderState::kMalformed}));

}  // namespace
}  // namespace warren::net
