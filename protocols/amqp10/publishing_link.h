// PublishingLink: a link on which the client publishes.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "base/containers/ring.h"
#include "broker/clients/channel_publisher.h"
#include "formats/amqp10/sections.h"
#include "protocols/amqp10/receiving_link.h"

namespace warren::broker::amqp10_protocol {

// Has a publisher of its own, so a queue without room stops only its links. The messages that
// still arrive for its credit wait here.
class PublishingLink final : public ReceivingLink, private ChannelPublisher {
 public:
  PublishingLink(Session* session, const Attach& attach)
      : ReceivingLink(session, attach), ChannelPublisher(session) {}

  bool Publishes() const override { return true; }
  void CheckPermissions() override;
  void SendOutcomes() override;
  bool PrepareEnd() override { return waiting_.empty() && IsReady(); }
  uint64_t held_bytes() const override { return waiting_bytes_; }
  amqp::Table Describe(ChannelRow* session) const override;

 private:
  struct Unconfirmed {
    uint32_t delivery_id = 0;
    Code outcome = Code::kAccepted;  // kUnknown after it was sent.
    queue::Refusal reason = queue::Refusal::kNone;

    std::vector<QueuePointer> refused_by = {};
  };

  void Open(const Attach& attach) override;
  void Work() override;
  void OnStopped() override;
  uint32_t WantedCredit() const override;
  bool TakesCreditBack() const override;
  void OnMessage(Delivery delivery) override;

  bool IsReady() const {
    return publisher().state() == Publisher::State::kReady && !publisher().has_waiting() &&
           !awaits_turn_;
  }
  void PublishWaiting();
  void AddWaitingBytes(int64_t bytes);
  // Returns false if the same message must be published again, when its permissions are known.
  bool Publish(const Delivery& delivery);
  std::optional<Error> FindRoute(const amqp10::Properties& properties, Address* route) const;
  bool Send(const Delivery& delivery, ClientMessage message);
  void SendInTransaction(const Delivery& delivery, const ClientMessage& message);
  void OnRefusal(const Delivery& delivery, const amqp::ReplyError& refusal);
  void SendOutcome(Session::Ids ids, const Unconfirmed& like);

  void OnRoom() override { session().FlushLater(); }
  void OnAccessDecided() override { PublishWaiting(); }
  void OnReturned(const MessageHead& /*head*/, const base::Bytes& /*body*/) override;
  void OnRefused(uint64_t first, uint64_t last, const QueuePointer& queue,
                 queue::Refusal reason) override;
  void OnQueueDeleted() override;

  std::optional<Address> target_;  // Not set: each message has its own.
  base::Ring<Delivery> waiting_;
  uint64_t waiting_bytes_ = 0;
  bool awaits_turn_ = false;
  base::Ring<Unconfirmed> unconfirmed_;
  uint64_t first_unconfirmed_ = 1;  // Its number in Publisher::confirms().
  bool selects_queues_ = false;     // The client is a link; see docs/link-extensions.md.
};

}  // namespace warren::broker::amqp10_protocol
