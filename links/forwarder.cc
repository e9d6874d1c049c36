#include "links/forwarder.h"

#include <utility>

#include "absl/strings/str_cat.h"

#include "broker/messages/message_position.h"

namespace warren::links {

namespace client = amqp::client;

namespace {

// A queue refuses a message if its position is so old that the queue cannot tell whether it has
// stored the message already. After this number of refusals the message is published without its
// position: a possible duplicate is better than a message that never arrives.
constexpr uint32_t kCheckedRefusalsMax = 60;
constexpr absl::Duration kAlarmCheckInterval = absl::Seconds(1);

}  // namespace

Forwarder::Forwarder(LinkRun* run, Options options, std::shared_ptr<client::Channel> source,
                     std::shared_ptr<client::Channel> destination, PrepareFn prepare)
    : run_(run),
      options_(options),
      source_(std::move(source)),
      destination_(std::move(destination)),
      prepare_(std::move(prepare)),
      quota_(options.messages_max) {
  destination_->OnConfirm([this](const client::ConfirmRange& range) { OnConfirmed(range); });
  destination_->OnReturn([this](const client::ReturnedView& returned) {
    // The destination confirms a returned message, too. The link ignores confirms after a failure,
    // so the message stays at the source.
    run_->Fail(absl::NotFoundError(
        absl::StrCat("the destination returned a message: ",
                     absl::string_view(returned.text.data(), returned.text.size()))));
  });
}

bool SupportsPositions(const LinkRun& run, End end) {
  const amqp::Value* const all = run.ServerProperties(end).Find("capabilities");
  const amqp::Table* const table = all == nullptr ? nullptr : all->AsTable();
  const amqp::Value* const one =
      table == nullptr ? nullptr : table->Find(broker::kPositionsCapability);
  return one != nullptr && one->AsBool().value_or(false);
}

void RequestPositions(const LinkRun& run, client::ConsumeSpec* consumer) {
  if (!SupportsPositions(run, End::kSource) || !SupportsPositions(run, End::kDestination)) return;
  consumer->arguments.Set(broker::kPositionHeader, true);
}

void Forwarder::OnDelivery(const client::DeliveryView& message) {
  // Messages beyond the limit return to their queue when the link ends.
  if (run_->IsOver() || !quota_.Take()) return;
  const bool may_hold = options_.ack_mode == AckMode::kOnPublish;
  if (may_hold && (run_->IsBlocked() || !held_.empty())) {
    held_.emplace_back(message);
    run_->WakeAt(run_->Now() + kAlarmCheckInterval);
  } else {
    Forward(message, 0);
  }
}

void Forwarder::Forward(const client::DeliveryView& message, uint32_t refusals) {
  client::Message outgoing;
  if (!prepare_(message, &outgoing)) {
    ++run_->counters().dropped;
    if (options_.ack_mode != AckMode::kNoAck) Acknowledge(message.tag);
    return CountSettled(1);
  }
  const absl::StatusOr<uint64_t> number = destination_->Publish(outgoing, message);
  if (!number.ok()) return run_->Fail(number.status());
  if (refusals == 0) ++run_->counters().forwarded;
  run_->OnForwarded();
  switch (options_.ack_mode) {
    case AckMode::kOnConfirm:
      return in_flight_.Add(*number, {.content = KeptMessage(message), .refusals = refusals});
    case AckMode::kOnPublish:
      Acknowledge(message.tag);
      return CountSettled(1);
    case AckMode::kNoAck:
      return CountSettled(1);
  }
}

void Forwarder::Tick() {
  while (!held_.empty() && !run_->IsBlocked() && !run_->IsOver()) {
    Forward(held_.front().view(), 0);
    held_.pop_front();
  }
  while (!run_->IsOver()) {
    std::optional<InFlight::Message> refused = in_flight_.TakeRefused(run_->Now());
    if (!refused) return;
    KeptMessage& message = refused->content;
    if (refused->refusals >= kCheckedRefusalsMax) {
      message.SetProperties(broker::WithoutProducer(message.view().properties));
    }
    Forward(message.view(), refused->refusals);
  }
}

void Forwarder::OnConfirmed(const client::ConfirmRange& range) {
  if (run_->IsOver() || options_.ack_mode != AckMode::kOnConfirm) return;
  const uint64_t settled = in_flight_.OnConfirmed(
      range, run_->Now(), [this](const InFlight::Settlement& each) { Apply(each); });
  if (range.acked) return CountSettled(settled);
  run_->WakeAt(run_->Now() + InFlight::kRefusedDelay);
  run_->counters().refused += settled;
}

// Ignores errors. An error means that the channel is closed, so the link has already failed.
void Forwarder::Apply(const InFlight::Settlement& settlement) {
  (void)source_->Ack(settlement.tag,
                     settlement.up_to ? client::Extent::kUpTo : client::Extent::kOne);
}

void Forwarder::Acknowledge(amqp::DeliveryTag tag) { Apply({.tag = tag}); }

void Forwarder::CountSettled(uint64_t messages) {
  run_->counters().settled += messages;
  if (quota_.Settle(messages)) run_->Finish();
}

}  // namespace warren::links
