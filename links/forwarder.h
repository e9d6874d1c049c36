#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>

#include "absl/functional/any_invocable.h"

#include "amqp/client/channel.h"
#include "amqp/client/message.h"
#include "base/containers/ring.h"
#include "links/command_channel.h"
#include "links/link_logic.h"
#include "links/message_sink.h"

namespace warren::links {

// Publishes the messages of a link at a broker.
//
//   answer                      action
//   basic.ack                   settles the message
//   basic.nack                  publishes it again each second. Warren tells which queues have
//                               refused it, and only these get it again
//   an error about a message    publishes the unconfirmed messages one at a time. The one that
//                               causes the error is reported as refused
//   any other error, a return   reports a failure. After Open(), publishes the unconfirmed messages
//                               again in order, one at a time until one is confirmed
//
// Threads: the links' thread. Must live until the connections are closed.
class Forwarder final : public MessageSink {
 public:
  // Fills in exchange, routing key and properties for the destination. They must stay valid until
  // the next call. Returns false to drop the message. Called again when it is published again.
  using PrepareFn =
      absl::AnyInvocable<bool(const amqp::client::DeliveryView&, amqp::client::Message*)>;
  enum class Pace : uint8_t {
    kUnordered,     // Later messages may overtake one that a full queue has refused.
    kUntilRefused,  // As kOneAtATime while a refused message is unsettled.
    kOneAtATime,    // A message is published only when the one before it was accepted.
    kWait,
  };
  struct Options {
    End end = End::kDestination;
    bool uses_confirms = true;  // False: a message is settled as soon as it is sent.
    // This queue or exchange must exist. That is checked by Open(), and every five seconds.
    std::optional<amqp::client::QueueSpec> queue{};  // Declared if it is missing, unless passive.
    std::string exchange{};
    // With `queue`: a fanout exchange that Open() declares, and binds to that queue.
    std::string own_exchange{};
    bool is_move = false;  // Each message reaches one queue, whatever its header CC says.
    absl::AnyInvocable<Pace(size_t unconfirmed) const> pace{};  // Null: kUnordered.
    absl::AnyInvocable<void()> on_nacked{};                     // May be null.
    PrepareFn prepare{};
  };

  // `run` must outlive the forwarder.
  Forwarder(LinkRun* run, Options options, Events events);

  void Open() override;
  bool HasRoom() const override { return unsent_.empty() && MayPublish(); }
  void Send(HeldMessage message) override;
  void Tick() override;
  void Stop() override { is_stopped_ = true; }
  bool AwaitsAnswers() const override { return unanswered_ > 0; }
  std::string Problem() const override;

 private:
  template <typename Callback>
  auto UntilClosed(Callback callback);
  void BindOwnExchange();
  void OpenChannel();
  void Watch();
  void OnClosed(const absl::Status& why);
  void Fail(const absl::Status& why);
  void DropChannel();

  Pace GetPace() const { return options_.pace ? options_.pace(unanswered_) : Pace::kUnordered; }
  bool MayPublish() const;
  bool GoesAlone(const HeldMessage& message) const;
  void PublishUnsent();
  void Publish(HeldMessage message);
  void EditHeaders(const HeldMessage& message, amqp::client::Message* outgoing);
  std::optional<HeldMessage>* FindPublished(uint64_t number);
  bool RoutesAgain(std::string_view body);
  void OnReturned(const amqp::client::ReturnedView& returned);
  void OnConfirmed(const amqp::client::ConfirmRange& range);

  LinkRun* const run_;
  Options options_;
  Events events_;
  CommandChannel commands_;
  std::shared_ptr<amqp::client::Channel> channel_;  // Null while the forwarder is not open.
  uint64_t dropped_channels_ = 0;
  base::MonotonicTime next_watch_;
  bool is_stopped_ = false;

  std::deque<HeldMessage> unsent_;
  // In the order of their numbers, from the oldest one without an answer. Empty: answered.
  base::Ring<std::optional<HeldMessage>> published_;
  uint64_t first_number_ = 0;  // Of published_.front().
  size_t unanswered_ = 0;
  std::deque<HeldMessage> nacked_;  // Until the next Tick().
  size_t nacked_unsettled_ = 0;     // Also those that were published again.
  std::string why_nacked_;
  uint64_t uncheckable_ = 0;  // Refusals for a position. Each power of two is logged.

  bool is_proven_ = true;  // A message was confirmed since the latest error.
  size_t accepted_bytes_max_ = 0;
  size_t suspects_ = 0;    // One of this many first messages of unsent_ has caused an error.
  bool is_alone_ = false;  // The latest message must be answered before the next one is published.
  std::string
      properties_;  // Of the message that is being published, if EditHeaders() changed them.
};

}  // namespace warren::links
