// LinkConnection: the real AMQP client of a link, on a simulated connection.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "chaos/broker/broker_process.h"
#include "chaos/links/setup.h"
#include "links/testing/session_connection.h"

namespace warren::link_sim {

// Processes input and output in events of the link's node, so a paused process does neither.
class LinkConnection final : public links::testing::SessionConnection {
 public:
  // Connects a link on `node` to `broker`. `hides_positions`: the planted bug.
  LinkConnection(Node* node, const std::shared_ptr<broker_sim::BrokerProcess>& broker,
                 const amqp::client::ConnectionOptions& options, bool hides_positions);
  ~LinkConnection() override { Cut(); }
  LinkConnection(const LinkConnection&) = delete;
  LinkConnection& operator=(const LinkConnection&) = delete;

  // Breaks the connection. The broker still receives the bytes that were sent; its answers are
  // lost.
  void Cut();
  const amqp::Table& server_properties() const override;

 private:
  class Socket final : public broker_sim::ClientEnd {
   public:
    explicit Socket(LinkConnection* connection) : connection_(*connection) {}
    void OnBytes(std::string_view bytes) override;
    void OnClosed() override;

   private:
    LinkConnection& connection_;
  };

  void OnOutput() override;
  void Pump();

  Node& node_;
  const uint64_t life_ = node_.life();  // A restarted node does not continue the connection.
  const std::weak_ptr<broker_sim::BrokerProcess> broker_;
  Socket end_{this};
  const broker_sim::ClientHandle handle_;  // Points to null after Cut().
  const broker_sim::SocketId socket_;
  const bool hides_positions_;
  mutable amqp::Table without_positions_;
  std::string received_;
  bool is_closed_by_broker_ = false;
};

}  // namespace warren::link_sim
