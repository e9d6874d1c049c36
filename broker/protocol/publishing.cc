// Channel: basic.publish.
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "broker/protocol/channel_impl.h"
#include "broker/protocol/reply_to.h"

namespace warren::broker {

using amqp::ReplyCode;

void Channel::Handle(const amqp::BasicPublish& method) {
  if (method.immediate) return Refuse(ReplyCode::kNotImplemented, "immediate=true");
  content_.Begin(method);
}

void Channel::OnMessage() {
  const Topology& topology = Latest();
  method_ = amqp::BasicPublish::kId;
  const IncomingMessage& message = content_.message();
  if (mode_ == Mode::kConfirm) ++counters_->published_confirm;
  CheckedMessage checked({.exchange = message.exchange,
                          .routing_key = message.routing_key,
                          .properties = message.properties,
                          .body = message.body});
  std::optional<amqp::ReplyError> refusal = publisher_.Check(
      topology, {.actor = connection_->actor(), .tags = connection_->tags()}, &checked);
  if (refusal) return Refuse(*std::move(refusal));
  if (connection_->is_link() && !ReadOnlyQueues(&checked)) return;
  if (checked.properties.reply_to() == kReplyQueue) {
    if (reply_tag_.empty()) {
      return Refuse(ReplyCode::kPreconditionFailed, "fast reply consumer does not exist");
    }
    checked.SetReplyTo(EncodeReplyName(reply_address()));
  }
  if (message.exchange.empty() && IsReplyQueue(message.routing_key)) return PublishReply(checked);

  RoutingResult routed = publisher_.Route(topology, checked);
  connection_->NoteRouteSteps(routed.steps);
  if (routed.IsTooExpensive()) return Refuse(TooExpensiveToRoute());
  if (checked.vhost->record().tracing) TracePublished(checked, routed.copies);
  Publish(std::move(routed));
}

// An unroutable message is returned before it is confirmed.
void Channel::Publish(RoutingResult&& routed) {
  const size_t queues = routed.queue_count();
  const IncomingMessage& message = content_.message();
  const std::shared_ptr<ExchangeTraffic>& exchange = publisher_.exchange_traffic();
  if (queues == 0) {
    ++(message.mandatory ? counters_->unroutable_returned : counters_->unroutable_dropped);
    ++(message.mandatory ? exchange->unroutable_returned : exchange->unroutable_dropped);
  }
  if (mode_ == Mode::kTransaction) return KeepForCommit(std::move(routed));
  if (queues == 0 && message.mandatory) ReturnMessage(message);
  PublishTicket ticket;
  if (mode_ == Mode::kConfirm) {
    ticket = PublishTicket(confirms_.Begin(static_cast<uint32_t>(queues), exchange));
    if (queues == 0) {
      FlushLater();
    } else {
      const ProtocolPlatform& platform = connection_->platform();
      confirm_time_.Begin(ticket.value(), platform.now, &platform.latencies->confirm);
    }
  }
  if (!publisher_.Send(std::move(routed), ticket)) SetBusy(true);
}

void Channel::OnOutcome(PublishTicket first, PublishTicket last, bool is_stored) {
  if (mode_ == Mode::kConfirm) {
    confirms_.Resolve(first.value(), last.value(), is_stored);
    if (base::IsPlanted<PlantedBug::kConfirmBeforeAllQueues>(connection_->config().planted_bug)) {
      constexpr int kQueues = 16;  // Counts one result for up to 16 queues.
      for (int i = 0; i < kQueues; ++i) confirms_.Resolve(first.value(), last.value(), is_stored);
    }
    if (confirms_.HasNews()) FlushLater();
  } else if (transaction_ != nullptr && transaction_->committing) {
    OnCommitOutcome(first, last, is_stored);
  }
}

void Channel::OnRoom() {
  if (transaction_ != nullptr && transaction_->committing) return SendCommitted();
  SetBusy(false);
}

void Channel::ReturnMessage(const IncomingMessage& message) {
  ReturnMessage({.exchange = message.exchange,
                 .routing_key = message.routing_key,
                 .properties = message.properties},
                message.body.Flatten());
}

void Channel::ReturnMessage(const MessageHead& message, const base::Bytes& body) {
  Send(amqp::BasicReturn{.reply_code = static_cast<uint16_t>(ReplyCode::kNoRoute),
                         .reply_text = "NO_ROUTE",
                         .exchange = message.exchange,
                         .routing_key = message.routing_key});
  WriteContent(message.properties, body);
}

// Sends an answer directly to the client that waits for it. Not repeated after failures, and not
// part of transactions.
void Channel::PublishReply(const CheckedMessage& checked) {
  if (checked.vhost->record().tracing) TracePublished(checked, {});
  const IncomingMessage& message = content_.message();
  const std::optional<ReplyAddress> address = ParseReplyName(message.routing_key);
  std::string changed;
  const bool sent =
      address && connection_->platform().replies->SendReply(
                     *address, EncodeMessage({.exchange = message.exchange,
                                              .routing_key = message.routing_key,
                                              .properties = checked.StoredProperties(&changed)},
                                             message.body));
  if (!sent && message.mandatory) ReturnMessage(message);
  if (mode_ != Mode::kConfirm) return;
  confirms_.Begin(0);
  FlushLater();
}

ReplyAddress Channel::reply_address() const {
  return {.node = connection_->platform().node,
          .shard = connection_->platform().shard,
          .connection = connection_->id(),
          .channel = number_,
          .token = reply_token_};
}

void Channel::AwaitReplies(std::string tag) {
  const ProtocolPlatform& platform = connection_->platform();
  reply_tag_ = std::move(tag);
  reply_token_ = {platform.random(), platform.random()};
  platform.replies->Begin(reply_address());
}

void Channel::EndReplies() {
  if (reply_tag_.empty()) return;
  connection_->platform().replies->End(reply_address());
  reply_tag_.clear();
}

}  // namespace warren::broker
