// Connection: the server's side of a STOMP connection.
#pragma once

#include <string>
#include <string_view>

#include "broker/clients/unfinished_bodies.h"
#include "protocols/socket_client.h"
#include "protocols/stomp/config.h"
#include "protocols/stomp/frame.h"

namespace warren::broker::stomp {

class StompSession;

// Parses frames, and handles CONNECT, heartbeats and errors. After CONNECT, its StompSession
// executes the frames one after the other; while one waits, the connection is not read.
//
// Thread safety: its shard only.
class Connection final : public SocketClient, private UnfinishedBodies::Receiver {
 public:
  // `name` is the literal for Protocol::name. `config` must outlive the connection.
  Connection(const ClientPlatform* platform, uint64_t id, Peer peer, std::string_view name,
             const Config* config, absl::AnyInvocable<void()> wake);
  ~Connection() override;

  Taken OnBytes(const base::Bytes& bytes) override;
  void Flush() override;
  bool WantsToRead() const override;
  bool IsOver() const override { return is_over_; }
  bool OnPeerGone() override;
  void OnClosed(const std::string& reason) override;
  void Disconnect(std::string_view reason) override;
  ConnectionRow Describe() const override;

  // ---- For its session
  const Config& stomp_config() const { return config_; }
  const std::string& session_name() const { return session_name_; }
  bool is_peer_gone() const { return is_peer_gone_; }
  using SocketClient::Resume;
  // `head` has the command and the headers, each with its line end.
  void Send(std::string head, const base::Bytes& body = {});
  // Sends an ERROR frame. `headers` are further lines of its head.
  void Report(std::string_view message, std::string_view detail, const std::string& headers);
  // The same, and closes the connection. The frame is sent when its temporary queues are deleted.
  void Fail(std::string_view message, const amqp::ReplyError& error, const std::string& headers);
  void Fail(const amqp::ReplyError& error, const std::string& headers);
  void Close(std::string last_head, base::Bytes last_body = {});  // An empty head: no last frame.

 private:
  void OnFrame(Frame frame);
  void Connect(Frame frame, bool is_implicit);
  void OnEntered(Frame frame, bool is_implicit);
  void SendLastFrame();
  void RefuseUnfinished(const amqp::ReplyError& error) override;
  void SendHeartbeat() override { *output().Extend(1) = '\n'; }
  void OnHeartbeatsMissed() override;
  void CheckPermissions() override;
  void OnCloseTimeout() override { SendLastFrame(); }

  const Config& config_;
  FrameParser parser_;
  UnfinishedBodies::BodyId unfinished_ = 0;  // The frame in parser_; 0 if it is not counted.
  uint64_t counted_bytes_ = 0;
  StompSession* session_ = nullptr;  // Null before CONNECTED.
  std::string session_name_;
  bool is_peer_gone_ = false;
  bool is_closing_ = false;
  bool is_over_ = false;
  std::string last_head_;
  base::Bytes last_body_;
  std::string close_reason_;  // For the log.
};

// Returns the header line that relates an answer to the frame; empty if it asks for no receipt.
std::string ReceiptHeader(const Frame& frame);

}  // namespace warren::broker::stomp
