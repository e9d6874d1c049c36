#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"

#include "cluster/catalog/applying.h"
#include "cluster/catalog/arguments.h"
#include "cluster/catalog/effective_config.h"
#include "cluster/catalog/policies.h"
#include "cluster/catalog/queue_type_change.h"
#include "cluster/catalog/removing.h"
#include "replication/transport/hello.h"

namespace warren::cluster {
namespace {

using amqp::ReplyCode;

Subject SubjectOf(const DeclareQueue& command) {
  return {.kind = "queue", .name = command.name, .vhost = command.vhost};
}

amqp::ReplyError Locked(const Subject& subject) {
  return amqp::Refuse(
      ReplyCode::kResourceLocked,
      absl::StrCat("cannot obtain exclusive access to locked ", ToText(subject),
                   ". It could be originally declared on another connection or the exclusive "
                   "property value does not match that of the original declaration."));
}

// RabbitMQ 4 takes this name for the default type.
bool HasUndefinedType(const DeclareQueue& command) {
  const amqp::Value* const type = command.arguments.Find("x-queue-type");
  return type != nullptr && type->AsString() != nullptr && *type->AsString() == "undefined";
}

// Checks that the existing queue matches the declaration.
Refusal Compare(const DeclareQueue& command, const VhostContent& vhost, const Queue& queue,
                uint32_t protocol) {
  const Subject subject = SubjectOf(command);
  if (queue.owner != command.exclusive) return Locked(subject);
  if (Refusal refusal = CompareFlag(subject, "durable", command.durable, queue.durable)) {
    return refusal;
  }
  if (Refusal refusal =
          CompareFlag(subject, "auto_delete", command.auto_delete, queue.auto_delete)) {
    return refusal;
  }
  // Stored arguments include the type. If the declaration does not, it means the default type.
  amqp::Table received = command.arguments;
  if (received.Find("x-queue-type") == nullptr) {
    received.Set("x-queue-type", DefaultQueueType(command, *vhost.vhost));
  }
  if (HasChangedType(queue)) return CompareWithChangedQueue(received, queue, subject);
  return CompareQueueArguments(queue.type, received, queue.arguments.Unpack(), subject, protocol);
}

Refusal CheckLimits(const DeclareQueue& command, const VhostContent& vhost, const State& state) {
  const std::optional<uint64_t> vhost_max = Enforced(vhost.vhost->limits.max_queues);
  if (vhost_max && vhost.queues.size() >= *vhost_max) {
    return PreconditionFailed(absl::StrCat("cannot declare queue '", command.name,
                                           "': queue limit in vhost '", command.vhost, "' (",
                                           *vhost_max, ") is reached"));
  }
  const auto& cluster_max = state.settings().queues_max;
  if (cluster_max && state.queues() >= *cluster_max) {
    return PreconditionFailed(absl::StrCat("cannot declare queue '", command.name,
                                           "': queue limit in cluster (", *cluster_max,
                                           ") is reached"));
  }
  return std::nullopt;
}

// Refuses properties that quorum queues and streams do not support.
Refusal CheckAlwaysDurable(const DeclareQueue& command) {
  const char* property = nullptr;
  if (!command.durable) property = "non-durable";
  if (command.exclusive) property = "exclusive-owner";
  if (command.auto_delete) property = "auto-delete";
  if (property == nullptr) return std::nullopt;
  return PreconditionFailed(
      absl::StrCat("invalid property '", property, "' for ", ToText(SubjectOf(command))));
}

// An id that a node has assigned itself must be in the provisional range and not in use.
Refusal CheckGroup(const DeclareQueue& command, const State& state) {
  const GroupId group = command.group;
  if (group.IsNone()) return std::nullopt;
  const bool is_free = group >= kFirstProvisionalGroup && state.FindQueue(group) == nullptr &&
                       !state.groups_to_delete().contains(group);
  if (is_free) return std::nullopt;
  return amqp::Refuse(
      ReplyCode::kInternalError,
      absl::StrCat("group ", group.value(), " is not free for ", ToText(SubjectOf(command))));
}

Refusal CheckNew(const DeclareQueue& command, const VhostContent& vhost, const State& state,
                 QueueType* type) {
  const Subject subject = SubjectOf(command);
  if (Refusal refusal = CheckName("queue", command.name)) return refusal;
  // No standby and no backup would have the queue.
  if (command.vhost == kSetAsideVhost &&
      state.settings().protocol >= replication::kProtocolUpgradingMachines)
    return PreconditionFailed(absl::StrCat("vhost '", command.vhost, "' is reserved; use another"));
  if (Refusal refusal = command.copy_of ? CheckCopiesAreSupported(state) : std::nullopt)
    return refusal;
  // Imported definitions may exceed the limits, because they restore existing objects.
  if (command.if_exists == IfExists::kCompare) {
    if (Refusal refusal = CheckLimits(command, vhost, state)) return refusal;
    if (Refusal refusal = CheckComparable(vhost, subject)) return refusal;
  }
  amqp::Table stored = command.arguments;  // An import of the queue must pass the same check.
  stored.Set("x-queue-type", QueueTypeName(QueueType::kClassic));
  if (Refusal refusal = CheckTable(ToText(subject), stored)) return refusal;
  if (Refusal refusal = ResolveQueueType(command, *vhost.vhost, subject, type)) return refusal;
  if (*type == QueueType::kStream && state.settings().protocol < replication::kProtocolStreams) {
    return PreconditionFailed(absl::StrCat("cannot declare stream ", ToText(subject),
                                           ": first upgrade all nodes of the cluster"));
  }
  if (Refusal refusal =
          CheckQueueArguments(*type, command.arguments, subject, state.settings().protocol))
    return refusal;
  if (TraitsOf(*type).is_always_durable) {
    if (Refusal refusal = CheckAlwaysDurable(command)) return refusal;
  }
  if (command.members.empty()) {
    return amqp::Refuse(ReplyCode::kInternalError, absl::StrCat("no node for ", ToText(subject)));
  }
  return CheckGroup(command, state);
}

// Unlike other keys of policies, this one has an effect only when a stream is declared.
void ApplyInitialSize(const VhostContent& vhost, Queue* queue) {
  const Policy* const policy = MatchQueue(vhost, PolicyKind::kUser, queue->name, queue->type);
  const amqp::Value* const size =
      policy == nullptr ? nullptr : policy->definition.Find("initial-cluster-size");
  if (size == nullptr) return;
  amqp::Table arguments;
  arguments.Set("x-initial-cluster-size", *size);
  queue->chosen_group_size = GroupSizeOf(arguments, {});
  queue->members.resize(std::min<size_t>(queue->members.size(), queue->chosen_group_size));
}

Queue Make(const DeclareQueue& command, QueueType type, GroupId group) {
  Queue queue;
  queue.vhost = command.vhost;
  queue.name = command.name;
  queue.group = group;
  queue.type = type;
  queue.durable = command.durable;
  queue.auto_delete = command.auto_delete;
  queue.owner = command.exclusive;
  amqp::Table arguments = command.arguments;
  arguments.Set("x-queue-type", QueueTypeName(type));
  queue.arguments = arguments;
  queue.members = command.members;
  queue.user = command.user;
  queue.copy_of = command.copy_of;
  return queue;
}

// The declaring node may have known other policies. Requires: Resolve() was called.
void FitToMirroring(const DeclareQueue& command, const State& state, Queue* queue) {
  queue->members.resize(std::min<size_t>(queue->members.size(), queue->target_group_size));
  const bool is_copy = queue->copy_of && !queue->owner &&
                       state.settings().protocol >= replication::kProtocolMirroredQueues;
  queue->uses_disk = !queue->is_durable() && (queue->is_replicated() || is_copy);
  if (queue->uses_disk) Resolve(*state.FindVhost(queue->vhost), state.settings(), queue);
  if (queue->durability() == Durability::kInMemory) queue->born = command.home_incarnation;
}

}  // namespace

Refusal Apply(const DeclareQueue& command, Work& work) {
  const VhostContent* vhost = work.state.FindVhost(command.vhost);
  if (vhost == nullptr) return NoSuchVhost(command.vhost);
  const uint32_t protocol = work.state.settings().protocol;
  if (HasUndefinedType(command) && protocol >= replication::kProtocolMirroredQueues) {
    DeclareQueue with_default = command;
    with_default.arguments.Set("x-queue-type", DefaultQueueType(command, *vhost->vhost));
    if (!HasUndefinedType(with_default)) return Apply(with_default, work);
  }
  if (const Shared<Queue>* found = work.state.FindQueue(command.vhost, command.name)) {
    if (command.if_exists == IfExists::kCompare) {
      if (Refusal refusal = Compare(command, *vhost, **found, protocol)) return refusal;
    }
    work.outcome.queue = *found;
    return std::nullopt;
  }
  QueueType type = QueueType::kClassic;
  if (Refusal refusal = CheckNew(command, *vhost, work.state, &type)) return refusal;

  const GroupId group = command.group.IsNone() ? work.state.TakeGroup() : command.group;
  Queue queue = Make(command, type, group);
  if (type == QueueType::kStream) ApplyInitialSize(*vhost, &queue);
  Resolve(*vhost, work.state.settings(), &queue);
  if (!queue.traits().is_always_replicated) FitToMirroring(command, work.state, &queue);
  const auto made = std::make_shared<const Queue>(std::move(queue));
  work.state.PutQueue(made);
  work.changes.emplace_back(QueuePut{.queue = made, .config_changed = false});
  work.outcome.queue = made;
  work.outcome.made = true;
  return std::nullopt;
}

Refusal Apply(const DeleteQueue& command, Work& work) {
  // Of two concurrent deletions, the one without a history may have come first.
  if (!command.history.empty()) work.state.AddLastHistory(command.group, command.history);
  const Shared<Queue>* found = work.state.FindQueue(command.vhost, command.name);
  if (found == nullptr) return std::nullopt;
  if (!command.group.IsNone() && (*found)->group != command.group) return std::nullopt;
  const Shared<Queue> queue = *found;
  if (command.is_unavailable) NoteLoss(*queue, work);
  Remove(queue, DataCleanup::kNeeded, work, command.cause);
  RemoveVhostOfSetAside(*queue, work);
  work.outcome.queue = queue;
  return std::nullopt;
}

Refusal Apply(const DropOwner& command, Work& work) {
  std::vector<std::pair<Shared<Queue>, DataCleanup>> dropped;
  if (command.connection) {
    for (const GroupId group :
         work.state.OwnedBy({command.node, command.incarnation, *command.connection})) {
      dropped.emplace_back(*work.state.FindQueue(group), DataCleanup::kNeeded);
    }
  } else {
    for (const auto& [name, vhost] : work.state.vhosts()) {
      for (const auto& [queue_name, queue] : vhost.queues) {
        const bool owner_gone = queue->owner && queue->owner->node == command.node &&
                                queue->owner->incarnation < command.incarnation;
        const bool has_ended = queue->is_temporary() && queue->members.front() == command.node &&
                               queue->born < command.incarnation;
        if (!owner_gone && !has_ended) continue;
        const bool data_gone = has_ended && !queue->uses_disk;
        dropped.emplace_back(queue, data_gone ? DataCleanup::kDone : DataCleanup::kNeeded);
      }
    }
  }
  for (const auto& [queue, cleanup] : dropped) Remove(queue, cleanup, work);
  return std::nullopt;
}

Refusal Apply(const ForgetGroups& command, Work& work) {
  for (const GroupId group : command.groups) {
    if (work.state.groups_to_delete().contains(group)) work.state.RemoveTombstone(group);
  }
  return std::nullopt;
}

}  // namespace warren::cluster
