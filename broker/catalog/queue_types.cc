#include "broker/catalog/queue_types.h"

#include <utility>

#include "broker/streams/replica.h"
#include "replication/session/queue_replica.h"

namespace warren::broker {
namespace {

using replication::GroupKind;
using replication::QueueReplica;
using replication::StateMachine;

// The group was created with this kind, so its machine has this class.
const QueueReplica& ReplicaOf(const StateMachine& machine) {
  return static_cast<const QueueReplica&>(machine);
}

const streams::Machine& StreamOf(const StateMachine& machine) {
  return static_cast<const streams::Replica&>(machine).machine();
}

constexpr QueueMachineType kStreamType = {
    .kind = GroupKind::kStream,
    .initial_state = &streams::Replica::InitialState,
    .counts = [](const StateMachine& machine) { return StreamOf(machine).GetCounts(); },
    .memory_bytes = [](const StateMachine& machine) { return StreamOf(machine).MemoryBytes(); },
    .config = [](const StateMachine& machine) -> const queue::QueueConfig& {
      return StreamOf(machine).config();
    },
    .stream_status =
        [](const StateMachine& machine) { return std::optional(StreamOf(machine).GetStatus()); },
    // NOLINTNEXTLINE(performance-unnecessary-value-param): queues take it by value.
    .confirm_dead_letters = [](StateMachine&, queue::ConfirmDeadLetters) {}};

constexpr QueueMachineType kQueueType = {
    .kind = GroupKind::kQueue,
    .initial_state = &QueueReplica::InitialState,
    .counts = [](const StateMachine& machine) { return ReplicaOf(machine).machine().GetCounts(); },
    .memory_bytes =
        [](const StateMachine& machine) { return ReplicaOf(machine).machine().MemoryBytes(); },
    .config = [](const StateMachine& machine) -> const queue::QueueConfig& {
      return ReplicaOf(machine).machine().config();
    },
    .stream_status = [](const StateMachine&) { return std::optional<StreamStatus>(); },
    .confirm_dead_letters =
        [](StateMachine& machine, queue::ConfirmDeadLetters confirmed) {
          static_cast<QueueReplica&>(machine).ConfirmDeadLetters(std::move(confirmed));
        }};

}  // namespace

const QueueMachineType& TypeOf(cluster::QueueType type) {
  return cluster::TraitsOf(type).is_stream ? kStreamType : kQueueType;
}

const QueueMachineType* FindTypeOf(const replication::Group& group) {
  if (group.machine() == nullptr) return nullptr;
  for (const QueueMachineType* const type : {&kQueueType, &kStreamType}) {
    if (type->kind == group.kind()) return type;
  }
  return nullptr;
}

}  // namespace warren::broker
