#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>

#include "absl/functional/any_invocable.h"

#include "amqp/client/channel.h"
#include "amqp/client/message.h"
#include "links/in_flight.h"
#include "links/kept_message.h"
#include "links/link_logic.h"
#include "links/message_sink.h"

namespace warren::links {

// When a message is acknowledged at the source.
enum class AckMode : uint8_t {
  kOnConfirm,  // After the destination has confirmed it. No message is lost.
  kOnPublish,  // After sending it. Messages are lost if the connection to the destination fails.
               // After the destination has reported an alarm, messages are neither sent nor
               // acknowledged until the alarm ends.
  kNoAck,      // Never: the source treats each message as acknowledged on delivery.
};

// Returns whether the broker at this end supports message positions
// (broker/messages/message_position.h).
bool SupportsPositions(const LinkRun& run, End end);
// Requests message positions from the source if both brokers support them. The destination then
// stores each message once, even if the link fails between the confirm and the acknowledgement.
void RequestPositions(const LinkRun& run, amqp::client::ConsumeSpec* consumer);

// Publishes the deliveries of a source channel at the destination, and acknowledges them.
//
//   source channel --OnDelivery()--> prepare --> destination channel
//        ^----- acknowledgements <--- InFlight <--- confirms
//
// If the destination refuses a message (basic.nack), the forwarder publishes it again every second
// until it is accepted. If the destination returns a mandatory message, the link fails, and the
// message is not acknowledged.
//
// The LinkLogic must declare the queues, set the prefetch count, and start the consumer. With
// kNoAck, it must set no-ack in basic.consume. With kOnConfirm, it must have enabled confirms on
// the destination channel. The forwarder replaces the callbacks OnConfirm() and OnReturn() of that
// channel.
//
// Threads: the links' thread. Must live until both connections are closed. The LinkLogic lives that
// long, so it should own the forwarder.
class Forwarder final : public MessageSink {
 public:
  struct Options {
    AckMode ack_mode = AckMode::kOnConfirm;
    // The link ends after it has settled this number of messages.
    std::optional<uint64_t> messages_max{};
  };
  // Fills in exchange, routing key and properties for the destination. They must stay valid until
  // the next call. Returns false to acknowledge the message without forwarding it. Called again
  // when a refused message is published again.
  using PrepareFn =
      absl::AnyInvocable<bool(const amqp::client::DeliveryView&, amqp::client::Message*)>;

  // `run` must outlive the forwarder.
  Forwarder(LinkRun* run, Options options, std::shared_ptr<amqp::client::Channel> source,
            std::shared_ptr<amqp::client::Channel> destination, PrepareFn prepare);

  // Calls run->WakeAt() if the message must wait. So do refusals by the destination.
  void OnDelivery(const amqp::client::DeliveryView& message) override;
  // Publishes refused messages again after InFlight::kRefusedDelay, and messages that have waited
  // for the end of an alarm.
  void Tick() override;
  uint64_t in_flight() const override { return in_flight_.size() + held_.size(); }
  const Quota& quota() const override { return quota_; }

 private:
  void Forward(const amqp::client::DeliveryView& message, uint32_t refusals);
  void OnConfirmed(const amqp::client::ConfirmRange& range);
  void Apply(const InFlight::Settlement& settlement);
  void Acknowledge(amqp::DeliveryTag tag);
  void CountSettled(uint64_t messages);

  LinkRun* const run_;
  const Options options_;
  const std::shared_ptr<amqp::client::Channel> source_;
  const std::shared_ptr<amqp::client::Channel> destination_;
  PrepareFn prepare_;
  InFlight in_flight_;
  std::deque<KeptMessage> held_;  // With kOnPublish, until the destination's alarm ends.
  Quota quota_;
};

}  // namespace warren::links
