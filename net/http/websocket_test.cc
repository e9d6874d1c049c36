#include "net/http/websocket.h"

#include <string>
#include <utility>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace warren::net {
namespace {

using ::testing::HasSubstr;
using ::testing::StartsWith;
using namespace std::string_literals;

struct EchoState {
  std::string certificate_name;
  bool is_paused = false;
  size_t bytes_min = 0;
  bool is_over = false;
};

class Echo final : public Conversation {
 public:
  explicit Echo(const EchoState* state) : state_(*state) {}
  Taken OnBytes(const base::Bytes& bytes) override {
    if (bytes.size() < state_.bytes_min)
      return {.consumed = 0, .wanted = state_.bytes_min - bytes.size()};
    output_.Append(bytes);
    return {.consumed = bytes.size()};
  }
  void TakeOutput(base::BytesChain* out, size_t) override {
    out->Append(std::exchange(output_, {}));
  }
  bool WantsToRead() const override { return !state_.is_paused; }
  bool IsOver() const override { return state_.is_over; }
  bool IsOpen() const override { return true; }
  std::optional<base::MonotonicTime> NextDeadline() const override { return std::nullopt; }
  void OnDeadline(base::MonotonicTime) override {}
  void OnWritten(size_t, size_t) override {}
  void OnClosed(const std::string&) override {}

 private:
  const EchoState& state_;
  base::BytesChain output_;
};

// Returns a client's frame. `size` is the encoded length, if it needs more than 7 bits.
std::string Masked(char first, std::string payload, std::string size = "") {
  const std::string mask = "\x01\x02\x03\x04";
  if (size.empty()) size = {static_cast<char>(0x80 | payload.size())};
  for (size_t i = 0; i < payload.size(); ++i)
    payload[i] = static_cast<char>(payload[i] ^ mask[i % mask.size()]);
  return first + size + mask + payload;
}

class WebSocketTest : public ::testing::Test, private ConversationPort {
 protected:
  std::string Open(const std::string& headers = "", const std::string& path = "/ws") {
    Peer peer;
    peer.certificate_name = "client";
    const auto begin = [this](const Peer& client) {
      echo_.certificate_name = client.certificate_name;
      return std::make_unique<Echo>(&echo_);
    };
    socket_ = BeginWebSocket(&settings_, peer, this,
                             {.names = {"v2", "v1"},
                              .message_size = [](std::string_view all) { return all.size(); },
                              .begin = begin});
    unread_.clear();
    return Send("GET " + path + " HTTP/1.1\r\nHost: h\r\nUpgrade: websocket\r\n" + headers +
                "Connection: Upgrade\r\nSec-WebSocket-Version: 13\r\n"
                "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n");
  }
  // Passes the bytes one by one, and returns the output.
  std::string Send(const std::string& bytes) {
    for (const char each : bytes) {
      unread_ += each;
      if (socket_->WantsToRead())
        unread_.erase(0, socket_->OnBytes(base::Bytes::Copy(unread_)).consumed);
    }
    socket_->Flush();
    base::BytesChain out;
    socket_->TakeOutput(&out, SIZE_MAX);
    return std::string(out.Flatten().view());
  }
  void WantsAttention() override {}

