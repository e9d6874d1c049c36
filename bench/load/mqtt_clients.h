// Connections, producers and consumers that use MQTT 5. Each has a connection of its own.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"

#include "amqp/client/confirm_window.h"
#include "bench/load/consumer.h"
#include "bench/load/producer.h"
#include "bench/load/sockets/framed_socket.h"
#include "protocols/mqtt/packet.h"

namespace warren::load {

namespace mqtt = broker::mqtt;

// Thread safety: use it on the thread of its context.
class MqttConnection final : public FramedSocket {
 public:
  using Ptr = std::shared_ptr<MqttConnection>;

  // The name of the connection is its client id. Tries again while the server is unavailable.
  static boost::asio::awaitable<absl::StatusOr<Ptr>> Open(boost::asio::io_context* context,
                                                          const Options* options,
                                                          amqp::client::ConnectionOptions server);
  MqttConnection(boost::asio::io_context* context, const Options* options)
      : FramedSocket(context), options_(*options) {}

  // Does nothing in a session that the server has kept.
  boost::asio::awaitable<absl::Status> Subscribe(std::string topic);
  boost::asio::awaitable<void> Close() override;
  using FramedSocket::Output;
  void Acknowledge(mqtt::Type type, uint16_t id);

  void WhenMessage(std::function<void(const mqtt::Publish&, bool is_repeated)> fn);
  // Called when the exchange of a published message has ended.
  void WhenAnswered(std::function<void(uint16_t id, bool is_accepted)> fn) {
    on_answered_ = std::move(fn);
  }
  uint32_t receive_max() const { return receive_max_; }

 private:
  boost::asio::awaitable<absl::Status> LogIn(amqp::client::ConnectionOptions server);
  Taken TakeFrame(std::string_view input) override;
  void SendHeartbeat() override;
  bool OnPacket(const mqtt::FixedHeader& header, std::string_view body);
  void OnConnack(std::string_view body);

  const Options& options_;
  std::function<void(const mqtt::Publish&, bool)> on_message_;
  std::function<void(uint16_t, bool)> on_answered_;
  // The messages of a kept session may arrive before WhenMessage().
  std::vector<std::pair<mqtt::FixedHeader, std::string>> early_;
  uint32_t receive_max_ = UINT16_MAX;
  bool has_session_ = false;
};

// The packet id of a message follows from its number.
class MqttProducer final : public Producer {
 public:
  MqttProducer(const Options* options, const Place& place, MqttConnection::Ptr connection,
               ThreadStats* stats);

 private:
  bool CanPublish() const override;
  uint64_t Publish(Stamp stamp, uint64_t count) override;
  const amqp::client::ConfirmWindow& confirms() const override { return window_; }
  uint64_t Room() const;

  const MqttConnection::Ptr connection_;
  const uint32_t body_bytes_;
  const bool has_ids_;
  std::string packet_;
  amqp::client::ConfirmWindow window_;
};

class MqttConsumer final : public Consumer {
 public:
  MqttConsumer(const Options* options, Place place, MqttConnection::Ptr connection,
               ThreadStats* stats);
  void Start();

 private:
  void OnProcessed(uint64_t tag) override;  // The tag has the QoS and the packet id.

  const MqttConnection::Ptr connection_;
};

}  // namespace warren::load
