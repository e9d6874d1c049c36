// Connection: the server's side of an MQTT connection.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "broker/clients/unfinished_bodies.h"
#include "protocols/mqtt/config.h"
#include "protocols/mqtt/packet.h"
#include "protocols/socket_client.h"

namespace warren::broker::mqtt {

class MqttSession;

// What CONNECT and the configuration have decided.
struct Terms {
  Version version = Version::k311;
  std::string client_id = {};
  bool is_id_assigned = false;
  bool is_clean = false;
  uint32_t expiry_seconds = 0;
  std::optional<uint16_t> changed_keep_alive = {};
  uint16_t window = 0;         // Of messages to the client.
  uint16_t topic_aliases = 0;  // The same.
  uint32_t packet_bytes_max = kPacketBytesMax;

  // The limit for the client's messages with QoS 2 before their PUBREL. In a stored session, each
  // takes memory on all nodes.
  uint16_t UnreleasedMax() const {
    constexpr size_t kBytesMax = 4 << 20, kRowBytes = 100;
    if (expiry_seconds == 0) return UINT16_MAX;
    return static_cast<uint16_t>(kBytesMax / (kRowBytes + client_id.size()));
  }
};

// Splits the input into packets, and handles the login, the keep alive and errors. Its MqttSession
// executes the packets one after the other; while one waits, the connection is not read.
//
// Thread safety: its shard only.
class Connection final : public SocketClient, private UnfinishedBodies::Receiver {
 public:
  // `name` is the literal for Protocol::name. `config` must outlive the connection.
  Connection(const ClientPlatform* platform, uint64_t id, Peer peer, std::string_view name,
             const Config* config, absl::AnyInvocable<void()> wake,
             const net::ConversationPort* port = nullptr);
  ~Connection() override;

  Taken OnBytes(const base::Bytes& bytes) override;
  void Flush() override;
  bool WantsToRead() const override;
  bool IsOver() const override { return is_over_; }
  bool OnPeerGone() override;
  void OnClosed(const std::string& reason) override;
  void OnOutage(Outage outage) override;
  void Disconnect(std::string_view reason) override;
  ConnectionRow Describe() const override;
  bool Consumes() const override;
  std::string_view client_id() const override { return terms_.client_id; }

  // ---- For its session
  const Config& mqtt_config() const { return config_; }
  const Terms& terms() const { return terms_; }
  bool is_peer_gone() const { return is_peer_gone_; }
  bool HasClientLeft() const { return port_ != nullptr && port_->HasPeerClosed(); }
  bool is_abandoned() const { return is_abandoned_; }  // The client has left before its CONNACK.
  using SocketClient::Resume;
  using SocketClient::StartCloseTimer;
  void OnOpeningStep();           // Restarts the time for CONNACK.
  void Accept(bool has_session);  // Sends CONNACK.
  void Send(const PacketWriter& packet, const base::Bytes& payload = {});
  void SendAcknowledgement(Type type, uint16_t id, Reason reason = Reason::kSuccess);
  // Sends CONNACK or DISCONNECT with the error if the version allows that, logs it, and closes.
  void Fail(const Error& error);
  void Fail(const amqp::ReplyError& error);
  void Fail(const absl::Status& of_store);
  void Close();

 private:
  bool TakesPackets() const;
  size_t Take(const base::Bytes& bytes, size_t* wanted);
  bool Admits(const FixedHeader& header);
  void OnPacket(const base::Bytes& packet);
  void OnConnect(const base::Bytes& body);
  void AgreeOnTerms(const Connect& connect);
  std::string ChooseVhost(Credentials* credentials) const;
  void Enter(const std::string& vhost, base::Bytes body, const Connect& connect);
  void CloseWith(const Error& error);

  void RefuseUnfinished(const amqp::ReplyError& error) override;
  void SendHeartbeat() override {}
  void OnHeartbeatsMissed() override;
  void OnCloseTimeout() override { Close(); }
  void OnTimer(base::MonotonicTime now) override;
  void CheckPermissions() override;

  const Config& config_;
  const net::ConversationPort* const port_;  // May be null.
  Terms terms_;
  amqp::PackedTable client_properties_;
  std::string unfinished_packet_;  // Only a large one.
  size_t missing_bytes_ = 0;
  UnfinishedBodies::BodyId unfinished_ = 0;
  MqttSession* session_ = nullptr;  // Null until the client has entered its vhost.
  bool has_connect_ = false;
  bool is_accepted_ = false;
  bool is_peer_gone_ = false;
  bool is_abandoned_ = false;
  bool is_outage_ = false;
  bool is_over_ = false;
  std::string close_reason_;  // For the log.
};

Reason ReasonOf(const amqp::ReplyError& error);

}  // namespace warren::broker::mqtt
