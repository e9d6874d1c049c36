#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

#include "amqp/client/channel.h"
#include "amqp/client/options.h"
#include "amqp/client/output.h"
#include "amqp/frame.h"
#include "amqp/methods.h"
#include "amqp/properties.h"
#include "amqp/reply.h"
#include "base/bytes.h"
#include "base/monotonic_time.h"

namespace warren::amqp::client {

// Receives the events of a session. Implemented by the owner of the socket.
class SessionHost {
 public:
  virtual ~SessionHost() = default;
  // Data will be appended to the empty output. Write it after the current call, not within it.
  virtual void OnOutput() = 0;
  virtual void OnOpen() = 0;
  // The session has ended; called once with the reason, which is CANCELLED after Close(). The
  // remaining output must still be written.
  virtual void OnClosed(const absl::Status& why) = 0;
  virtual void OnBlocked(std::string_view reason) = 0;  // The server accepts no messages for now.
  virtual void OnUnblocked() = 0;
};

// The client side of a connection as a state machine: it consumes and produces bytes and runs
// callbacks. It uses no socket, clock or thread.
//
//   kNew -> kStarting -> kTuning -> kOpening -> kOpen -> kClosing -> kClosed
//
//   Start() sends the protocol header; connection.start, connection.tune and connection.open-ok
//   lead to the following states.
//
// Errors: a protocol error of the server ends the session with a Status. Input from the server
// never crashes the process, and cannot allocate more memory than the options allow.
//
// Thread safety: use it only on one thread.
class ClientSession {
 public:
  enum class State : uint8_t { kNew, kStarting, kTuning, kOpening, kOpen, kClosing, kClosed };

  ClientSession(const ConnectionOptions& options,
                SessionHost* host);  // `host` must outlive the session.
  ~ClientSession();
  ClientSession(const ClientSession&) = delete;
  ClientSession& operator=(const ClientSession&) = delete;

  void Start(base::MonotonicTime now);

  // Processes input from the peer and returns the number of bytes consumed. The rest is the
  // beginning of a frame or message: pass it again together with more data. BytesWanted() returns
  // the minimum number of bytes to pass.
  size_t Receive(std::string_view bytes, base::MonotonicTime now);
  size_t BytesWanted() const { return bytes_wanted_; }

  // Sends heartbeats and detects a silent peer. Call it every HeartbeatInterval() / 4.
  void Tick(base::MonotonicTime now);
  // Call this before Tick() while reading is paused. Otherwise the peer would seem silent.
  void IgnoreSilence(base::MonotonicTime now) { last_received_ = now; }
  absl::Duration HeartbeatInterval() const { return absl::Seconds(heartbeat_seconds_); }

  void TransportFailed(const absl::Status& why);  // The connection's transport has failed.
  // Requeues the unacknowledged messages of consumers first. Otherwise they would count as failed
  // deliveries, and a quorum queue drops messages that exceed its delivery limit.
  void Close();

  // The channel can be used immediately; its first calls are sent after channel.open.
  absl::StatusOr<std::shared_ptr<Channel>> OpenChannel(Channel::Done done);

  State state() const { return state_; }
  bool blocked() const { return blocked_; }
  uint32_t frame_max() const { return frame_max_; }
  uint16_t channel_max() const { return channel_max_; }
  const Table& server_properties() const { return server_properties_; }
  uint64_t receives() const { return receives_; }  // Number of calls of Receive() so far.

  const Output& output() const { return *output_; }
  // Returns the filled output and switches to the other one. The caller must write it and then
  // clear it.
  Output* TakeOutput();
  void Wrote(base::MonotonicTime now) { last_sent_ = now; }

 private:
  friend class Channel;

  enum class Step : uint8_t { kDone, kNeedMore, kFailed };
  struct Assembly;  // A message that consists of several frames.

  // Used by channels.
  Output* OutputFor();  // Returns the output and notifies the host.
  void Forget(uint16_t channel);

  Step OnFrame(const FrameView& frame, std::string_view behind, size_t* taken);
  void OnBadFrame(FrameStatus status, std::string_view bytes);
  Step OnMethodFrame(const FrameView& frame, std::string_view behind, size_t* taken);
  Step OnChannelMethod(uint16_t number, const Method& method);

  // Messages. The first two functions handle a message whose frames are all in the buffer, the
  // others one that arrives in parts.
  Step OnContentMethod(const FrameView& frame, std::string_view behind, size_t* taken);
  Step OnContentInPlace(const FrameView& frame, const FrameResult& header,
                        const ContentHeader& content, std::string_view behind, size_t* taken);
  Step BeginAssembly(const FrameView& frame);
  Step OnHeader(const FrameView& frame);
  Step OnBody(const FrameView& frame);
  Step OnAssembled(uint16_t number);
  Step OnMessage(uint16_t number, std::string_view method, std::string_view properties,
                 std::string_view body, const base::Bytes& whole);

  // session_handshake.cc
  Step OnConnectionMethod(const Method& method);
  Step OnStart(const ConnectionStart& start);
  Step OnTune(const ConnectionTune& tune);
  Step OnPeerClose(const ConnectionClose& close);
  std::string ClientProperties() const;

  Channel* ChannelAt(uint16_t number) const {
    return number < channels_.size() ? channels_[number].get() : nullptr;
  }
  Assembly* AssemblyAt(uint16_t number) const {
    return number < assemblies_.size() ? assemblies_[number].get() : nullptr;
  }
  // Closes the connection because of a protocol error of the peer.
  Step Fault(ReplyCode code, const std::string& text);
  void End(const absl::Status& why);

  const ConnectionOptions options_;
  SessionHost* const host_;
  State state_ = State::kNew;
  bool blocked_ = false;
  uint32_t frame_max_;
  uint16_t channel_max_;
  uint16_t heartbeat_seconds_ = 0;
  Table server_properties_;
  std::vector<std::shared_ptr<Channel>> channels_;     // By number; number 0 is not used.
  std::vector<std::unique_ptr<Assembly>> assemblies_;  // By channel number.
  size_t channel_hint_ = 1;                            // No lower number is free.
  uint64_t receives_ = 0;
  size_t bytes_wanted_ = 0;
  base::MonotonicTime last_received_, last_sent_;
  Output outputs_[2];
  Output* output_ = &outputs_[0];
  bool output_reported_ = false;
};

}  // namespace warren::amqp::client