  WebSocketSettings settings_;
  EchoState echo_;
  std::unique_ptr<Conversation> socket_;
  std::string unread_;
};

TEST_F(WebSocketTest, HandshakeHasTheKeyOfTheRfcAndThePreferredProtocol) {
  const std::string answer = Open("Sec-WebSocket-Protocol: v1, v2\r\n");
  EXPECT_THAT(answer, StartsWith("HTTP/1.1 101"));
  EXPECT_THAT(answer, HasSubstr("Accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\r\n"));
  EXPECT_THAT(answer, HasSubstr("Protocol: v2\r\n"));
}

TEST_F(WebSocketTest, CollectsTheBytesThatTheProtocolWaitsFor) {
  Open();
  echo_.bytes_min = 5;
  EXPECT_EQ(Send(Masked('\x82', "abc")), "");
  EXPECT_EQ(Send(Masked('\x82', "de")),
            "\x81\x05"
            "abcde");
}

TEST_F(WebSocketTest, OtherPathIsRefused) {
  EXPECT_THAT(Open("", "/other"), StartsWith("HTTP/1.1 404"));
  EXPECT_TRUE(socket_->IsOver());
}

TEST_F(WebSocketTest, OnlyListedOriginCanUseTheCertificate) {
  EXPECT_THAT(Open("Origin: https://a\r\n"), StartsWith("HTTP/1.1 101"));
  EXPECT_EQ(echo_.certificate_name, "");
  settings_.origins = {"https://a"};
  Open("Origin: https://a\r\n");
  EXPECT_EQ(echo_.certificate_name, "client");
  EXPECT_THAT(Open("Origin: https://b\r\n"), StartsWith("HTTP/1.1 403"));
}

TEST_F(WebSocketTest, PingIsAnsweredBetweenFragments) {
  Open();
  EXPECT_EQ(Send(Masked('\x01', "hel") + Masked('\x89', "p") + Masked('\x80', "lo")),
            "\x8a\x01p\x81\x05hello");
}

TEST_F(WebSocketTest, FloodOfPingsIsAProtocolError) {
  Open();
  std::string pings;
  for (int i = 0; i < 2000; ++i) pings += Masked('\x89', "");
  socket_->OnBytes(base::Bytes::Copy(pings));
  EXPECT_EQ(Send(""), "\x88\x02\x03\xea");
}

TEST_F(WebSocketTest, ManyMessagesMayEndWithAnEmptyFragment) {
  Open();
  std::string frames;
  for (int i = 0; i < 2000; ++i) frames += Masked('\x01', "x") + Masked('\x80', "");
  socket_->OnBytes(base::Bytes::Copy(frames));
  EXPECT_FALSE(socket_->IsOver());
}

TEST_F(WebSocketTest, MessageThatIsNotUtf8IsBinary) {
  Open();
  EXPECT_EQ(Send(Masked('\x82', "\xff")), "\x82\x01\xff");
}

TEST_F(WebSocketTest, LongMessagesHaveLongerSizes) {
  Open();
  const std::string medium(256, 'x');
  const std::string large(65536, 'x');
  EXPECT_EQ(Send(Masked('\x81', medium, "\xfe\x01\0"s)), "\x81\x7e\x01\0"s + medium);
  EXPECT_EQ(Send(Masked('\x81', large, "\xff\0\0\0\0\0\x01\0\0"s)),
            "\x81\x7f\0\0\0\0\0\x01\0\0"s + large);
}

TEST_F(WebSocketTest, InvalidFrameClosesWithAProtocolError) {
  for (const std::string& frame : {"\x81\x01x"s, Masked('\xc1', ""), Masked('\x80', ""),
                                   Masked('\x09', ""), Masked('\x83', "")}) {
    Open();
    EXPECT_EQ(Send(frame), "\x88\x02\x03\xea");
    EXPECT_TRUE(socket_->IsOver());
  }
}

TEST_F(WebSocketTest, EitherSideCanClose) {
  Open();
  EXPECT_EQ(Send(Masked('\x88', "")), "\x88\x02\x03\xe8");
  Open();
  echo_.is_over = true;
  EXPECT_EQ(Send(""), "\x88\x02\x03\xe8");
}

TEST_F(WebSocketTest, PausedConversationStopsReading) {
  Open();
  echo_.is_paused = true;
  EXPECT_EQ(Send(Masked('\x81', "x")), "");
  echo_.is_paused = false;
  EXPECT_EQ(Send(Masked('\x81', "y")), "\x81\x02xy");
}

}  // namespace
}  // namespace warren::net
