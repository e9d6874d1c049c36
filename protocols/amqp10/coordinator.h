// Coordinator: the link on which the client declares and discharges transactions.
#pragma once

#include "protocols/amqp10/receiving_link.h"

namespace warren::broker::amqp10_protocol {

class Coordinator final : public ReceivingLink {
 public:
  using ReceivingLink::ReceivingLink;

  bool EndsTransactions() const override { return true; }

 private:
  void Open(const Attach& attach) override;
  void OnMessage(Delivery delivery) override;
  void Close(base::Callback<void()> done) override;
};

}  // namespace warren::broker::amqp10_protocol
