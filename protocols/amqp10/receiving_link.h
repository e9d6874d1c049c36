// ReceivingLink: a link on which the client sends messages.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "broker/clients/unfinished_bodies.h"
#include "protocols/amqp10/link.h"

namespace warren::broker::amqp10_protocol {

// Grants credit, and joins the frames of each message.
class ReceivingLink : public Link, private UnfinishedBodies::Receiver {
 public:
  ReceivingLink(Session* session, const Attach& attach)
      : Link(session, attach),
        settle_mode_(attach.settle_mode),
        delivery_count_(attach.initial_delivery_count) {}

  void OnFlow(const Flow& flow) final;
  void OnTransfer(const Transfer& transfer, const base::Bytes& payload) final;
  uint64_t held_bytes() const override {
    return 0;
  }  // UnfinishedBodies counts an incomplete message.
  amqp::Table Describe(ChannelRow* session) const override;

 protected:
  static constexpr uint32_t kCredit = 170;  // As in RabbitMQ.

  struct Delivery {
    uint32_t id = 0;
    bool is_settled = false;
    std::optional<std::string> transaction = {};
    base::Bytes message = {};
  };

  virtual void OnMessage(Delivery delivery) = 0;             // The session is not busy.
  virtual uint32_t WantedCredit() const { return kCredit; }  // 0: no further credit for now.
  virtual bool TakesCreditBack() const {
    return false;
  }  // Messages on their way are still accepted.
  void Work() override;
  void OnStopped() override;

  void AcceptTarget(Connection::FieldsFn target);
  void AcceptTarget();  // With the address of the link.
  void Settle(const Delivery& delivery, Connection::FieldsFn outcome);
  // A client that has settled the message waits for no outcome, so it is told by a detach.
  void Reject(const Delivery& delivery, Error error);

 private:
  struct Unfinished {
    Delivery delivery;
    base::BytesBuilder bytes = {};
    UnfinishedBodies::BodyId id = 0;
    std::optional<Error> refusal = {};  // If set, the rest of the message is dropped.
  };

  std::optional<Delivery> BeginDelivery(const Transfer& transfer);
  void OnAborted(const Delivery& delivery);
  bool HasAllowedSize(uint64_t bytes);
  void Continue(const Transfer& transfer, const base::Bytes& payload);
  void RefuseUnfinished(const amqp::ReplyError& error) final;
  void SendFlow();

  const SettleMode settle_mode_;
  uint32_t delivery_count_;
  uint32_t credit_ = 0;
  bool is_credit_withdrawn_ = false;

  std::unique_ptr<Unfinished> unfinished_;
};

}  // namespace warren::broker::amqp10_protocol
