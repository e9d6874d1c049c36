// Channel: exchange.declare, exchange.delete, exchange.bind and exchange.unbind.
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

#include "base/text.h"
#include "broker/protocol/binding_change.h"
#include "broker/protocol/channel_impl.h"
#include "broker/protocol/given_name.h"
#include "broker/protocol/reply_to.h"

namespace warren::broker {
namespace {

using amqp::ReplyCode;

bool IsReserved(std::string_view name) { return absl::StartsWith(base::Text(name), "amq."); }

}  // namespace

void Channel::Handle(const amqp::ExchangeDeclare& method) {
  const std::string name = GivenName(method.exchange);
  const VhostView* vhost = Vhost();
  if (vhost == nullptr) return;
  if (name.empty()) {
    return Refuse(ReplyCode::kAccessRefused, "operation not permitted on the default exchange");
  }
  const ExchangeView* known = vhost->FindExchange(name);
  if (method.passive) {
    if (!AllowedToLook(ResourceKind::kExchange, name)) return;
    if (known == nullptr) {
      return Refuse(ReplyCode::kNotFound, absl::StrCat("no exchange '", base::Text(name),
                                                       "' in vhost '", connection_->vhost(), "'"));
    }
    if (!method.nowait) Send(amqp::ExchangeDeclareOk{});
    return;
  }
  if (!Allowed(Right::kConfigure, ResourceKind::kExchange, name)) return;
  if (known == nullptr && IsReserved(name)) {
    return Refuse(ReplyCode::kAccessRefused, absl::StrCat("exchange name '", base::Text(name),
                                                          "' contains reserved prefix 'amq.*'"));
  }
  std::optional<amqp::Table> arguments = Arguments(method.arguments);
  if (!arguments) return;
  // CVE-2026-67241: unroutable messages are published to the alternate exchange, so the user needs
  // permissions for it.
  const std::string* alternate = NewTarget(
      *arguments, known == nullptr ? nullptr : &known->record().arguments, "alternate-exchange");
  if (alternate != nullptr && (!Allowed(Right::kRead, ResourceKind::kExchange, name) ||
                               !Allowed(Right::kWrite, ResourceKind::kExchange, *alternate) ||
                               !AllowedToForward(*alternate, nullptr))) {
    return;
  }
  cluster::DeclareExchange command;
  command.vhost = connection_->vhost();
  command.name = name;
  command.type = std::string(method.type);
  command.durable = method.durable;
  command.auto_delete = method.auto_delete;
  command.internal = method.internal;
  command.arguments = *std::move(arguments);
  command.user = connection_->user();
  connection_->platform().directory->Submit(
      std::move(command), Answer<Changed>([no_wait = method.nowait](Channel& self, Changed) {
        if (!no_wait) self.Send(amqp::ExchangeDeclareOk{});
      }));
}

void Channel::Handle(const amqp::ExchangeDelete& method) {
  const std::string name = GivenName(method.exchange);
  if (name.empty()) {
    return Refuse(ReplyCode::kAccessRefused, "operation not permitted on the default exchange");
  }
  if (IsReserved(name)) {
    return Refuse(ReplyCode::kAccessRefused,
                  absl::StrCat("deletion of system exchange '", base::Text(name), "' in vhost '",
                               connection_->vhost(), "' not allowed"));
  }
  if (!Allowed(Right::kConfigure, ResourceKind::kExchange, name)) return;
  cluster::DeleteExchange command;
  command.vhost = connection_->vhost();
  command.name = name;
  command.if_unused = method.if_unused;
  connection_->platform().directory->Submit(
      std::move(command), Answer<Changed>([no_wait = method.nowait](Channel& self, Changed) {
        if (!no_wait) self.Send(amqp::ExchangeDeleteOk{});
      }));
}

template <typename Ok>
void Channel::ChangeBinding(cluster::Binding binding, bool add, bool no_wait) {
  const VhostView* vhost = Vhost();
  if (vhost == nullptr) return;
  const bool to_queue = binding.kind == cluster::DestinationKind::kQueue;
  if (to_queue && IsReplyQueue(binding.destination)) {
    return Refuse(ReplyCode::kAccessRefused,
                  "cannot bind or unbind to a volatile (direct reply-to) queue");
  }
  if (binding.source.empty() || (!to_queue && binding.destination.empty())) {
    return Refuse(ReplyCode::kAccessRefused, "operation not permitted on the default exchange");
  }
  if (!Allowed(Right::kWrite, to_queue ? ResourceKind::kQueue : ResourceKind::kExchange,
               binding.destination))
    return;
  if (!Allowed(Right::kRead, ResourceKind::kExchange, binding.source)) return;
  if (to_queue) {
    const auto* queue = vhost->FindQueue(binding.destination);
    if (queue != nullptr && !CheckOwner(**queue)) return;
  }
  if (const ExchangeView* source = vhost->FindExchange(binding.source)) {
    if (!AllowedTopic(Right::kRead, *source, binding.key)) return;
    // Any key can pass a binding: a message with CC or BCC keeps all of its keys.
    if (add && !to_queue && !AllowedToForward(binding.destination, nullptr)) return;
  }
  binding.vhost = connection_->vhost();
  cluster::Command command;
  if (add) {
    command = cluster::AddBinding{std::move(binding)};
  } else {
    command = cluster::RemoveBinding{std::move(binding)};
  }
  connection_->platform().directory->Submit(std::move(command),
                                            Answer<Changed>([no_wait](Channel& self, Changed) {
                                              if (!no_wait) self.Send(Ok{});
                                            }));
}

template void Channel::ChangeBinding<amqp::QueueBindOk>(cluster::Binding, bool, bool);
template void Channel::ChangeBinding<amqp::QueueUnbindOk>(cluster::Binding, bool, bool);

void Channel::Handle(const amqp::ExchangeBind& method) {
  std::optional<amqp::Table> arguments = Arguments(method.arguments);
  if (!arguments) return;
  ChangeBinding<amqp::ExchangeBindOk>(
      MakeBinding(method.source, cluster::DestinationKind::kExchange, method.destination,
                  method.routing_key, *std::move(arguments)),
      /*add=*/true, method.nowait);
}

void Channel::Handle(const amqp::ExchangeUnbind& method) {
  std::optional<amqp::Table> arguments = Arguments(method.arguments);
  if (!arguments) return;
  ChangeBinding<amqp::ExchangeUnbindOk>(
      MakeBinding(method.source, cluster::DestinationKind::kExchange, method.destination,
                  method.routing_key, *std::move(arguments)),
      /*add=*/false, method.nowait);
}

}  // namespace warren::broker
