// Channel: queue.declare, queue.bind, queue.unbind, queue.purge and queue.delete.
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

#include "base/text.h"
#include "broker/protocol/binding_change.h"
#include "broker/protocol/channel_impl.h"
#include "broker/protocol/given_name.h"
#include "broker/protocol/reply_to.h"
#include "cluster/catalog/arguments.h"

namespace warren::broker {
namespace {

using amqp::ReplyCode;

amqp::QueueDeclareOk DeclareOk(const QueueDeclared& declared) {
  return {.queue = declared.queue->name,
          .message_count = static_cast<uint32_t>(std::min<uint64_t>(declared.messages, UINT32_MAX)),
          .consumer_count = declared.consumers};
}

}  // namespace

void Channel::Handle(const amqp::QueueDeclare& method) {
  if (IsReplyQueue(method.queue)) return LookAtReplies(method);
  if (method.passive) return PassiveDeclare(method, GivenName(method.queue));
  const bool is_server_named = method.queue.empty();
  ActiveDeclare(method, is_server_named ? GenerateName(connection_->config().generated_queue_prefix)
                                        : GivenName(method.queue));
}

// Declaring a reply queue creates nothing: it checks whether its consumer still exists.
void Channel::LookAtReplies(const amqp::QueueDeclare& method) {
  const std::optional<ReplyAddress> address = ParseReplyName(method.queue);
  const bool is_there = method.queue == kReplyQueue ||
                        (address && connection_->platform().replies->IsAwaited(*address));
  if (!is_there) {
    return Refuse(ReplyCode::kNotFound, absl::StrCat("no queue '", base::Text(method.queue),
                                                     "' in vhost '", connection_->vhost(), "'"));
  }
  last_queue_ = std::string(method.queue);
  if (method.nowait) return;
  Send(amqp::QueueDeclareOk{.queue = method.queue, .message_count = 0, .consumer_count = 1});
}

void Channel::PassiveDeclare(const amqp::QueueDeclare& method, std::string_view name) {
  if (!AllowedToLook(ResourceKind::kQueue, name)) return;
  const auto* queue = UseQueue(name);
  if (queue == nullptr) return;
  last_queue_ = std::string(name);
  if (method.nowait) return;
  connection_->platform().directory->LookAtQueue(
      *queue, Answer<QueueDeclared>(
                  [](Channel& self, const QueueDeclared& found) { self.Send(DeclareOk(found)); }));
}

void Channel::ActiveDeclare(const amqp::QueueDeclare& method, const std::string& name) {
  const VhostView* vhost = Vhost();
  if (vhost == nullptr) return;
  if (!method.queue.empty() && absl::StartsWith(name, "amq.")) {
    return Refuse(ReplyCode::kAccessRefused,
                  absl::StrCat("queue name '", name, "' contains reserved prefix 'amq.*'"));
  }
  if (!Allowed(Right::kConfigure, ResourceKind::kQueue, name)) return;
  const auto* known = vhost->FindQueue(name);
  // The cluster is about to delete such a queue, and the declaration waits for that.
  const auto& is_down = connection_->platform().is_down;
  if (known != nullptr && (*known)->durability() == cluster::Durability::kInMemory &&
      is_down != nullptr && is_down(**known)) {
    known = nullptr;
  }
  if (known != nullptr && (!CheckOwner(**known) || !CheckIsUp(**known))) return;
  std::optional<amqp::Table> arguments = Arguments(method.arguments);
  if (!arguments) return;
  if (!AllowedDeadLetters(name, *arguments, known == nullptr ? nullptr : &(*known)->arguments))
    return;
  if (known == nullptr && !method.durable && !method.exclusive &&
      !connection_->config().permits_transient_queues) {
    return Refuse(ReplyCode::kInternalError,
                  "Feature `transient_nonexcl_queues` is deprecated. Its use is not permitted per "
                  "the configuration (deprecated_features.permit.transient_nonexcl_queues).");
  }
  cluster::DeclareQueue command;
  command.vhost = connection_->vhost();
  command.name = name;
  // Exclusive queues are deleted with their connection anyway.
  command.durable = method.durable && !method.exclusive;
  command.auto_delete = method.auto_delete;
  if (method.exclusive) command.exclusive = connection_->owner();
  command.arguments = *std::move(arguments);
  command.default_type = connection_->config().default_queue_type;
  if (method.queue.empty() && !CheckServerNamed(command, vhost->record())) return;
  if (method.exclusive) connection_->OnExclusiveQueue();
  command.members = {connection_->platform().node};
  command.home_incarnation = connection_->platform().incarnation;
  command.user = connection_->user();
  connection_->platform().directory->DeclareQueue(
      std::move(command),
      Answer<QueueDeclared>([no_wait = method.nowait](Channel& self, const QueueDeclared& made) {
        self.last_queue_ = made.queue->name;
        if (!no_wait) self.Send(DeclareOk(made));
      }));
}

// A client may lose the generated name of a queue, so such queues cannot have types that are always
// durable.
bool Channel::CheckServerNamed(const cluster::DeclareQueue& command, const cluster::Vhost& vhost) {
  const amqp::Value* wanted = command.arguments.Find("x-queue-type");
  const std::string type = wanted != nullptr && wanted->AsString() != nullptr
                               ? *wanted->AsString()
                               : cluster::DefaultQueueType(command, vhost);
  if (type != cluster::QueueTypeName(cluster::QueueType::kQuorum)) return true;
  Refuse(ReplyCode::kPreconditionFailed,
         absl::StrCat("Cannot declare a server-named queue for type rabbit_", type, "_queue"));
  return false;
}

void Channel::Handle(const amqp::QueueBind& method) {
  bool ok = false;
  const std::string name = OrLastQueue(method.queue, &ok);
  if (!ok) return;
  std::optional<amqp::Table> arguments = Arguments(method.arguments);
  if (!arguments) return;
  // If both the queue and the routing key are empty, the name of the last declared queue is the
  // key.
  const std::string_view key =
      method.queue.empty() && method.routing_key.empty() ? name : method.routing_key;
  ChangeBinding<amqp::QueueBindOk>(MakeBinding(method.exchange, cluster::DestinationKind::kQueue,
                                               name, key, *std::move(arguments)),
                                   /*add=*/true, method.nowait);
}

void Channel::Handle(const amqp::QueueUnbind& method) {
  bool ok = false;
  const std::string name = OrLastQueue(method.queue, &ok);
  if (!ok) return;
  std::optional<amqp::Table> arguments = Arguments(method.arguments);
  if (!arguments) return;
  const std::string_view key =
      method.queue.empty() && method.routing_key.empty() ? name : method.routing_key;
  ChangeBinding<amqp::QueueUnbindOk>(MakeBinding(method.exchange, cluster::DestinationKind::kQueue,
                                                 name, key, *std::move(arguments)),
                                     /*add=*/false, /*no_wait=*/false);
}

void Channel::Handle(const amqp::QueuePurge& method) {
  bool ok = false;
  const std::string name = OrLastQueue(method.queue, &ok);
  if (!ok || !Allowed(Right::kRead, ResourceKind::kQueue, name)) return;
  const auto* queue = UseQueue(name);
  if (queue == nullptr) return;
  connection_->platform().directory->PurgeQueue(
      *queue, Answer<MessagesGone>([no_wait = method.nowait](Channel& self, MessagesGone gone) {
        if (no_wait) return;
        self.Send(amqp::QueuePurgeOk{.message_count = static_cast<uint32_t>(gone.messages)});
      }));
}

void Channel::Handle(const amqp::QueueDelete& method) {
  bool ok = false;
  const std::string name = OrLastQueue(method.queue, &ok);
  if (!ok || !Allowed(Right::kConfigure, ResourceKind::kQueue, name)) return;
  const VhostView* vhost = Vhost();
  if (vhost == nullptr) return;
  const auto* queue = vhost->FindQueue(name);
  if (queue == nullptr) {  // Treated as already deleted.
    if (!method.nowait) Send(amqp::QueueDeleteOk{.message_count = 0});
    return;
  }
  if (!CheckOwner(**queue)) return;
  connection_->platform().directory->DeleteQueue(
      *queue, {.if_unused = method.if_unused, .if_empty = method.if_empty},
      Answer<MessagesGone>([no_wait = method.nowait](Channel& self, MessagesGone gone) {
        if (no_wait) return;
        self.Send(amqp::QueueDeleteOk{.message_count = static_cast<uint32_t>(gone.messages)});
      }));
}

}  // namespace warren::broker
