// Connection: the server's side of an AMQP connection.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/functional/any_invocable.h"

#include "amqp/frame.h"
#include "amqp/methods.h"
#include "amqp/packed_table.h"
#include "amqp/reply.h"
#include "base/bytes.h"
#include "base/bytes_chain.h"
#include "base/monotonic_time.h"
#include "broker/clients/client.h"
#include "broker/clients/rows.h"
#include "broker/ports/peer.h"
#include "broker/protocol/output_queue.h"
#include "broker/protocol/platform.h"

namespace warren::broker {

class Channel;

// A state machine without a socket or a clock: bytes go in and out. It accesses the catalog and the
// queues through its platform, and gets the answers by callbacks on the same thread.
//
//   OnBytes ─▶ frames ─▶ handshake ─▶ channels ─▶ Directory, QueueLinks
//                                         │
//   TakeOutput ◀── OutputQueue ◀──────────┘     (`dirty` reports changes)
//
// Frames are decoded in place. A channel that waits for an answer, or for room in a queue, buffers
// a few frames while the other channels continue. The connection stops reading (see WantsToRead())
// when too many frames are buffered, when the client does not read its answers, and when a client
// publishes during an alarm. So the memory per client is limited.
//
// Before a connection is closed, all earlier methods are executed and its exclusive queues are
// deleted. So a client that connects again can reuse their names.
//
// Invalid input never stops the process: it closes the channel or the connection, with the same
// reply code as RabbitMQ.
//
// Thread safety: one thread. No function may be called during `dirty`.
class Connection final : public Client {
 public:
  // `id` must be unique on this node. `dirty`: see ShardBroker::NewConnection().
  Connection(const ProtocolPlatform* platform, uint64_t id, Peer peer,
             absl::AnyInvocable<void()> dirty);
  ~Connection() override;
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  // ---- For the socket

  struct Taken {
    size_t consumed = 0;  // The caller passes the remaining bytes again, followed by new ones.
    // The next frame needs at least this many more bytes. 0: the frame is complete, but cannot be
    // processed now (see WantsToRead()).
    size_t wanted = 1;
  };
  Taken OnBytes(const base::Bytes& bytes);
  bool WantsToRead() const;
  // The client has published during an alarm. The connection is not read until the alarm has ended.
  bool IsBlocked() const { return is_stopped_ && state_ == State::kOpen; }
  size_t output_bytes() const { return output_.size(); }
  void TakeOutput(base::BytesChain* out);
  // `left` is the number of bytes that were taken and have not been written yet.
  void OnWritten(size_t bytes, size_t left);
  // Returns whether the connection has ended. The caller must write the remaining output and close
  // the socket.
  bool IsOver() const { return state_ == State::kOver; }
  bool IsOpen() const { return state_ == State::kOpen || was_open_; }  // Also true after closing.
  std::optional<base::MonotonicTime> NextDeadline() const;
  void OnDeadline(base::MonotonicTime now);
  // The socket is closed, for this reason. Must be the last call.
  void OnTransportClosed(std::string_view reason);

  // Opens `vhost` for a client within this process, without a handshake. `login` must be
  // successful. Returns the refusal if the client has no access. The connection ignores alarms,
  // unless the client's properties contain connection.blocked. Call before OnBytes().
  std::optional<amqp::ReplyError> OpenInProcess(const Login& login, const std::string& vhost,
                                                const amqp::Table& client_properties);

  // ---- For the shard

  // Moves the results of links and the directory to the output. Call at the end of a turn, before
  // TakeOutput().
  void Flush();
  // Sends connection.close with this error. The connection ends when the client has answered.
  void Close(const amqp::ReplyError& why);

  // ---- Client

