// User: the base class of simulated clients.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "absl/functional/any_invocable.h"

#include "base/rng.h"
#include "chaos/broker/amqp_client.h"
#include "chaos/broker/setup.h"

namespace warren::broker_sim {

class World;

// Keeps a connection to any node that serves clients, and connects to another one when it is lost.
// If nodes create definitions without a majority, each user prefers one node, so that this happens.
// Each kind of user is a subclass in its own file.
//
// At the end of a run, Finish() tells the user to start no new requests. IsDone() returns true when
// all requests have an answer.
class User : public AmqpUser {
 public:
  User(World* world, uint64_t number, std::string name = "guest");
  ~User() override = default;

  void Start() { ConnectSoon(); }
  virtual void Finish() { is_finishing_ = true; }
  virtual bool IsDone() const { return true; }
  // Describes the answer that the user waits for, for reports.
  virtual std::string Describe() const = 0;

  void OnChannelClosed(uint16_t code, std::string_view text) override;
  void OnLost() override;

 protected:
  // A user of another protocol overrides these, and does not use client_.
  virtual void Open(const std::shared_ptr<BrokerProcess>& process) {
    client_.Connect(process, name_, name_);
  }
  virtual bool IsConnected() const { return client_.IsConnected(); }
  virtual void Break() { client_.Break(); }

  // Run the action at this time, or after about this time, unless the connection has ended before.
  void At(Time at, absl::AnyInvocable<void()> action);
  void Later(Duration mean, absl::AnyInvocable<void()> action);
  void ActLater(absl::AnyInvocable<void()> action);  // After BrokerSetup::act_every.
  void Reconnect();                                  // Breaks the connection, if there is one.
  BrokerProcess* process() const { return process_.lock().get(); }

  World* const world_;
  const uint64_t number_;
  const std::string name_;
  base::Rng rng_;
  bool is_finishing_ = false;
  bool prefers_one_node_ = false;  // The user's number selects it.
  AmqpClient client_;

 private:
  void ConnectSoon();
  void Connect();

  std::weak_ptr<BrokerProcess> process_;
  uint64_t connection_ = 0;  // The number of the current connection.
};

}  // namespace warren::broker_sim
