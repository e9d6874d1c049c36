// LinkConnection: the real AMQP client of a link, on a simulated connection.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "amqp/client/session.h"
#include "chaos/broker/broker_process.h"
#include "chaos/links/setup.h"

namespace warren::link_sim {

// Processes input and output in events of the link's node, so a paused process does neither.
class LinkConnection final : public broker_sim::ClientEnd, public amqp::client::SessionHost {
 public:
  struct Events {
    std::function<void()> opened;
    std::function<void(const absl::Status&)> closed;
  };
  // Connects a link on `node` to `broker`.
  LinkConnection(Node* node, const std::shared_ptr<broker_sim::BrokerProcess>& broker,
                 const amqp::client::ConnectionOptions& options, Events events);
  ~LinkConnection() override { Cut(); }
  LinkConnection(const LinkConnection&) = delete;
  LinkConnection& operator=(const LinkConnection&) = delete;

  amqp::client::Session& session() { return session_; }
  const amqp::client::Session& session() const { return session_; }
  // Breaks the connection. The broker still receives the bytes that were sent; its answers are
  // lost.
  void Cut();

 private:
  void OnBytes(std::string_view bytes) override;
  void OnClosed() override;

  void OnOutput() override { PumpSoon(); }
  void OnOpen() override { events_.opened(); }
  void OnClosed(const absl::Status& why) override { events_.closed(why); }
  void OnBlocked(std::string_view /*reason*/) override {}
  void OnUnblocked() override {}

  void PumpSoon();
  void Pump();

  Node& node_;
  const uint64_t life_ = node_.life();  // A restarted node does not continue the connection.
  const std::weak_ptr<broker_sim::BrokerProcess> broker_;
  const Events events_;
  const broker_sim::ClientHandle handle_;  // Points to null after Cut().
  const broker_sim::SocketId socket_;
  amqp::client::Session session_;
  std::string received_;
  bool is_closed_by_broker_ = false;
};

}  // namespace warren::link_sim
