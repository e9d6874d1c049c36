// Calls of a channel and their replies. Messages are handled in channel_messages.cc.
#include "amqp/client/channel.h"

#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"

#include "amqp/client/error.h"
#include "amqp/client/session.h"
#include "amqp/table.h"

namespace warren::amqp::client {
namespace {

bool Fits(std::initializer_list<std::string_view> names) {
  for (const std::string_view name : names) {
    if (name.size() > kShortStringMax) return false;
  }
  return true;
}

absl::Status TooLong() {
  return absl::InvalidArgumentError("names must not be longer than 255 bytes");
}
absl::Status NotEncodable() {
  return absl::InvalidArgumentError(
      "the arguments contain a name longer than 255 bytes, or are nested too deeply");
}

}  // namespace

absl::Status Channel::CheckOpen() const {
  if (!closed_.ok()) return closed_;
  if (closing_ || session_ == nullptr) return absl::CancelledError("the channel is being closed");
  return absl::OkStatus();
}

template <typename M>
void Channel::Send(const M& method) {
  AppendMethodFrame(session_->OutputFor()->text(), number_, method);
}

template <typename M>
void Channel::CallServer(const M& method, MethodId answer, Done done, std::string name) {
  const absl::Status open = CheckOpen();
  if (!open.ok()) {
    done(open);
    return;
  }
  Send(method);
  calls_.PushBack({.answer = answer, .done = std::move(done), .got = {}, .name = std::move(name)});
}

void Channel::OpenSent(Done done) {
  calls_.PushBack({.answer = ChannelOpenOk::kId, .done = std::move(done), .got = {}, .name = {}});
}

void Channel::DeclareQueue(const QueueSpec& queue, Done done) {
  if (!Fits({queue.name})) return done(TooLong());
  if (!Encodable(queue.arguments)) return done(NotEncodable());
  const std::string arguments = EncodeTable(queue.arguments);
  CallServer(QueueDeclare{.queue = queue.name,
                          .passive = queue.passive,
                          .durable = queue.durable,
                          .exclusive = queue.exclusive,
                          .auto_delete = queue.auto_delete,
                          .arguments = TableView(arguments)},
             QueueDeclareOk::kId, std::move(done));
}

void Channel::DeleteQueue(std::string_view queue, DeleteCondition condition, Done done) {
  if (!Fits({queue})) return done(TooLong());
  CallServer(
      QueueDelete{.queue = queue, .if_unused = condition.if_unused, .if_empty = condition.if_empty},
      QueueDeleteOk::kId, std::move(done));
}

void Channel::PurgeQueue(std::string_view queue, Done done) {
  if (!Fits({queue})) return done(TooLong());
  CallServer(QueuePurge{.queue = queue}, QueuePurgeOk::kId, std::move(done));
}

void Channel::DeclareExchange(const ExchangeSpec& exchange, Done done) {
  if (!Fits({exchange.name, exchange.type})) return done(TooLong());
  if (!Encodable(exchange.arguments)) return done(NotEncodable());
  const std::string arguments = EncodeTable(exchange.arguments);
  CallServer(ExchangeDeclare{.exchange = exchange.name,
                             .type = exchange.type,
                             .passive = exchange.passive,
                             .durable = exchange.durable,
                             .auto_delete = exchange.auto_delete,
                             .internal = exchange.internal,
                             .arguments = TableView(arguments)},
             ExchangeDeclareOk::kId, std::move(done));
}

void Channel::DeleteExchange(std::string_view exchange, DeleteCondition condition, Done done) {
  if (!Fits({exchange})) return done(TooLong());
  CallServer(ExchangeDelete{.exchange = exchange, .if_unused = condition.if_unused},
             ExchangeDeleteOk::kId, std::move(done));
}

void Channel::Bind(const BindingSpec& binding, Done done) {
  if (!Fits({binding.source, binding.destination, binding.routing_key})) return done(TooLong());
  if (!Encodable(binding.arguments)) return done(NotEncodable());
  const std::string arguments = EncodeTable(binding.arguments);
  if (binding.kind == Destination::kQueue) {
    CallServer(QueueBind{.queue = binding.destination,
                         .exchange = binding.source,
                         .routing_key = binding.routing_key,
                         .arguments = TableView(arguments)},
               QueueBindOk::kId, std::move(done));
  } else {
    CallServer(ExchangeBind{.destination = binding.destination,
                            .source = binding.source,
                            .routing_key = binding.routing_key,
                            .arguments = TableView(arguments)},
               ExchangeBindOk::kId, std::move(done));
  }
}

void Channel::Unbind(const BindingSpec& binding, Done done) {
  if (!Fits({binding.source, binding.destination, binding.routing_key})) return done(TooLong());
  if (!Encodable(binding.arguments)) return done(NotEncodable());
  const std::string arguments = EncodeTable(binding.arguments);
  if (binding.kind == Destination::kQueue) {
    CallServer(QueueUnbind{.queue = binding.destination,
                           .exchange = binding.source,
                           .routing_key = binding.routing_key,
                           .arguments = TableView(arguments)},
               QueueUnbindOk::kId, std::move(done));
  } else {
    CallServer(ExchangeUnbind{.destination = binding.destination,
                              .source = binding.source,
                              .routing_key = binding.routing_key,
                              .arguments = TableView(arguments)},
               ExchangeUnbindOk::kId, std::move(done));
  }
}

void Channel::SetPrefetch(uint16_t count, PrefetchScope scope, Done done) {
  CallServer(BasicQos{.prefetch_count = count, .global = scope == PrefetchScope::kChannel},
             BasicQosOk::kId, std::move(done));
}

void Channel::SelectConfirms(Done done) {
  CallServer(ConfirmSelect{}, ConfirmSelectOk::kId, std::move(done));
  if (is_open()) confirming_ = true;  // All messages published after confirm.select are counted.
}

void Channel::SelectTransactions(Done done) {
  CallServer(TxSelect{}, TxSelectOk::kId, std::move(done));
}
void Channel::Commit(Done done) { CallServer(TxCommit{}, TxCommitOk::kId, std::move(done)); }
void Channel::Rollback(Done done) { CallServer(TxRollback{}, TxRollbackOk::kId, std::move(done)); }

void Channel::Recover(Done done) {
  CallServer(BasicRecover{.requeue = true}, BasicRecoverOk::kId, std::move(done));
}

void Channel::Get(std::string_view queue, AckMode ack, OnGot got) {
  const absl::Status open = Fits({queue}) ? CheckOpen() : TooLong();
  if (!open.ok()) return got(open);
  Send(BasicGet{.queue = queue, .no_ack = ack == AckMode::kAutomatic});
  calls_.PushBack({.answer = BasicGetOk::kId, .done = {}, .got = std::move(got), .name = {}});
}

void Channel::Close(Done done) {
  CallServer(ChannelClose{.reply_code = 200, .reply_text = "Goodbye"}, ChannelCloseOk::kId,
             std::move(done));
  closing_ = true;
}

void Channel::Consume(const ConsumeSpec& consumer, OnDelivery on_delivery, Done done) {
  std::string tag = consumer.consumer_tag;
  if (tag.empty()) tag = absl::StrCat("warren.", number_, ".", ++generated_tags_);
  if (!Fits({consumer.queue, tag})) return done(TooLong());
  if (!Encodable(consumer.arguments)) return done(NotEncodable());
  const absl::Status open = CheckOpen();
  if (!open.ok()) return done(open);
  auto [entry, is_new] = consumers_.try_emplace(tag, nullptr);
  if (!is_new) {
    return done(
        absl::AlreadyExistsError(absl::StrCat("this channel already has a consumer '", tag, "'")));
  }
  entry->second = std::make_unique<OnDelivery>(std::move(on_delivery));
  const std::string arguments = EncodeTable(consumer.arguments);
  CallServer(BasicConsume{.queue = consumer.queue,
                          .consumer_tag = tag,
                          .no_local = consumer.no_local,
                          .no_ack = consumer.ack == AckMode::kAutomatic,
                          .exclusive = consumer.exclusive,
                          .arguments = TableView(arguments)},
             BasicConsumeOk::kId, std::move(done), tag);
}

void Channel::Cancel(std::string_view consumer_tag, Done done) {
  if (!Fits({consumer_tag})) return done(TooLong());
  CallServer(BasicCancel{.consumer_tag = consumer_tag}, BasicCancelOk::kId, std::move(done),
             std::string(consumer_tag));
}

void Channel::ReturnMessages() {
  if (!is_open() || consumers_.empty()) return;
  for (const auto& [tag, on_delivery] : consumers_) {
    Send(BasicCancel{.consumer_tag = tag, .nowait = true});
  }
  Recover(nullptr);
}

// ---- Methods from the server ------------------------------------------------------------------

bool Channel::Answered(MethodId answer, Reply reply) {
  if (calls_.empty() || calls_.front().answer != answer) return false;
  Done done = std::move(calls_.front().done);
  calls_.PopFront();
  done(std::move(reply));
  return true;
}

bool Channel::OnMethod(const Method& method) {
  if (const auto* ok = std::get_if<QueueDeclareOk>(&method)) {
    return Answered(QueueDeclareOk::kId, {.name = std::string(ok->queue),
                                          .messages = ok->message_count,
                                          .consumers = ok->consumer_count});
  }
  if (const auto* ok = std::get_if<QueueDeleteOk>(&method)) {
    return Answered(QueueDeleteOk::kId, {.name = {}, .messages = ok->message_count});
  }
  if (const auto* ok = std::get_if<QueuePurgeOk>(&method)) {
    return Answered(QueuePurgeOk::kId, {.name = {}, .messages = ok->message_count});
  }
  if (const auto* ok = std::get_if<BasicConsumeOk>(&method)) {
    return Answered(BasicConsumeOk::kId, {.name = std::string(ok->consumer_tag)});
  }
  if (const auto* ok = std::get_if<BasicCancelOk>(&method)) return CancelAnswered(*ok);
  if (std::holds_alternative<BasicGetEmpty>(method)) return OnGetEmpty();
  if (const auto* ack = std::get_if<BasicAck>(&method)) {
    return OnConfirmed(ack->delivery_tag, ack->multiple, true);
  }
  if (const auto* nack = std::get_if<BasicNack>(&method)) {
    return OnConfirmed(nack->delivery_tag, nack->multiple, false);
  }
  if (const auto* cancel = std::get_if<BasicCancel>(&method)) {
    CancelledByServer(*cancel);
    return true;
  }
  if (const auto* flow = std::get_if<ChannelFlow>(&method)) {
    if (session_ != nullptr) Send(ChannelFlowOk{.active = flow->active});
    return true;
  }
  if (const auto* close = std::get_if<ChannelClose>(&method)) return ClosedByServer(*close);
  if (std::holds_alternative<ChannelCloseOk>(method)) return CloseAnswered();
  return Answered(IdOf(method), {});
}

bool Channel::CancelAnswered(const BasicCancelOk& ok) {
  DropConsumer(ok.consumer_tag);
  return Answered(BasicCancelOk::kId, {.name = std::string(ok.consumer_tag)});
}

void Channel::CancelledByServer(const BasicCancel& cancel) {
  DropConsumer(cancel.consumer_tag);
  if (!cancel.nowait && session_ != nullptr) {
    Send(BasicCancelOk{.consumer_tag = cancel.consumer_tag});
  }
  if (on_cancelled_ != nullptr) on_cancelled_(cancel.consumer_tag);
}

void Channel::DropConsumer(std::string_view tag) {
  recent_consumer_ = nullptr;
  const auto found = consumers_.find(tag);
  if (found != consumers_.end()) consumers_.erase(found);
}

bool Channel::ClosedByServer(const ChannelClose& close) {
  if (session_ == nullptr) return true;
  Send(ChannelCloseOk{});
  const auto code = static_cast<ReplyCode>(close.reply_code);
  ClientSession* const session = std::exchange(session_, nullptr);
  session->Forget(number_);
  Fail(StatusOf(ReplyError{.code = code,
                           .text = std::string(close.reply_text),
                           .method = {close.class_id, close.method_id},
                           .scope = ReplyScope::kChannel}));
  return true;
}

bool Channel::CloseAnswered() {
  if (!closing_ || session_ == nullptr) return false;
  ClientSession* const session = std::exchange(session_, nullptr);
  session->Forget(number_);
  // The last call is the one that closed the channel.
  Done done = std::move(calls_.back().done);
  calls_.Truncate(calls_.size() - 1);
  Fail(absl::CancelledError("closed by the client"));
  done(Reply{});
  return true;
}

void Channel::Fail(const absl::Status& why) {
  if (!closed_.ok()) return;
  closed_ = why;
  session_ = nullptr;
  consumers_.clear();
  recent_consumer_ = nullptr;
  base::Ring<Call> calls = std::exchange(calls_, {});
  for (Call& call : calls) {
    call.got(why);  // One of the two callbacks is empty.
    call.done(why);
  }
  auto waiting = std::exchange(waiting_for_confirm_, {});
  for (auto& [number, done] : waiting) done(why);
  if (on_closed_ != nullptr) std::exchange(on_closed_, nullptr)(why);
  on_confirm_ = nullptr;
  on_return_ = nullptr;
  on_cancelled_ = nullptr;
}

void Channel::OnConfirm(absl::AnyInvocable<void(ConfirmRange)> callback) {
  on_confirm_ = std::move(callback);
}
void Channel::OnReturn(absl::AnyInvocable<void(const ReturnedView&)> callback) {
  on_return_ = std::move(callback);
}
void Channel::OnConsumerCancelled(absl::AnyInvocable<void(std::string_view)> callback) {
  on_cancelled_ = std::move(callback);
}
void Channel::OnClosed(absl::AnyInvocable<void(const absl::Status&)> callback) {
  on_closed_ = std::move(callback);
}

}  // namespace warren::amqp::client
