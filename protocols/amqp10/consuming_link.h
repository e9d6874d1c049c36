// ConsumingLink: a link on which the client consumes from a queue or a stream.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/container/btree_map.h"

#include "protocols/amqp10/sending_link.h"

namespace warren::broker::amqp10_protocol {

// Passes the client's credit on to a consumer. If the client lowers its credit, the messages that
// are already on their way return to the queue, in order and without counting as failed.
class ConsumingLink final : public SendingLink {
 public:
  ConsumingLink(Session* session, const Attach& attach);

  void OnDelivered(const Deliveries& deliveries);
  void OnConsumerEnded(ConsumerEnd why);
  // A transaction that has used the outcome of this delivery was rolled back.
  void PutBack(uint64_t delivery_id, uint64_t tag) { unsettled_.emplace(delivery_id, tag); }

  void OnFlow(const Flow& flow) override;
  uint64_t OnDisposition(DeliveryRange range, const Disposition& disposition) override;
  uint64_t held_bytes() const override;
  amqp::Table Describe(ChannelRow* session) const override;

 private:
  enum class Echo : uint8_t { kNone, kCounting, kCounted };

  void Open(const Attach& attach) override;
  void Subscribe(const Address& source);
  void Consume(const std::string& queue);
  void AcceptSource();
  void Work() override;
  void Close(base::Callback<void()> done) override;
  void OnStopped() override;
  void OnSent(uint64_t delivery_id, uint64_t tag) override;
  bool SendsSettled() const override { return options_.no_ack; }
  bool ReadsStream() const override { return queue_->traits().has_offsets; }

  Consumer* FindConsumer() const { return session().subscriber().Find(options_.tag); }
  void ContinueDrain(Consumer* consumer, uint32_t wanted);
  void ContinueEcho(const Consumer* consumer);
  void ReturnReady(size_t keep);
  void ReturnReady(size_t keep, queue::Verdict verdict);
  void Resume();
  void ConfirmSettlement(DeliveryRange range, Code outcome, uint32_t late_before);

  Consumer::Options options_;
  QueuePointer queue_;   // Null until the consumer has started.
  std::string filters_;  // See FilterSet::applied.
  const bool settles_second_;
  absl::btree_map<uint64_t, uint64_t> unsettled_;  // From delivery id to tag.
  uint64_t sent_end_ = 0;                          // Greater than all delivery ids of this link.
  uint64_t timed_out_end_ = 0;  // The queue has taken back the deliveries with lower ids.
  bool has_asked_ = false;      // The queue was drained since the last flow.
  Echo echo_ = Echo::kNone;
  std::optional<uint64_t> available_;  // For Echo::kCounted.
  std::optional<bool> told_active_;
  bool has_had_flow_ = false;
  bool has_timed_out_ = false;  // There is no consumer until the client has settled all messages.
};

}  // namespace warren::broker::amqp10_protocol
