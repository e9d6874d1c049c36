#include "chaos/links/link_connection.h"

#include <utility>
#include <vector>

namespace warren::link_sim {
namespace {

constexpr uint64_t kPumpLabel = 660;

}  // namespace

LinkConnection::LinkConnection(Node* node, const std::shared_ptr<broker_sim::BrokerProcess>& broker,
                               const amqp::client::ConnectionOptions& options, Events events)
    : node_(*node),
      broker_(broker),
      events_(std::move(events)),
      handle_(std::make_shared<broker_sim::ClientEnd*>(this)),
      socket_(broker->Connect(handle_)),
      session_(options, this) {
  session_.Start(node_.clock().Now());
}

void LinkConnection::Cut() {
  if (std::exchange(*handle_, nullptr) == nullptr) return;
  if (const auto broker = broker_.lock()) broker->Disconnect(socket_);
  session_.TransportFailed(absl::UnavailableError("the connection is lost"));
}

void LinkConnection::OnBytes(std::string_view bytes) {
  received_ += bytes;
  PumpSoon();
}

void LinkConnection::OnClosed() {
  is_closed_by_broker_ = true;
  PumpSoon();
}

void LinkConnection::PumpSoon() {
  node_.In(Duration(10), kPumpLabel, [this, handle = handle_, life = life_] {
    if (*handle != nullptr && node_.life() == life) Pump();
  });
}

void LinkConnection::Pump() {
  if (!received_.empty()) received_.erase(0, session_.Receive(received_, node_.clock().Now()));
  if (is_closed_by_broker_) return Cut();
  if (session_.output().empty()) return;
  amqp::client::Output* const output = session_.TakeOutput();
  std::vector<std::string_view> pieces;
  output->CollectPieces(&pieces);
  std::string bytes;
  for (const std::string_view piece : pieces) bytes += piece;
  output->Clear();
  if (const auto broker = broker_.lock()) broker->Send(socket_, std::move(bytes));
}

}  // namespace warren::link_sim
