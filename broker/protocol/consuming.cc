// Channel: basic.qos, basic.consume, basic.cancel and basic.get.
#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"

#include "broker/protocol/channel_impl.h"
#include "broker/protocol/reply_to.h"
#include "cluster/catalog/arguments.h"

namespace warren::broker {

using amqp::ReplyCode;

void Channel::Handle(const amqp::BasicQos& method) {
  if (method.prefetch_size != 0) {
    return Refuse(ReplyCode::kNotImplemented,
                  absl::StrCat("prefetch_size!=0 (", method.prefetch_size, ")"));
  }
  // If limits per channel are disabled, the limit applies to each consumer.
  if (!method.global || !connection_->config().permits_global_qos) {
    prefetch_ = method.prefetch_count;
    if (subscriber_.limit() > 0) subscriber_.SetLimit(0);  // As in RabbitMQ.
    return Send(amqp::BasicQosOk{});
  }
  subscriber_.SetLimit(method.prefetch_count);
  Send(amqp::BasicQosOk{});
}

// ---- Consumers ----------------------------------------------------------------------------------

void Channel::Handle(const amqp::BasicConsume& method) {
  if (method.queue == kReplyQueue) return ConsumeReplies(method);
  bool ok = false;
  const std::string name = OrLastQueue(method.queue, &ok);
  if (!ok || !Allowed(Right::kRead, ResourceKind::kQueue, name)) return;
  const auto* queue = UseQueue(name);
  if (queue == nullptr) return;
  std::optional<Consumer::Options> options = ConsumerOptions(method, **queue);
  if (!options) return;
  if (subscriber_.Find(options->tag) != nullptr || options->tag == reply_tag_) {
    return Refuse(ReplyCode::kNotAllowed,
                  absl::StrCat("attempt to reuse consumer tag '", options->tag, "'"));
  }
  SetBusy(true);  // Until the queue has accepted or refused the consumer.
  subscriber_.Add(connection_->platform().links->Open(*queue), *std::move(options));
}

std::optional<Consumer::Options> Channel::ConsumerOptions(const amqp::BasicConsume& method,
                                                          const cluster::Queue& queue) {
  const bool is_quorum = queue.type == cluster::QueueType::kQuorum;
  const auto limit = connection_->config().consumers_per_channel_max;
  if (limit && subscriber_.consumers().size() >= *limit) {
    Refuse(ReplyCode::kNotAllowed,
           absl::StrCat("reached maximum (", *limit, ") of consumers per channel"));
    return std::nullopt;
  }
  if (is_quorum && subscriber_.limit() > 0) {
    Refuse(ReplyCode::kNotImplemented, absl::StrCat("queue '", queue.name, "' in vhost '",
                                                    queue.vhost, "' does not support global qos"));
    return std::nullopt;
  }
  if (method.exclusive && queue.config.single_active_consumer && !is_quorum) {
    Refuse(ReplyCode::kAccessRefused,
           absl::StrCat("queue '", queue.name, "' in vhost '", queue.vhost, "' in exclusive use"));
    return std::nullopt;
  }
  std::optional<amqp::Table> arguments = Arguments(method.arguments);
  if (!arguments) return std::nullopt;
  const cluster::Subject subject = {.kind = "queue", .name = queue.name, .vhost = queue.vhost};
  if (!Passes(cluster::CheckConsumerArguments(queue.type, *arguments, subject))) {
    return std::nullopt;
  }
  Consumer::Options options;
  options.tag =
      method.consumer_tag.empty() ? GenerateName("amq.ctag-") : std::string(method.consumer_tag);
  options.no_ack = method.no_ack;
  options.exclusive = method.exclusive;
  options.no_wait = method.nowait;
  options.prefetch = prefetch_;
  if (const amqp::Value* priority = arguments->Find("x-priority")) {
    options.priority = static_cast<int32_t>(*priority->AsInteger());
  }
  if (const amqp::Value* timeout = arguments->Find("x-consumer-timeout")) {
    options.timeout = static_cast<uint64_t>(*timeout->AsInteger()) * queue::kMillisecond;
  }
  const amqp::Value* const positions = arguments->Find(kPositionHeader);
  options.wants_positions = positions != nullptr && positions->AsBool().value_or(false);
  if (!ReadLinkArguments(*arguments, &options)) return std::nullopt;
  options.arguments = *std::move(arguments);
  return options;
}

bool Channel::TakesMessages() const { return connection_->OutputHasRoom(); }

void Channel::OnStarted(const Consumer& consumer) {
  if (!consumer.options().no_wait) Send(amqp::BasicConsumeOk{.consumer_tag = consumer.tag()});
  connection_->platform().registry->OnConsumerStarted(*connection_, number_, consumer);
  SetBusy(false);
}

void Channel::OnEnded(const Consumer& consumer, ConsumerEnd why) {
  const std::string& queue = consumer.link()->queue()->name;
  const bool started = consumer.started();
  if (started) connection_->platform().registry->OnConsumerGone(*connection_, number_, consumer);
  if (consumer.cancelling() != Consumer::Cancelling::kNo) return ConsumerCancelled(consumer);
  if (why == ConsumerEnd::kRefusedExclusive) {
    method_ = amqp::BasicConsume::kId;
    Refuse(ReplyCode::kAccessRefused, absl::StrCat("queue '", queue, "' in vhost '",
                                                   connection_->vhost(), "' in exclusive use"));
    return SetBusy(false);
  }
  if (!started) {
    method_ = amqp::BasicConsume::kId;
    if (why == ConsumerEnd::kNoLeader) {
      RefuseLeaderless(*consumer.link()->queue());
    } else {
      RefuseGone(*consumer.link()->queue());
    }
    return SetBusy(false);
  }
  if (connection_->Can("consumer_cancel_notify")) {
    cancelled_.push_back(consumer.tag());
  } else if (why == ConsumerEnd::kTimedOut) {
    RefuseTimedOut();
  }
}

void Channel::RefuseTimedOut() {
  method_ = {};
  Refuse(ReplyCode::kPreconditionFailed,
         absl::StrCat("delivery acknowledgement on channel ", number_, " timed out"));
}

// Sent after the answer to the current method. A client that deletes the queue from which it
// consumes would otherwise mistake this for the last frame, like the tests of amqplib.
void Channel::TellCancelled() {
  if (busy_) return;
  for (const std::string& tag : std::exchange(cancelled_, {})) {
    Send(amqp::BasicCancel{.consumer_tag = tag, .nowait = true});
  }
}

void Channel::Handle(const amqp::BasicCancel& method) {
  if (!reply_tag_.empty() && method.consumer_tag == reply_tag_) {
    if (!method.nowait) Send(amqp::BasicCancelOk{.consumer_tag = method.consumer_tag});
    EndReplies();
    return;
  }
  Consumer* const consumer = subscriber_.Find(method.consumer_tag);
  if (consumer == nullptr) {  // Treated as already cancelled.
    if (!method.nowait) Send(amqp::BasicCancelOk{.consumer_tag = method.consumer_tag});
    return;
  }
  SetBusy(true);
  consumer->Cancel(method.nowait);
}

// ---- Direct replies -----------------------------------------------------------------------------

void Channel::ConsumeReplies(const amqp::BasicConsume& method) {
  if (!method.no_ack) {
    return Refuse(ReplyCode::kPreconditionFailed, "reply consumer cannot acknowledge");
  }
  if (!reply_tag_.empty()) {
    return Refuse(ReplyCode::kPreconditionFailed, "reply consumer already set");
  }
  std::string tag =
      method.consumer_tag.empty() ? GenerateName("amq.ctag-") : std::string(method.consumer_tag);
  if (subscriber_.Find(tag) != nullptr) {
    return Refuse(ReplyCode::kNotAllowed,
                  absl::StrCat("attempt to reuse consumer tag '", tag, "'"));
  }
  AwaitReplies(std::move(tag));
  if (!method.nowait) Send(amqp::BasicConsumeOk{.consumer_tag = reply_tag_});
}

void Channel::OnReply(const ReplyAddress& address, const base::Bytes& content) {
  if (state_ != State::kOpen || reply_tag_.empty() || address != reply_address()) return;
  replication::DeliveredMessage message;
  message.content = content;
  WriteDelivery(reply_tag_, subscriber_.NextTag(), message, /*is_quorum=*/false);
  ++counters_->delivered_auto;
  connection_->Dirty();
}

// ---- Get ----------------------------------------------------------------------------------------

void Channel::Handle(const amqp::BasicGet& method) {
  if (IsReplyQueue(method.queue)) {
    return Refuse(ReplyCode::kNotImplemented, "basic.get on a direct reply-to queue");
  }
  bool ok = false;
  const std::string name = OrLastQueue(method.queue, &ok);
  if (!ok || !Allowed(Right::kRead, ResourceKind::kQueue, name)) return;
  const auto* queue = UseQueue(name);
  if (queue == nullptr) return;
  if ((*queue)->config.single_active_consumer) {
    return Refuse(ReplyCode::kResourceLocked,
                  absl::StrCat("cannot obtain access to locked queue '", name, "' in vhost '",
                               (*queue)->vhost, "'. basic.get operations are not supported by ",
                               std::string(cluster::QueueTypeName((*queue)->type)),
                               " queues with single active consumer"));
  }
  const bool is_same = getter_ != nullptr && getter_->link->queue()->group == (*queue)->group;
  if (!is_same) {
    getter_ = std::make_shared<Holder>();
    getter_->link = connection_->platform().links->Open(*queue);
  }
  get_no_ack_ = method.no_ack;
  SetBusy(true);
  getter_->link->Get(this, method.no_ack);
}

void Channel::OnGot(QueueLink&, const replication::DeliveredMessage* message, uint64_t ready_left,
                    bool gone) {
  method_ = amqp::BasicGet::kId;
  if (message != nullptr) {
    if (connection_->IsTraced()) TraceDelivered(*getter_->link->queue(), *message);
    const auto stored = ParseMessage(message->content);
    if (stored.ok()) {
      const amqp::DeliveryTag tag = subscriber_.NextTag();
      Send(amqp::BasicGetOk{
          .delivery_tag = tag.value(),
          .redelivered = message->acquired > 0,
          .exchange = stored->exchange,
          .routing_key = stored->routing_key,
          .message_count = static_cast<uint32_t>(std::min<uint64_t>(ready_left, UINT32_MAX))});
      const bool is_quorum = getter_->link->queue()->type == cluster::QueueType::kQuorum;
      WriteStored(*stored, *message, is_quorum);
      ++(get_no_ack_ ? counters_->got_auto : counters_->got);
      if (message->acquired > 0) ++counters_->redelivered;
      if (!get_no_ack_) HoldGot(tag, message->key);
    } else {
      Refuse(ReplyCode::kInternalError, std::string(stored.status().message()));
    }
  } else if (gone) {
    RefuseGone(*getter_->link->queue());
  } else {
    ++counters_->get_empty;
    Send(amqp::BasicGetEmpty{});
  }
  SetBusy(false);
}

// The queue cannot take back a message from basic.get when it times out, because it does not know
// the channel.
void Channel::HoldGot(amqp::DeliveryTag tag, queue::OrderKey key) {
  const queue::Span timeout = getter_->link->queue()->config.consumer_timeout.value_or(0);
  std::optional<base::MonotonicTime> deadline;
  if (timeout > 0) {
    deadline = connection_->platform().now() + absl::Microseconds(timeout);
    connection_->NoteDeadline(*deadline);
  }
  subscriber_.Hold(tag, getter_, key, deadline);
}

std::optional<base::MonotonicTime> Channel::CheckDeadlines(base::MonotonicTime now) {
  const std::optional<base::MonotonicTime> next = subscriber_.NextDeadline();
  if (!next || *next > now) return next;
  RefuseTimedOut();
  return std::nullopt;
}

void Channel::OnNoLeader(QueueLink& link) {
  method_ = amqp::BasicGet::kId;
  RefuseLeaderless(*link.queue());
  SetBusy(false);
}

}  // namespace warren::broker
