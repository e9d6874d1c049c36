// Connection: the server's side of a connection of the stream protocol.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/clients/unfinished_bodies.h"
#include "protocols/socket_client.h"
#include "protocols/stream/codec.h"
#include "protocols/stream/config.h"

namespace warren::broker::stream_protocol {

class StreamSession;

inline constexpr std::string_view kProtocolName = "stream";

enum class Execution : uint8_t {
  kDone,
  kMustWait,  // The frame has had no effect. It is executed again by Connection::Retry().
  kUnknownCommand,
  kMalformed,
};

// Finds frames, and handles the handshake, new secrets, heartbeats and closing. After Open, its
// StreamSession executes all other frames in their order. While a frame waits, the connection is
// not read.
//
// Thread safety: its shard only.
class Connection final : public SocketClient, private UnfinishedBodies::Receiver {
 public:
  // `config` must outlive the connection.
  Connection(const ClientPlatform* platform, uint64_t id, Peer peer, const Config* config,
             absl::AnyInvocable<void()> wake);
  ~Connection() override;

  Taken OnBytes(const base::Bytes& bytes) override;
  void Flush() override;
  bool WantsToRead() const override;
  bool IsOver() const override { return is_over_; }
  void OnClosed(const std::string& reason) override;
  // Like RabbitMQ, sends no Close: some clients cannot decode that request.
  void Disconnect(std::string_view reason) override;
  void OnStreamsDeleted() override;
  ConnectionRow Describe() const override;
  bool Consumes() const override;
  using SocketClient::AddTo;
  void AddTo(std::vector<ConsumerRow>* rows) const override;

  // ---- For its session
  const Config& stream_config() const { return config_; }
  uint32_t frame_bytes_max() const { return frame_bytes_max_; }
  bool takes_deliver_v2() const { return takes_deliver_v2_; }
  bool has_alarm() const { return !alarm().empty(); }
  // Selects the address for clients with or without TLS, like this one.
  const cluster::StreamAddresses::Address& AddressAmong(const cluster::StreamAddresses& all) const {
    return peer().tls ? all.tls : all.plain;
  }
  cluster::StreamAddresses::Address OwnAddress() const;
  template <typename Command>
  void Send(const Command& command) {
    if (is_over_) return;
    if constexpr (requires { command.code; }) CountCode(command.code);
    AppendFrame(command, &output());
    RequestFlush();
  }
  void CountCode(Code code) const;
  void Retry();       // Executes the frame that waits, if there is one.
  void RetryLater();  // The same, at the end of the turn.
  // Sends Close, and closes the connection.
  void Fail(Code code, const std::string& reason);

 private:
  uint32_t LimitOfFrame(std::string_view begun) const;
  void CountUnfinished(size_t bytes);
  void RefuseUnfinished(const amqp::ReplyError& error) override;
  Execution Execute(const Frame& frame);
  bool ExecuteOrFail(const Frame& frame);  // Returns false if the frame must wait.
  void End(std::string reason);

  // handshake.cc. These return false if the command is not allowed now.
  Execution ExecuteOwn(const Frame& frame);
  bool On(const PeerProperties& request);
  bool On(const SaslHandshake& request);
  bool On(const SaslAuthenticate& request);
  bool On(const Tune& answer);
  bool On(const TuneResponse& answer);
  bool On(const Open& request);
  bool On(const ExchangeCommandVersions& request);
  bool On(const Close& request);
  static bool On(const Heartbeat& /*heartbeat*/) { return true; }
  void RenewSecret(CorrelationId id, Credentials credentials);
  void AnswerSasl(CorrelationId id, Code code);
  template <typename Response>
  void Refuse(const Response& response, std::string reason);
  void OnEntered(CorrelationId id, const Refusal& refusal);

  void SendHeartbeat() override { Send(Heartbeat()); }
  void OnHeartbeatsMissed() override { End("no heartbeat from the client"); }
  void OnTimer(base::MonotonicTime now) override;
  void ResumeDeliveries() override { RequestFlush(); }
  void CheckPermissions() override;

  struct LastAnswer {  // Sent after a delay; then the connection ends.
    std::string frame;
    base::MonotonicTime at;
  };

  const Config& config_;
  uint32_t frame_bytes_max_;  // The negotiated size. Never 0.
  UnfinishedBodies::BodyId unfinished_ = 0;
  size_t unfinished_bytes_ = 0;
  amqp::PackedTable client_properties_;
  std::string mechanism_;     // Of the first login, like claimed_user_.
  std::string claimed_user_;  // The name that the client has sent.
  std::unique_ptr<StreamSession> session_;
  base::Bytes waiting_frame_;
  std::optional<LastAnswer> refusal_;
  std::string close_reason_;  // For the log.
  bool is_retry_due_ = false;
  bool takes_deliver_v2_ = false;
  bool is_over_ = false;
};

// Skips the keys that a table cannot hold.
amqp::PackedTable ToTable(const StringMap& map);

}  // namespace warren::broker::stream_protocol
