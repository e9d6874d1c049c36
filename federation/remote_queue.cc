#include "federation/remote_queue.h"

#include <cstdint>

#include "absl/strings/str_cat.h"

#include "broker/routing/stable_hash.h"

namespace warren::federation {
namespace {

std::string ExchangeNameFor(const char* prefix, const std::string& queue) {
  std::string name = absl::StrCat(prefix, queue);
  if (name.size() <= UINT8_MAX) return name;
  return absl::StrCat(prefix, absl::Hex(broker::StableHash(queue)));
}

}  // namespace

std::string ReturnExchangeOf(const std::string& queue) {
  return ExchangeNameFor("warren-migration.", queue);
}

std::string RemoteQueue::MarkName() const {
  return ExchangeNameFor("warren-migration-declared.", data_->object);
}

// Names the end, so that the error has its address, and a slow connection gets more time.
void RemoteQueue::Fail(const absl::Status& why) {
  const bool is_inbound = data_->upstream.move == cluster::Move::kIn;
  run_->FailAt(is_inbound ? links::End::kSource : links::End::kDestination, why);
}

links::CommandChannel::Done RemoteQueue::OrFail(Next next) {
  return [this, next = std::move(next)](const absl::StatusOr<amqp::client::Reply>& reply) mutable {
    reply.ok() ? next() : Fail(reply.status());
  };
}

void RemoteQueue::Find(base::Callback<void(bool exists)> found) {
  using Answer = absl::StatusOr<amqp::client::Reply>;
  auto next = [this, found = std::move(found)](const Answer& queue) mutable {
    if (absl::IsNotFound(queue.status())) return found(false);
    if (!queue.ok()) return Fail(queue.status());
    if (!CanDeleteItself(*data_->queue)) return found(true);
    commands_->FindExchange(MarkName(),
                            [this, found = std::move(found)](const Answer& mark) mutable {
                              if (!mark.ok() && !absl::IsNotFound(mark.status()))
                                return Fail(mark.status());
                              is_marked_ = mark.ok();
                              found(true);
                            });
  };
  commands_->FindQueue(data_->upstream.object, std::move(next));
}

void RemoteQueue::Declare(MoveTally* tally, Next next) {
  amqp::client::QueueSpec queue(data_->upstream.object);
  queue.durable = data_->queue->durable;
  queue.auto_delete = data_->queue->auto_delete;
  queue.arguments = data_->queue->arguments.Unpack();
  has_declared_ = true;
  is_marked_ = true;
  auto declared = OrFail([this, tally, next = std::move(next)]() mutable {
    tally->AddDeclaration();
    commands_->Bind({MarkName(), data_->upstream.object, absl::StrCat(data_->queue->group.value())},
                    OrFail(std::move(next)));
  });
  amqp::client::ExchangeSpec mark(MarkName(), "fanout");
  mark.auto_delete = mark.internal = true;
  commands_->DeclareExchange(std::move(mark),
                             OrFail([this, queue, declared = std::move(declared)]() mutable {
                               commands_->DeclareQueue(std::move(queue), std::move(declared));
                             }));
}

void RemoteQueue::Bind(std::shared_ptr<const QueueLinkData> data, Next next) {
  if (!is_marked_ || (is_bound_ && data == data_)) return next();
  data_ = std::move(data);
  is_bound_ = true;
  DeclareExchanges(0, std::move(next));
}

void RemoteQueue::DeclareExchanges(size_t first, Next next) {
  if (first >= data_->auto_delete_sources.size()) return AddBindings(0, std::move(next));
  const cluster::Exchange& source = *data_->auto_delete_sources[first];
  amqp::client::ExchangeSpec exchange(source.name, source.type);
  exchange.durable = source.durable;
  exchange.auto_delete = true;
  exchange.internal = source.internal;
  exchange.arguments = source.arguments.Unpack();
  commands_->DeclareExchange(
      std::move(exchange), [this, first, next = std::move(next)](const auto& reply) mutable {
        // It may exist with other settings.
        const bool is_done = reply.ok() || absl::IsFailedPrecondition(reply.status());
        is_done ? DeclareExchanges(first + 1, std::move(next)) : Fail(reply.status());
      });
}

void RemoteQueue::AddBindings(size_t first, Next next) {
  if (first >= data_->bindings.size()) return next();
  const cluster::Binding& binding = *data_->bindings[first];
  amqp::client::BindingSpec spec(binding.source, data_->upstream.object, binding.key);
  spec.arguments = binding.arguments.Unpack();
  // The mark remembers the copy, so that the last step can tell it from an application's binding.
  amqp::client::BindingSpec note = spec;
  note.source = MarkName();
  note.arguments.Set("x-copied-from", binding.source);
  auto bound = [this, first, next = std::move(next)](const auto& reply) mutable {
    const bool is_done = reply.ok() || absl::IsNotFound(reply.status());  // No such exchange.
    is_done ? AddBindings(first + 1, std::move(next)) : Fail(reply.status());
  };
  commands_->Bind(std::move(note), OrFail([this, spec, bound = std::move(bound)]() mutable {
                    commands_->Bind(std::move(spec), std::move(bound));
                  }));
}

}  // namespace warren::federation
