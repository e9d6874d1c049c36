#include "links/command_channel.h"

#include <utility>

namespace warren::links {

namespace client = amqp::client;
using CommandResult = absl::StatusOr<client::Reply>;

void CommandChannel::Reset() {
  ++resets_;
  channel_ = nullptr;
  is_busy_ = false;
}

void CommandChannel::Call(Send send, Done done) {
  is_busy_ = true;
  auto answered = [this, resets = resets_, done = std::move(done)](CommandResult answer) mutable {
    if (resets != resets_ || run_->IsOver()) return;
    is_busy_ = false;
    done(std::move(answer));
  };
  if (channel_ != nullptr && channel_->is_open()) return send(*channel_, std::move(answered));
  run_->OpenChannel(end_, [this, resets = resets_, send = std::move(send),
                           answered = std::move(answered)](const auto& opened) mutable {
    if (!opened.ok()) return answered(opened.status());
    if (resets != resets_) return (*opened)->Close(nullptr);
    channel_ = *opened;
    send(*channel_, std::move(answered));
  });
}

void CommandChannel::FindQueue(const std::string& name, Done done) {
  client::QueueSpec queue(name);
  queue.passive = true;
  DeclareQueue(std::move(queue), std::move(done));
}

void CommandChannel::FindExchange(const std::string& name, Done done) {
  client::ExchangeSpec exchange(name);
  exchange.passive = true;
  DeclareExchange(std::move(exchange), std::move(done));
}

void CommandChannel::DeclareExchange(client::ExchangeSpec exchange, Done done) {
  Call([exchange = std::move(exchange)](
           client::Channel& on, Done then) { on.DeclareExchange(exchange, std::move(then)); },
       std::move(done));
}

void CommandChannel::DeclareQueue(client::QueueSpec queue, Done done) {
  Call([queue = std::move(queue)](client::Channel& on,
                                  Done then) { on.DeclareQueue(queue, std::move(then)); },
       std::move(done));
}

void CommandChannel::EnsureQueue(client::QueueSpec queue, Done done) {
  const std::string name = queue.name;
  FindQueue(name,
            [this, queue = std::move(queue), done = std::move(done)](CommandResult found) mutable {
              if (!absl::IsNotFound(found.status())) return done(std::move(found));
              DeclareQueue(std::move(queue), std::move(done));
            });
}

// Classic queues and RabbitMQ 3 refuse the limit -1. Neither has a limit by default.
void CommandChannel::EnsureOwnQueue(client::QueueSpec queue, Done done) {
  const amqp::Value* const type = queue.arguments.Find("x-queue-type");
  if (type == nullptr || *type != amqp::Value("quorum")) {
    return EnsureQueue(std::move(queue), std::move(done));
  }
  client::QueueSpec unlimited = queue;
  unlimited.arguments.Set("x-delivery-limit", int64_t{-1});
  EnsureQueue(std::move(unlimited), [this, queue = std::move(queue),
                                     done = std::move(done)](CommandResult declared) mutable {
    if (!absl::IsFailedPrecondition(declared.status())) {
      return done(std::move(declared));
    }
    EnsureQueue(std::move(queue), std::move(done));
  });
}

void CommandChannel::Bind(client::BindingSpec binding, Done done) {
  Call([binding = std::move(binding)](client::Channel& on,
                                      Done then) { on.Bind(binding, std::move(then)); },
       std::move(done));
}

void CommandChannel::Unbind(client::BindingSpec binding, Done done) {
  Call([binding = std::move(binding)](client::Channel& on,
                                      Done then) { on.Unbind(binding, std::move(then)); },
       std::move(done));
}

void CommandChannel::DeleteQueue(std::string name, Done done) {
  Call([name = std::move(name)](client::Channel& on,
                                Done then) { on.DeleteQueue(name, {}, std::move(then)); },
       std::move(done));
}

void CommandChannel::DeleteUnusedExchange(std::string name, Done done) {
  Call(
      [name = std::move(name)](client::Channel& on, Done then) {
        on.DeleteExchange(name, {.if_unused = true}, std::move(then));
      },
      std::move(done));
}

}  // namespace warren::links
