// Connection: the server's side of an AMQP 0-9-1 connection.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "amqp/frame.h"
#include "amqp/methods.h"
#include "amqp/packed_table.h"
#include "protocols/socket_client.h"

namespace warren::broker::amqp091 {

class Channel;

// Decodes frames in place, and passes them to the handshake or to a channel.
//
//   OnBytes ─▶ frames ─▶ handshake ─▶ channels ─▶ Declarer, Publisher, Subscriber
//                                         │
//   TakeOutput ◀── OutputQueue ◀──────────┘
//
// A channel that waits for an answer, or for room in a queue, buffers a few frames while the other
// channels continue. The connection stops reading (see WantsToRead()) when too many frames are
// buffered, when the client does not read its answers, and when a client publishes during an alarm.
// So the memory per client is limited.
//
// Before a connection is closed, all earlier methods are executed.
//
// Invalid input never stops the process: it closes the channel or the connection, with the same
// reply code as RabbitMQ.
//
// Thread safety: its shard only.
class Connection final : public SocketClient {
 public:
  Connection(const ClientPlatform* platform, uint64_t id, Peer peer,
             absl::AnyInvocable<void()> wake);
  ~Connection() override;

  // For a link within this process: whatever credentials the client sends, it logs in as this user
  // (see Credentials::Kind::kStoredUser), or as the node if the name is empty. Call before
  // OnBytes().
  void ActFor(std::string user) { acts_for_ = std::make_unique<std::string>(std::move(user)); }

  // ---- net::Conversation
  Taken OnBytes(const base::Bytes& bytes) override;
  void Flush() override;
  bool WantsToRead() const override { return state_ != State::kOver && !is_stuck_ && !IsPaused(); }
  bool IsOver() const override { return state_ == State::kOver; }
  void OnClosed(const std::string& reason) override;

  // ---- Client
  void Disconnect(std::string_view reason) override;  // 320 CONNECTION_FORCED
  ConnectionRow Describe() const override;

  // Sends connection.close with this error. The connection ends when the client has answered.
  void Close(const amqp::ReplyError& why);

  // ---- For its channels
  uint32_t frame_bytes_max() const { return frame_max_; }
  bool Can(std::string_view capability) const;
  bool is_link() const { return is_link_; }  // The client has kLinksCapability.
  void FlushLater(uint16_t channel);         // Calls Flush() on the channel at the end of the turn.
  const std::string* moves_to() const { return moves_to_.get(); }  // See kMoveToProperty.
  // A channel can continue: processes the frames that were read but not processed.
  void Resume() override;
  void NoteClosed(uint16_t channel);  // The channel is removed at the end of the turn.
  void NoteCrossedClose(uint16_t channel) { crossed_closes_.push_back(channel); }
  void Fail(const amqp::ReplyError& error);  // Logs the error, and closes the connection.

 private:
  enum class State : uint8_t {
    kHeader,  // Expects the protocol header.
    kStart,   // connection.start was sent.
    kTune,    // connection.tune was sent.
    kTuned,   // Expects connection.open.
    kOpen,
    kLeaving,  // One side wants to close; the temporary queues are being deleted.
    kClosing,  // connection.close was sent or answered; all other methods are ignored.
    kOver,
  };

  // frames.cc. The functions return false if the frame cannot be processed now; then nothing was
  // done.
  Taken OnFrames(const base::Bytes& bytes);
  bool OnFrame(const amqp::FrameView& frame, std::string_view whole, const base::Bytes& chunk);
  bool OnChannelFrame(const amqp::FrameView& frame, std::string_view whole,
                      const base::Bytes& chunk);
  void OnMethodFrame(const amqp::FrameView& frame);
  void OnContentFrame(Channel* channel, const amqp::FrameView& frame, const base::Bytes& chunk);
  void OnChannelMethod(const amqp::FrameView& frame, Channel* channel);
  std::optional<amqp::Method> Decode(const amqp::FrameView& frame);
  void DrainBacklog(uint16_t number);
  bool MustWaitToClose();
  // Slightly larger frames than negotiated are accepted, because many clients do not count the
  // frame's header correctly.
  uint32_t FrameLimit() const {
    return frame_max_ == 0 ? 0 : frame_max_ + static_cast<uint32_t>(amqp::kFrameOverhead);
  }

  // connection.cc
  template <typename MethodT>
  void Send(const MethodT& method) {
    amqp::AppendMethodFrame(&output(), 0, method);
    RequestFlush();
  }
  void OnConnectionMethod(const amqp::Method& method);
  void OnUnexpected(const amqp::Method& method);
  Channel* FindChannel(uint16_t number);
  void OpenChannel(uint16_t number);
  void RemoveClosedChannels();
  void OnBlocked(std::string_view reason) override;
  void SendHeartbeat() override { amqp::AppendHeartbeatFrame(&output()); }
  void OnHeartbeatsMissed() override { Over("no heartbeat from the client"); }

  // closing.cc
  void OnClose();
  // `error` is sent in connection.close. nullopt: the client has closed the connection and expects
  // connection.close-ok.
  void CloseOpen(std::optional<amqp::ReplyError> error);
  void SendClose();
  bool ReportStalledMessages();  // Returns false if there are none.
  void OnCloseTimeout() override;
  void Over(std::string_view why = {});  // `why`: for the log; empty after a regular close.
  // Ends the connection when the last output was written, without waiting for an answer.
  void OverSoon();

  // handshake.cc
  Taken OnProtocolHeader(const base::Bytes& bytes);
  void OnHandshakeMethod(const amqp::Method& method);
  void OnStartOk(const amqp::ConnectionStartOk& start);
  std::vector<std::string> Mechanisms() const;  // Offered to this client.
  std::optional<Credentials> ReadCredentials(const amqp::ConnectionStartOk& start) const;
  void AnswerLogin(const std::string& mechanism, bool is_accepted);
  void OnTuneOk(const amqp::ConnectionTuneOk& tune);
  void OnOpen(const amqp::ConnectionOpen& open);

  State state_ = State::kHeader;
  std::unique_ptr<std::string> acts_for_;  // See ActFor().
  std::unique_ptr<std::string> moves_to_;

  // ---- Negotiated
  amqp::PackedTable client_properties_;
  uint32_t frame_max_ = 0;
  uint16_t channel_max_ = 0;
  bool is_link_ = false;

  // ---- Channels
  bool is_stuck_ = false;            // The next frame cannot be processed yet.
  Channel* last_channel_ = nullptr;  // The channel of the last frame.
  std::vector<uint16_t> to_flush_;
  std::vector<uint16_t> closed_channels_;
  // Channels that both sides have closed at the same time. The client may still send
  // channel.close-ok for them.
  std::vector<uint16_t> crossed_closes_;

  // ---- Closing
  std::optional<amqp::ReplyError> close_error_;
  std::string over_because_;
  bool client_has_left_ = false;  // The client has closed the connection and got the answer.
  bool closes_anyway_ = false;    // The timeout for the channels has expired.
  bool is_over_soon_ = false;
};

}  // namespace warren::broker::amqp091
