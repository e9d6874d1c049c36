// Queues whose type an operator has changed; see docs/decisions/0056.
//
// The arguments of such a queue are valid for its present type. The argument kArgFirstDeclaration
// remembers the first type, so exports, backups and a standby need no field of their own for it:
//
//   declared   {x-queue-type: classic, x-expires: 9, x-max-priority: 5}
//   changed    {x-queue-type: quorum, x-expires: 9,
//               x-first-declared: {x-queue-type: classic, x-max-priority: 5}}
//
// Any client can declare that argument, so its content is not trusted.
#pragma once

#include <optional>
#include <string_view>

#include "amqp/table.h"
#include "cluster/catalog/records/records.h"
#include "cluster/catalog/records/refusals.h"
#include "cluster/catalog/state.h"

namespace warren::cluster {

inline constexpr std::string_view kArgFirstDeclaration = "x-first-declared";

// Returns the type that x-queue-type names; nullopt unless it is classic or quorum.
std::optional<QueueType> ChangeableTypeIn(const amqp::Table& table);

struct FirstDeclaration {
  QueueType type = QueueType::kClassic;  // Never a stream.
  amqp::Table arguments = {};            // x-queue-type, and those that the other type lacks.
};
// Returns nullopt if the type of the queue with these arguments was never changed.
std::optional<FirstDeclaration> FindFirstDeclaration(const amqp::Table& arguments);
bool HasChangedType(const Queue& queue);

// Returns the arguments of a classic or quorum queue after a change to `type`. The result does not
// depend on earlier changes.
amqp::Table ArgumentsAsType(const amqp::Table& arguments, QueueType type);

// Changes a copy of a record of `state` as ChangeQueueType does, unless that would be refused.
Refusal SetType(QueueType type, const State& state, Queue* queue);

// Like CompareQueueArguments(), for a queue with HasChangedType(). Accepts both types. Compares the
// arguments that only one type has with the first declaration, if that had the same type.
Refusal CompareWithChangedQueue(const amqp::Table& received, const Queue& queue,
                                const Subject& subject);

}  // namespace warren::cluster
