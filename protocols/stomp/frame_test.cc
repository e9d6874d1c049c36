#include "protocols/stomp/frame.h"

#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace warren::broker::stomp {
namespace {

using ::testing::HasSubstr;
using namespace std::string_literals;

struct Parsed {
  std::vector<Frame> frames;
  std::string error;
};

Parsed ParseAll(std::string_view text, size_t piece = SIZE_MAX, uint64_t bytes_max = 100'000) {
  Parsed parsed;
  FrameParser parser;
  while (!text.empty()) {
    const base::Bytes input = base::Bytes::Copy(text.substr(0, piece));
    text.remove_prefix(input.size());
    for (size_t at = 0; at < input.size();) {
      const FrameParser::Result result = parser.Parse(input, &at, bytes_max);
      if (result == FrameParser::Result::kMalformed) return {parsed.frames, parser.error()};
      if (result == FrameParser::Result::kFrame) parsed.frames.push_back(parser.Take());
    }
  }
  return parsed;
}

TEST(StompFrameTest, ResultDoesNotDependOnHowTheBytesArrive) {
  const std::string text =
      "\n\r\nSEND\r\na\\cb:c\\n\\r\\\\:d\r\ncontent-length:3\r\n\r\nx\0y\0\nSEND\nk: 1\nk:2\n\nplain\0"s;
  for (size_t piece = 1; piece <= text.size(); ++piece) {
    const Parsed parsed = ParseAll(text, piece);
    ASSERT_EQ(parsed.frames.size(), 2u) << piece << parsed.error;
    EXPECT_EQ(parsed.frames[0].Get("a:b"), "c\n\r\\:d");
    EXPECT_EQ(parsed.frames[0].body.view(), "x\0y"s);
    EXPECT_EQ(parsed.frames[1].Get("k"), " 1");
    EXPECT_EQ(parsed.frames[1].body.view(), "plain");
  }
}

TEST(StompFrameTest, NulsBetweenFramesAreSkipped) {
  const std::string text = "\0SEND\n\na\0\0\n\0\0\r\n\0SEND\ncontent-length:1\n\nb\0\0"s;
  for (size_t piece = 1; piece <= text.size(); ++piece) {
    const Parsed parsed = ParseAll(text, piece);
    EXPECT_EQ(parsed.error, "") << piece;
    ASSERT_EQ(parsed.frames.size(), 2u) << piece;
    EXPECT_EQ(parsed.frames[1].body.view(), "b");
  }
}

TEST(StompFrameTest, ConnectHasNoEscapes) {
  EXPECT_EQ(ParseAll("CONNECT\npasscode:a\\tb\n\n\0"s).frames.at(0).Get("passcode"), "a\\tb");
}

TEST(StompFrameTest, MalformedFramesAreRefused) {
  for (const std::string& rest :
       {"a:\\t\n\n\0"s, "a:b\\\n\n\0"s, "colon\n\n\0"s, "a:\xff\n\n\0"s, "a:b\0"s,
        "content-length:-1\n\n\0"s, "content-length:\n\n\0"s, "content-length:1\n\nab\0"s}) {
    EXPECT_NE(ParseAll("SEND\n" + rest).error, "") << rest;
  }
}

TEST(StompFrameTest, LargeFrameIsRefusedBeforeItEnds) {
  const std::string filler(101, 'x');
  for (const std::string& text :
       {filler, "SEND\n\n" + filler, "SEND\ncontent-length:18446744073709551615\n\n"s}) {
    EXPECT_THAT(ParseAll(text, 7, 100).error, HasSubstr("larger than the maximum of 100"));
  }
  EXPECT_EQ(ParseAll(std::string(1000, '\n'), 7, 100).error, "");  // Heartbeats do not count.
}

TEST(StompFrameTest, NumberOfHeadersIsLimited) {
  std::string text = "SEND\n";
  for (size_t i = 0; i <= FrameParser::kHeadersMax; ++i) text += std::to_string(i) + ":\n";
  EXPECT_THAT(ParseAll(text).error, HasSubstr("headers"));
}

TEST(StompFrameTest, HeadersAreEscapedOrLeftOut) {
  std::string head;
  AppendHeader("a:b", "c\n", &head);
  AppendHeader("nul", "a\0b"s, &head);
  AppendHeader("binary", "\xff", &head);
  EXPECT_EQ(head, "a\\cb:c\\n\n");
}

TEST(StompFrameTest, OutputIsSplitIntoFrames) {
  const std::string frame = "MESSAGE\ncontent-length:3\n\n\0\n\n\0\n"s;
  EXPECT_EQ(SizeOfSentFrame(frame + frame), frame.size());
  EXPECT_EQ(SizeOfSentFrame("\n" + frame), 1u);
  EXPECT_EQ(SizeOfSentFrame("RECEIPT\n\n\0\n"s + frame), 11u);
}

}  // namespace
}  // namespace warren::broker::stomp
