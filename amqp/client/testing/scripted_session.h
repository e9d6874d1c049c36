// ScriptedSession: a session whose server is simulated by the test.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "amqp/client/session.h"
#include "amqp/frame.h"
#include "amqp/methods.h"

namespace warren::amqp::client {

// Records the events of a session and plays the role of the server.
class ScriptedSession : public SessionHost {
 public:
  explicit ScriptedSession(const ConnectionOptions& options = {}) : session_(options, this) {}

  ClientSession& operator*() { return session_; }
  ClientSession* operator->() { return &session_; }

  void OnOutput() override { ++outputs; }
  void OnOpen() override { opened = true; }
  void OnClosed(const absl::Status& why) override { closed.push_back(why); }
  void OnBlocked(std::string_view reason) override { blocked_for = std::string(reason); }
  void OnUnblocked() override { blocked_for.clear(); }

  // Returns all output since the last call.
  std::string Written() {
    std::string bytes;
    if (session_.output().empty()) return bytes;
    Output* const output = session_.TakeOutput();
    std::vector<std::string_view> pieces;
    output->CollectPieces(&pieces);
    for (const std::string_view piece : pieces) bytes.append(piece);
    output->Clear();
    return bytes;
  }

  // Returns the frames in the output since the last call. Valid until the next call.
  std::vector<FrameView> Frames() {
    written_ = Written();
    std::vector<FrameView> frames;
    std::string_view rest = written_;
    if (rest.substr(0, kProtocolHeader.size()) == kProtocolHeader) {
      rest.remove_prefix(kProtocolHeader.size());
    }
    while (!rest.empty()) {
      const FrameResult result = ParseFrame(rest, 0);
      EXPECT_EQ(result.status, FrameStatus::kFrame);
      if (result.status != FrameStatus::kFrame) break;
      frames.push_back(result.frame);
      rest.remove_prefix(result.size);
    }
    return frames;
  }
  // Returns the names of the methods in these frames: "channel.open basic.publish".
  std::string Methods() {
    std::string names;
    for (const FrameView& frame : Frames()) {
      if (frame.type != FrameType::kMethod) continue;
      names.append(names.empty() ? "" : " ").append(MethodName(PeekMethodId(frame.payload)));
    }
    return names;
  }

  template <typename M>
  static std::string Frame(uint16_t channel, const M& method) {
    std::string frame;
    AppendMethodFrame(&frame, channel, method);
    return frame;
  }

  // Passes bytes from the server to the session. Bytes that the session has not consumed are passed
  // again with the next ones.
  void Say(std::string_view bytes) {
    unread_.append(bytes);
    unread_.erase(0, session_.Receive(unread_, now));
  }
  template <typename M>
  void Say(uint16_t channel, const M& method) {
    Say(Frame(channel, method));
  }

  // Completes the handshake, up to connection.open-ok.
  void Open(ConnectionTune tune = {.channel_max = 2047, .frame_max = 131072, .heartbeat = 60}) {
    session_.Start(now);
    Say(0, ConnectionStart{.version_major = 0,
                           .version_minor = 9,
                           .server_properties = {},
                           .mechanisms = "PLAIN AMQPLAIN",
                           .locales = "en_US"});
    Say(0, tune);
    Say(0, ConnectionOpenOk{.known_hosts = {}});
    EXPECT_TRUE(opened);
    Written();
  }
  std::shared_ptr<Channel> OpenChannel() {
    auto channel = session_.OpenChannel([](absl::StatusOr<Reply>) {});
    EXPECT_TRUE(channel.ok());
    Say((*channel)->number(), ChannelOpenOk{.channel_id = {}});
    Written();
    return *channel;
  }

  // Returns the frames of a message from the server, with the body split into frames of at most
  // `frame_bytes_max`.
  template <typename M>
  static std::string Message(uint16_t channel, const M& method, std::string_view properties,
                             std::string_view body, size_t frame_bytes_max = 100'000) {
    std::string frames = Frame(channel, method);
    AppendContentHeaderFrame(&frames, channel, kBasicClass, body.size(), properties);
    for (; !body.empty(); body.remove_prefix(std::min(body.size(), frame_bytes_max))) {
      AppendBodyFrame(&frames, channel, body.substr(0, frame_bytes_max));
    }
    return frames;
  }

  base::MonotonicTime now{absl::Seconds(1000)};
  int outputs = 0;
  bool opened = false;
  std::string blocked_for;
  std::vector<absl::Status> closed;

 private:
  ClientSession session_;
  std::string written_;
  std::string unread_;
};

inline constexpr std::string_view kNoProperties("\0\0", 2);

}  // namespace warren::amqp::client