  // Connections that publish while a reason is set are not read any more.
  void SetBlocked(std::string_view reason) override;
  void Disconnect(std::string_view reason) override;  // 320 CONNECTION_FORCED
  void OnPermissionsChanged() override;
  void OnExclusiveQueue() override { has_exclusive_queues_ = true; }
  void OnReply(const ReplyAddress& address, const base::Bytes& content) override;
  uint64_t id() const override { return id_; }
  const Peer& peer() const override { return peer_; }
  const std::string& user() const override { return user_; }
  const std::string& vhost() const override { return vhost_; }
  // describing.cc
  ConnectionRow Describe() const override;
  void AddTo(std::vector<ChannelRow>* rows) const override;
  void AddTo(std::vector<ConsumerRow>* rows) const override;
  void AddTo(std::vector<ChannelCountersRow>* rows) const override;
  void AddTo(Counters* counters) const override;

  // ---- State

  const amqp::PackedTable& client_properties() const { return client_properties_; }
  // The connection name in the client properties; empty if there is none.
  std::string ClientName() const;
  uint32_t channels() const;
  uint32_t frame_bytes_max() const { return frame_max_; }
  uint16_t channels_max() const { return channel_max_; }
  absl::Duration heartbeat() const { return heartbeat_; }

  // ---- For its channels

  const ProtocolPlatform& platform() const { return *platform_; }
  const ProtocolConfig& config() const { return *platform_->config; }
  OutputQueue& output() { return output_; }
  Actor actor() const { return {.user = user_, .vhost = vhost_, .client_id = {}}; }
  std::span<const std::string> tags() const { return tags_; }  // Of the user.
  bool Can(std::string_view capability) const;
  bool is_link() const { return is_link_; }  // The client has kLinksCapability.
  cluster::ExclusiveOwner owner() const;
  // Returns whether copies of the messages are required. Costs only a comparison while the topology
  // is unchanged.
  bool IsTraced();
  // Reports that the output has changed, or will change by the end of the turn.
  void Dirty();
  // Calls Flush() on the channel at the end of the turn.
  void FlushLater(uint16_t channel);
  // A channel can continue: processes the frames that were read but not processed.
  void Resume();
  void NoteClosed(uint16_t channel);  // The channel is removed at the end of the turn.
  // Calls Channel::CheckDeadlines() about then. The caller must send output, which sets the timer.
  void NoteDeadline(base::MonotonicTime at);
  void NoteCrossedClose(uint16_t channel);
  // Call when the client has sent data that may need much memory: a part of a message, or a large
  // method. During an alarm, the connection is not read any more.
  void NotePublisher() {
    if (!blocked_.empty()) StopPublisher();
  }
  // Counts the routing steps of a message. Beyond kRouteStepsPerTurn, the connection is not read
  // until the shard has served its other connections.
  void NoteRouteSteps(uint64_t steps) { route_steps_ += steps; }
  // Reports an error of the protocol or of a channel, and closes the connection.
  void Fail(const amqp::ReplyError& error);
  // The output has room, so consumers may get more credit.
  bool OutputHasRoom() const { return output_.size() + unwritten_ < config().output_bytes_high; }

 private:
  enum class State : uint8_t {
    kHeader,  // Expects the protocol header.
    kStart,   // connection.start was sent.
    kTune,    // connection.tune was sent.
    kTuned,   // Expects connection.open.
    kOpen,
    kLeaving,  // One side wants to close; the exclusive queues are being deleted.
    kClosing,  // connection.close was sent or answered; all other methods are ignored.
    kOver,
  };

  // frames.cc. The functions return false if the frame cannot be processed now; then nothing was
  // done.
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
  std::string_view StateName() const;
  bool OutputIsFull() const { return output_.size() + unwritten_ > config().output_bytes_max; }

  // connection.cc
  void OnConnectionMethod(const amqp::Method& method);
  void OnClose(const amqp::ConnectionClose& close);
  void OnUnexpected(const amqp::Method& method);
  Channel* FindChannel(uint16_t number);
  bool OpenChannel(uint16_t number);
  void RemoveClosedChannels();
  void DropChannels();
  void CheckChannelDeadlines(base::MonotonicTime now);
  void StopPublisher();
  // leaving.cc. `error` is sent in connection.close. nullopt: the client has closed the connection
  // and expects connection.close-ok.
  void Leave(std::optional<amqp::ReplyError> error);
  void LeaveQueues();  // Call when all channels are finished.
  void SendClose();
  void OnCloseTimeout();
  // `why`: for the log; empty after a regular close.
  void Over(std::string_view why = {});
  // Ends the connection when the last output was written, without waiting for an answer.
  void OverSoon();

