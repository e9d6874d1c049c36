#include "chaos/links/link_connection.h"

#include <utility>
#include <vector>

#include "broker/messages/message_position.h"

namespace warren::link_sim {
namespace {

constexpr uint64_t kPumpLabel = 660;

}  // namespace

LinkConnection::LinkConnection(Node* node, const std::shared_ptr<broker_sim::BrokerProcess>& broker,
                               const amqp::client::ConnectionOptions& options, bool hides_positions)
    : SessionConnection(options),
      node_(*node),
      broker_(broker),
      handle_(std::make_shared<broker_sim::ClientEnd*>(&end_)),
      socket_(broker->Connect(handle_)),
      hides_positions_(hides_positions) {
  session().Start(node_.clock().Now());
}

void LinkConnection::Cut() {
  if (std::exchange(*handle_, nullptr) == nullptr) return;
  if (const auto broker = broker_.lock()) broker->Disconnect(socket_);
  session().TransportFailed(absl::UnavailableError("the connection is lost"));
  Report();
}

const amqp::Table& LinkConnection::server_properties() const {
  const amqp::Table& properties = SessionConnection::server_properties();
  if (!hides_positions_) return properties;
  amqp::Table capabilities = *properties.Find("capabilities")->AsTable();
  capabilities.Erase(broker::kPositionsCapability);
  without_positions_ = properties;
  without_positions_.Set("capabilities", std::move(capabilities));
  return without_positions_;
}

void LinkConnection::Socket::OnBytes(std::string_view bytes) {
  connection_.received_ += bytes;
  connection_.OnOutput();
}

void LinkConnection::Socket::OnClosed() {
  connection_.is_closed_by_broker_ = true;
  connection_.OnOutput();
}

void LinkConnection::OnOutput() {
  node_.In(Duration(10), kPumpLabel, [this, handle = handle_, life = life_] {
    if (*handle != nullptr && node_.life() == life) Pump();
  });
}

void LinkConnection::Pump() {
  if (!is_paused()) {
    if (!received_.empty()) received_.erase(0, session().Receive(received_, node_.clock().Now()));
    if (is_closed_by_broker_) return Cut();
  }
  Report();
  if (!session().output().empty()) {
    amqp::client::Output* const output = session().TakeOutput();
    std::vector<std::string_view> pieces;
    output->CollectPieces(&pieces);
    std::string bytes;
    for (const std::string_view piece : pieces) bytes += piece;
    output->Clear();
    if (const auto broker = broker_.lock()) broker->Send(socket_, std::move(bytes));
  }
  if (is_reported_closed()) Cut();
}

}  // namespace warren::link_sim
