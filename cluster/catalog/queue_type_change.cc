#include "cluster/catalog/queue_type_change.h"

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"

#include "base/text/text.h"
#include "cluster/catalog/applying.h"
#include "cluster/catalog/arguments.h"
#include "cluster/catalog/policies.h"
#include "replication/protocol/versions.h"

namespace warren::cluster {
namespace {

constexpr std::string_view kArgQueueType = "x-queue-type";

bool IsOfOneType(std::string_view name) {
  return SupportsArgument(QueueType::kClassic, name) != SupportsArgument(QueueType::kQuorum, name);
}

// Returns the arguments that do not depend on the type, and x-queue-type with this type.
amqp::Table CommonArguments(const amqp::Table& arguments, QueueType type) {
  std::vector<amqp::Table::Field> common;
  for (const auto& [name, value] : arguments) {
    if (name != kArgQueueType && name != kArgFirstDeclaration && !IsOfOneType(name))
      common.emplace_back(name, value);
  }
  common.emplace_back(kArgQueueType, QueueTypeName(type));
  return amqp::Table::FromFields(std::move(common));
}

// Returns nullopt for a table without a type that can be changed.
std::optional<FirstDeclaration> AsFirstDeclaration(const amqp::Table& table) {
  const std::optional<QueueType> type = ChangeableTypeIn(table);
  if (!type) return std::nullopt;
  FirstDeclaration first{.type = *type};
  first.arguments.Set(kArgQueueType, QueueTypeName(*type));
  for (const auto& [name, value] : table) {
    if (IsOfOneType(name) && SupportsArgument(*type, name) && !first.arguments.Find(name))
      first.arguments.Set(name, value);
  }
  return first;
}

// Returns whether the declaration relies on dead letters at least once, which the queue lacks.
bool WouldLoseDeadLetters(const amqp::Table& received, const Queue& queue) {
  const amqp::Value* const value = received.Find("x-dead-letter-strategy");
  const std::string* const strategy = value == nullptr ? nullptr : value->AsString();
  return strategy != nullptr && *strategy == "at-least-once" && queue.type == QueueType::kQuorum &&
         queue.config.overflow == queue::Overflow::kRejectPublish &&
         queue.config.dead_letter == queue::DeadLetterStrategy::kAtMostOnce;
}

Refusal CheckTypeChange(const Queue& queue, QueueType type, const State& state) {
  std::string_view why;
  if (queue.auto_delete) why = "it is auto-delete, which a quorum queue cannot be";
  if (!queue.durable) why = "it is not durable, which a quorum queue must be";
  if (queue.owner) why = "it is exclusive, which a quorum queue cannot be";
  if (queue.traits().is_stream || TraitsOf(type).is_stream)
    why = "only classic and quorum queues can change into each other";
  if (state.settings().protocol < replication::kProtocolMirroredQueues)
    why = "first upgrade all nodes of the cluster and of its standby";
  if (why.empty()) return std::nullopt;
  return PreconditionFailed(absl::StrCat(
      "cannot change the type of ",
      ToText({.kind = "queue", .name = queue.name, .vhost = queue.vhost}), ": ", base::Text(why)));
}

}  // namespace

std::optional<QueueType> ChangeableTypeIn(const amqp::Table& table) {
  const amqp::Value* const value = table.Find(kArgQueueType);
  const std::string* const name = value == nullptr ? nullptr : value->AsString();
  const std::optional<QueueType> type = name == nullptr ? std::nullopt : FindQueueType(*name);
  return type == QueueType::kStream ? std::nullopt : type;
}

std::optional<FirstDeclaration> FindFirstDeclaration(const amqp::Table& arguments) {
  const amqp::Value* const value = arguments.Find(kArgFirstDeclaration);
  const amqp::Table* const table = value == nullptr ? nullptr : value->AsTable();
  return table == nullptr ? std::nullopt : AsFirstDeclaration(*table);
}

bool HasChangedType(const Queue& queue) {
  return !queue.traits().is_stream && queue.arguments.view().Has(kArgFirstDeclaration) &&
         FindFirstDeclaration(queue.arguments.Unpack()).has_value();
}

amqp::Table ArgumentsAsType(const amqp::Table& arguments, QueueType type) {
  std::optional<FirstDeclaration> first = FindFirstDeclaration(arguments);
  if (!first) first = AsFirstDeclaration(arguments);
  amqp::Table changed = CommonArguments(arguments, type);
  if (!first) return changed;
  if (first->type == type) {
    for (const auto& [name, value] : first->arguments) changed.Set(name, value);
  }
  changed.Set(kArgFirstDeclaration, std::move(first->arguments));
  return changed;
}

Refusal SetType(QueueType type, const State& state, Queue* queue) {
  const Subject subject = {.kind = "queue", .name = queue->name, .vhost = queue->vhost};
  const VhostContent* const vhost = state.FindVhost(queue->vhost);
  if (vhost == nullptr) return NoSuchVhost(queue->vhost);
  if (Refusal refusal = CheckTypeChange(*queue, type, state)) return refusal;
  // A standby and a restore declare the queue with these arguments.
  const amqp::Table arguments = ArgumentsAsType(queue->arguments.Unpack(), type);
  if (Refusal refusal = CheckTable(ToText(subject), arguments)) return refusal;
  if (Refusal refusal = CheckQueueArguments(type, arguments, subject)) return refusal;
  queue->type = type;
  queue->arguments = arguments;
  queue->chosen_group_size = 0;
  Resolve(*vhost, state.settings(), queue);
  return std::nullopt;
}

Refusal CompareWithChangedQueue(const amqp::Table& received, const Queue& queue,
                                const Subject& subject) {
  const amqp::Table current = queue.arguments.Unpack();
  const std::optional<FirstDeclaration> first = FindFirstDeclaration(current);
  const std::optional<QueueType> type = ChangeableTypeIn(received);
  if (!first || !type) return CompareQueueArguments(queue.type, received, current, subject);
  if (*type != first->type && WouldLoseDeadLetters(received, queue)) {
    return PreconditionFailed(absl::StrCat(
        "inequivalent arg 'x-dead-letter-strategy' for ", ToText(subject),
        ": it was declared as a classic queue; set dead-letter-strategy with a policy"));
  }
  return CompareQueueArguments(*type,
                               *type == first->type ? received : CommonArguments(received, *type),
                               ArgumentsAsType(current, *type), subject);
}

Refusal Apply(const ChangeQueueType& command, Work& work) {
  const Subject subject = {.kind = "queue", .name = command.name, .vhost = command.vhost};
  const Shared<Queue>* const found = work.state.FindQueue(command.vhost, command.name);
  if (found == nullptr) return NotFound(subject);
  const Queue& queue = **found;
  if (!command.group.IsNone() && queue.group != command.group) return ChangedConcurrently(subject);
  if (queue.type == command.type && HasChangedType(queue)) return std::nullopt;
  auto changed = std::make_shared<Queue>(queue);
  if (Refusal refusal = SetType(command.type, work.state, changed.get())) return refusal;
  const Shared<Queue> put = std::move(changed);
  work.state.PutQueue(put);
  work.changes.emplace_back(QueuePut{.queue = put, .config_changed = true});
  work.outcome.queue = put;
  return std::nullopt;
}

}  // namespace warren::cluster