  // handshake.cc
  Taken OnProtocolHeader(const base::Bytes& bytes);
  void OnHandshakeMethod(const amqp::Method& method);
  void OnStartOk(const amqp::ConnectionStartOk& start);
  std::vector<std::string> Mechanisms() const;  // Offered to this client.
  void Authenticate(std::string_view mechanism, std::string_view response);
  void AnswerLogin(Login login);
  void RefuseLogin(std::string_view mechanism, const Login& login);
  void OnTuneOk(const amqp::ConnectionTuneOk& tune);
  void OnOpen(const amqp::ConnectionOpen& open);
  std::optional<amqp::ReplyError> EnterVhost(const std::string& vhost);

  const ProtocolPlatform* const platform_;
  const uint64_t id_;
  const Peer peer_;
  absl::AnyInvocable<void()> dirty_;
  State state_ = State::kHeader;
  bool was_open_ = false;
  OutputQueue output_;
  size_t unwritten_ = 0;
  uint64_t received_bytes_ = 0;  // Size of the received frames.
  uint64_t sent_bytes_ = 0;
  bool said_dirty_ = false;
  std::vector<uint16_t> to_flush_;  // Channel numbers.
  std::string over_because_;
  bool client_has_left_ = false;  // The client has closed the connection and got the answer.

  // ---- Negotiated
  std::string user_;
  std::vector<std::string> tags_;
  std::string vhost_;
  std::string mechanism_;
  amqp::PackedTable client_properties_;
  uint32_t frame_max_ = 0;
  uint16_t channel_max_ = 0;
  absl::Duration heartbeat_;

  // ---- Tracing, for this version of the topology
  const Topology* traced_by_ = nullptr;
  uint64_t traced_by_version_ = 0;
  bool is_traced_ = false;

  // ---- Time
  std::optional<base::MonotonicTime> next_beat_;  // Half a heartbeat interval after the last check.
  // Deadline while the connection closes or waits to close.
  std::optional<base::MonotonicTime> close_deadline_;
  std::optional<base::MonotonicTime> channels_deadline_;  // See NoteDeadline().
  std::optional<base::MonotonicTime> answer_login_at_;    // The connection is not read until then.
  std::unique_ptr<Login> delayed_login_;
  bool sent_since_ = false;
  bool heard_since_ = true;
  int silent_looks_ = 0;

  // ---- Channels
  absl::btree_map<uint16_t, std::unique_ptr<Channel>> channels_;
  Channel* last_channel_ = nullptr;  // The channel of the last frame.
  std::vector<uint16_t> closed_channels_;
  // Channels that both sides have closed at the same time. The client may still send
  // channel.close-ok for them.
  std::vector<uint16_t> crossed_closes_;
  bool is_stuck_ = false;     // The next frame cannot be processed yet.
  uint64_t route_steps_ = 0;  // Since the last Flush().
  bool has_exclusive_queues_ = false;

  // ---- Closing
  std::shared_ptr<Connection*> self_;  // For callbacks; contains null after the destruction.
  std::optional<amqp::ReplyError> close_error_;
  bool queues_leave_ = false;
  bool closes_anyway_ = false;  // The timeout for the channels has expired.
  bool is_over_soon_ = false;

  // ---- Alarms
  bool is_link_ = false;
  bool ignores_alarms_ = false;  // See OpenInProcess().
  std::string blocked_;          // The reason of the alarm; empty: none.
  bool is_stopped_ = false;      // The client has published since the start of the alarm.
  bool said_blocked_ = false;
};

}  // namespace warren::broker
