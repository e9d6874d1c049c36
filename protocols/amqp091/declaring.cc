// Channel: the methods of the classes exchange and queue.
#include <algorithm>
#include <utility>

#include "protocols/amqp091/channel.h"

namespace warren::broker::amqp091 {
namespace {

uint32_t CountOnWire(uint64_t messages) {
  return static_cast<uint32_t>(std::min<uint64_t>(messages, UINT32_MAX));
}

}  // namespace

std::optional<std::string> Channel::OrLastQueue(std::string_view name) {
  if (!name.empty()) return std::string(name);
  if (!last_queue_.empty()) return last_queue_;
  Refuse(amqp::ReplyCode::kNotFound, "no previously declared queue");
  return std::nullopt;
}

std::optional<amqp::Table> Channel::Arguments(const amqp::TableView& view) {
  absl::StatusOr<amqp::Table> table = view.Decode();
  if (table.ok()) return *std::move(table);
  Refuse(amqp::ReplyCode::kSyntaxError, std::string(table.status().message()));
  return std::nullopt;
}

template <typename MethodT>
std::optional<cluster::Binding> Channel::ReadBinding(const MethodT& method) {
  cluster::Binding binding;
  binding.key = method.routing_key;
  if constexpr (requires { method.queue; }) {
    std::optional<std::string> queue = OrLastQueue(method.queue);
    if (!queue) return std::nullopt;
    // If both the queue and the routing key are empty, the last declared queue is also the key.
    if (method.queue.empty() && binding.key.empty()) binding.key = *queue;
    binding.source = method.exchange;
    binding.destination = *std::move(queue);
  } else {
    binding.source = method.source;
    binding.kind = cluster::DestinationKind::kExchange;
    binding.destination = method.destination;
  }
  const std::optional<amqp::Table> arguments = Arguments(method.arguments);
  if (!arguments) return std::nullopt;
  binding.arguments = *arguments;
  return binding;
}

// ---- Exchanges ----------------------------------------------------------------------------------

void Channel::Handle(const amqp::ExchangeDeclare& method) {
  using Ok = amqp::ExchangeDeclareOk;
  if (method.passive) {
    return declarer().FindExchange(std::string(method.exchange), AnswerWith<Ok>(method.nowait));
  }
  std::optional<amqp::Table> arguments = Arguments(method.arguments);
  if (!arguments) return;
  cluster::DeclareExchange command;
  command.name = method.exchange;
  command.type = method.type;
  command.durable = method.durable;
  command.auto_delete = method.auto_delete;
  command.internal = method.internal;
  command.arguments = *std::move(arguments);
  declarer().DeclareExchange(std::move(command), AnswerWith<Ok>(method.nowait));
}

void Channel::Handle(const amqp::ExchangeDelete& method) {
  declarer().DeleteExchange(std::string(method.exchange), method.if_unused,
                            AnswerWith<amqp::ExchangeDeleteOk>(method.nowait));
}

void Channel::Handle(const amqp::ExchangeBind& method) {
  std::optional<cluster::Binding> binding = ReadBinding(method);
  if (binding)
    declarer().Bind(*std::move(binding), AnswerWith<amqp::ExchangeBindOk>(method.nowait));
}

void Channel::Handle(const amqp::ExchangeUnbind& method) {
  std::optional<cluster::Binding> binding = ReadBinding(method);
  if (binding)
    declarer().Unbind(*std::move(binding), AnswerWith<amqp::ExchangeUnbindOk>(method.nowait));
}

// ---- Queues -------------------------------------------------------------------------------------

void Channel::Handle(const amqp::QueueDeclare& method) {
  const auto answer = [this, no_wait = method.nowait](const QueueDeclared& declared) {
    last_queue_ = declared.queue->name;
    if (no_wait) return;
    // A link must not take a queue for empty whose messages it has returned itself.
    const uint64_t messages = declared.messages + (connection_.is_link() ? declared.retrying : 0);
    Send(amqp::QueueDeclareOk{.queue = last_queue_,
                              .message_count = CountOnWire(messages),
                              .consumer_count = declared.consumers});
  };
  if (method.passive) {
    const auto counts = method.nowait ? Declarer::Counts::kNotNeeded : Declarer::Counts::kNeeded;
    return declarer().FindQueue(std::string(method.queue), counts, Answer<QueueDeclared>(answer));
  }
  std::optional<amqp::Table> arguments = Arguments(method.arguments);
  if (!arguments) return;
  declarer().DeclareQueue({.name = std::string(method.queue),
                           .durable = method.durable,
                           .exclusive = method.exclusive,
                           .auto_delete = method.auto_delete,
                           .arguments = *std::move(arguments)},
                          Answer<QueueDeclared>(answer));
}

void Channel::Handle(const amqp::QueueBind& method) {
  std::optional<cluster::Binding> binding = ReadBinding(method);
  if (binding) declarer().Bind(*std::move(binding), AnswerWith<amqp::QueueBindOk>(method.nowait));
}

void Channel::Handle(const amqp::QueueUnbind& method) {
  std::optional<cluster::Binding> binding = ReadBinding(method);
  if (binding)
    declarer().Unbind(*std::move(binding), AnswerWith<amqp::QueueUnbindOk>(/*no_wait=*/false));
}

void Channel::Handle(const amqp::QueuePurge& method) {
  std::optional<std::string> name = OrLastQueue(method.queue);
  if (!name) return;
  declarer().PurgeQueue(*std::move(name),
                        Answer<MessagesGone>([this, no_wait = method.nowait](MessagesGone gone) {
                          if (!no_wait)
                            Send(amqp::QueuePurgeOk{.message_count = CountOnWire(gone.messages)});
                        }));
}

void Channel::Handle(const amqp::QueueDelete& method) {
  std::optional<std::string> name = OrLastQueue(method.queue);
  if (!name) return;
  declarer().DeleteQueue(*std::move(name),
                         {.if_unused = method.if_unused, .if_empty = method.if_empty},
                         Answer<MessagesGone>([this, no_wait = method.nowait](MessagesGone gone) {
                           if (!no_wait)
                             Send(amqp::QueueDeleteOk{.message_count = CountOnWire(gone.messages)});
                         }));
}

}  // namespace warren::broker::amqp091
