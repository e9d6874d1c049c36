// Channel: consumers, basic.get and acknowledgements.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

#include "amqp/properties.h"
#include "broker/ports/link_extensions.h"
#include "protocols/amqp091/channel.h"

namespace warren::broker::amqp091 {

using amqp::ReplyCode;

void Channel::Handle(const amqp::BasicQos& method) {
  if (method.prefetch_size != 0) {
    return Refuse(ReplyCode::kNotImplemented,
                  absl::StrCat("prefetch_size!=0 (", method.prefetch_size, ")"));
  }
  // If limits per channel are disabled, the limit applies to each consumer.
  if (method.global && connection_.config().permits_global_qos) {
    SetChannelPrefetch(method.prefetch_count);
  } else {
    prefetch_ = method.prefetch_count;
    if (channel_prefetch() > 0) SetChannelPrefetch(0);  // As in RabbitMQ.
  }
  Send(amqp::BasicQosOk{});
}

void Channel::Handle(const amqp::BasicConsume& method) {
  std::optional<std::string> queue = OrLastQueue(method.queue);
  const std::optional<amqp::Table> arguments = queue ? Arguments(method.arguments) : std::nullopt;
  if (!arguments) return;
  Consumer::Options options;
  options.tag = method.consumer_tag.empty() ? connection_.GenerateName("amq.ctag-")
                                            : std::string(method.consumer_tag);
  options.no_ack = method.no_ack;
  options.exclusive = method.exclusive;
  options.prefetch = prefetch_;
  options.arguments = *arguments;
  ResultFn<Changed> answer =
      Answer<Changed>([this, tag = options.tag, no_wait = method.nowait](Changed) {
        const Consumer* const consumer = subscriber().Find(tag);
        if (consumer != nullptr && consumer->options().link && consumer->options().selection)
          OnSkipped(0, 0);  // Tells the link that it reads a stream.
        if (!no_wait) Send(amqp::BasicConsumeOk{.consumer_tag = tag});
      });
  Consume(*std::move(queue), std::move(options), std::move(answer));
}

void Channel::Handle(const amqp::BasicCancel& method) {
  Cancel(method.consumer_tag, Answer<Changed>([this, tag = std::string(method.consumer_tag),
                                               no_wait = method.nowait](Changed) {
           if (!no_wait) Send(amqp::BasicCancelOk{.consumer_tag = tag});
         }));
}

void Channel::OnCancelledByBroker(const std::string& tag, ConsumerEnd why) {
  if (connection_.Can("consumer_cancel_notify")) return cancelled_.push_back(tag);
  if (why == ConsumerEnd::kTimedOut) OnHeldTooLong();
}

// A client that does not know basic.cancel would wait for messages for ever.
void Channel::OnEvicted(const std::string& tag) {
  if (connection_.Can("consumer_cancel_notify")) return cancelled_.push_back(tag);
  method_ = {};
  Refuse(ReplyCode::kPreconditionFailed,
         absl::StrCat("consumer '", tag, "' was cancelled by an operator"));
}

void Channel::ReportRemovedBinding(const cluster::Binding& binding) {
  if (!connection_.is_link() || state_ != State::kOpen) return;
  Send(amqp::BasicReturn{.reply_code = kBindingReportCode,
                         .reply_text = binding.destination,
                         .exchange = binding.source,
                         .routing_key = binding.key});
  WriteContent(amqp::Properties().Encode(), base::Bytes());
}

void Channel::OnSkipped(uint64_t first_offset, uint64_t messages) {
  if (!connection_.is_link() || state_ != State::kOpen) return;
  amqp::Properties report;
  report.headers.emplace();
  report.headers->Set(kGapOffsetHeader, static_cast<int64_t>(first_offset));
  report.headers->Set(kGapMessagesHeader, static_cast<int64_t>(messages));
  Send(amqp::BasicReturn{
      .reply_code = kGapReportCode, .reply_text = {}, .exchange = {}, .routing_key = {}});
  WriteContent(report.Encode(), base::Bytes());
}

void Channel::OnHeldTooLong() {
  method_ = {};
  Refuse(ReplyCode::kPreconditionFailed,
         absl::StrCat("delivery acknowledgement on channel ", number(), " timed out"));
}

void Channel::Handle(const amqp::BasicGet& method) {
  std::optional<std::string> queue = OrLastQueue(method.queue);
  if (!queue) return;
  Get(*std::move(queue), method.no_ack, Answer<Fetched>([this](const Fetched& fetched) {
    if (fetched.message == nullptr) return Send(amqp::BasicGetEmpty{});
    const absl::StatusOr<Message> message = Message::Parse(fetched.message->content);
    if (!message.ok())
      return Refuse(ReplyCode::kInternalError, std::string(message.status().message()));
    Send(amqp::BasicGetOk{.delivery_tag = fetched.tag.value(),
                          .redelivered = fetched.message->acquired > 0,
                          .exchange = message->exchange(),
                          .routing_key = message->routing_key(),
                          .message_count = static_cast<uint32_t>(
                              std::min<uint64_t>(fetched.ready_left, UINT32_MAX))});
    WriteMessage(*message, *fetched.message, fetched.queue, nullptr);
  }));
}

// ---- Acknowledgements ---------------------------------------------------------------------------

void Channel::Handle(const amqp::BasicAck& method) {
  ContinueUnless(
      Settle(method.delivery_tag, method.multiple, queue::Verdict::kSettle, transaction_));
}

void Channel::Handle(const amqp::BasicNack& method) {
  const queue::Verdict verdict = method.requeue ? NackVerdict() : queue::Verdict::kDeadLetter;
  ContinueUnless(Settle(method.delivery_tag, method.multiple, verdict, transaction_));
}

void Channel::Handle(const amqp::BasicReject& method) {
  const queue::Verdict verdict =
      method.requeue ? queue::Verdict::kFail : queue::Verdict::kDeadLetter;
  ContinueUnless(Settle(method.delivery_tag, /*multiple=*/false, verdict, transaction_));
}

// Takes effect immediately, even in a transaction. Messages that the transaction has settled remain
// settled.
void Channel::Handle(const amqp::BasicRecover& method) {
  if (!method.requeue) return Refuse(ReplyCode::kNotImplemented, "requeue=false");
  Recover();
  Send(amqp::BasicRecoverOk{});
}

void Channel::Handle(const amqp::BasicRecoverAsync& method) {
  if (!method.requeue) return Refuse(ReplyCode::kNotImplemented, "requeue=false");
  Recover();
}

}  // namespace warren::broker::amqp091
