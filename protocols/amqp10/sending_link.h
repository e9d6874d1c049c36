// SendingLink: a link on which the client receives messages.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>

#include "base/containers/ring.h"
#include "protocols/amqp10/link.h"
#include "replication/protocol/message.h"

namespace warren::broker::amqp10_protocol {

// Keeps the client's credit, sends messages as credit and window permit, and answers drain and
// echo.
class SendingLink : public Link {
 public:
  SendingLink(Session* session, const Attach& attach)
      : Link(session, attach), message_bytes_max_(attach.message_bytes_max) {}

  void OnFlow(const Flow& flow) override;
  void OnTransfer(const Transfer& transfer, const base::Bytes& payload) final;
  uint64_t held_bytes() const override { return ready_bytes_; }
  amqp::Table Describe(ChannelRow* session) const override;

 protected:
  struct Ready {
    uint64_t tag = 0;  // See Subscriber. 0 if the message is from no queue.
    replication::DeliveredMessage message = {};
  };
  struct Encoded {
    std::string_view head = {};  // Valid until the next conversion on this shard.
    base::BytesChain rest = {};
  };

  // The default converts a stored message. Returns nullopt for a damaged one.
  virtual std::optional<Encoded> Encode(const Ready& ready) const;
  virtual void OnSent(uint64_t /*delivery_id*/, uint64_t /*tag*/) {}
  virtual bool SendsSettled() const { return true; }
  virtual bool ReadsStream() const { return false; }
  // The default is for a link whose messages are all in ready().
  void Work() override;

  void Add(Ready ready);
  void SendReady();
  Ready TakeLast();
  const base::Ring<Ready>& ready() const { return ready_; }
  uint32_t credit() const { return credit_; }
  bool drains() const { return drains_; }
  bool TakeEcho() { return std::exchange(wants_echo_, false); }
  // Returns whether all messages for which there is credit have been sent completely.
  bool HasSentAll() const {
    return (ready_.empty() || credit_ == 0) && !session().IsSending(handle());
  }

  struct News {
    std::optional<uint64_t> available = {};
    std::optional<bool> is_active = {};  // For a single active consumer.
  };
  void SendFlow(const News& news);
  void EndDrain(const News& news);  // Uses up the credit, and tells the client.

 private:
  bool HasAllowedSize(size_t bytes);  // Otherwise the link fails.

  const uint64_t message_bytes_max_;
  uint32_t delivery_count_ = 0;
  uint32_t credit_ = 0;
  bool drains_ = false;  // Until EndDrain().
  bool wants_echo_ = false;
  base::Ring<Ready> ready_;
  uint64_t ready_bytes_ = 0;
};

}  // namespace warren::broker::amqp10_protocol
