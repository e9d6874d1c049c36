// Amqp10User: a user that publishes and consumes with AMQP 1.0, on one session.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "chaos/broker/publisher.h"
#include "chaos/broker/user.h"
#include "chaos/seed_runs/tally.h"
#include "links/amqp10/client.h"

namespace warren::broker_sim {

// Has a small window, and messages of several frames. Raises and lowers its credit, drains, and
// stops its link. The broker must obey, and answer each drain and echo.
class Amqp10User final : public User, private ClientEnd, private links::Amqp10Client::Listener {
 public:
  Amqp10User(World* world, uint64_t number, std::string queue, seed_runs::Tally* tally)
      : User(world, number), queue_(std::move(queue)), tally_(*tally), unconfirmed_(world) {}
  ~Amqp10User() override { Break(); }

  bool IsDone() const override;
  std::string Describe() const override;

 private:
  using Client = links::Amqp10Client;
  enum class Phase : uint8_t { kAttaching, kRunning, kDraining, kStopping, kStopped };

  void Open(const std::shared_ptr<BrokerProcess>& process) override;
  bool IsConnected() const override { return handle_ != nullptr; }
  void Break() override;
  using User::OnMessage;
  void OnOpen() override {}
  void OnBytes(std::string_view bytes) override;
  void OnClosed() override { Reconnect(); }

  void OnOpen(const amqp::Table& properties, bool has_link_pairs) override;
  void OnBegun(Client::SessionId session) override;
  void OnAttached(Client::LinkId link) override;
  void OnFlow(Client::LinkId link) override;
  void OnMessage(Client::LinkId link, const Client::Delivery& delivery) override;
  void OnOutcome(Client::LinkId link, uint64_t number, const amqp10::Value& outcome) override;
  void OnDetached(Client::LinkId, const Client::Fault& fault) override { Leave(fault.ToText()); }
  void OnEnded(Client::SessionId, const Client::Fault& fault) override { Leave(fault.ToText()); }
  void OnClosed(const absl::Status& why) override;

  void Act();
  void Publish();
  void ChangeCredit();
  void Settle(uint32_t delivery);
  void Send();
  void Leave(const std::string& why);  // After the current bytes.
  void Violated(const char* rule, std::string_view what);

  const std::string queue_;
  seed_runs::Tally& tally_;
  SocketId socket_ = 0;
  ClientHandle handle_;  // Null: not connected.
  std::optional<Client> peer_;
  std::string received_;
  bool leaves_ = false;
  Client::LinkId to_all_, to_some_, consumer_;
  Phase phase_ = Phase::kAttaching;
  Unconfirmed unconfirmed_;
};

}  // namespace warren::broker_sim
