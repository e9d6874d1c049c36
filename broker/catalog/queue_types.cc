#include "broker/catalog/queue_types.h"

#include <array>
#include <utility>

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

constexpr std::array kTypes = {QueueMachineType{
    .kind = GroupKind::kQueue,
    .initial_state = &QueueReplica::InitialState,
    .counts = [](const StateMachine& machine) { return ReplicaOf(machine).machine().GetCounts(); },
    .memory_bytes =
        [](const StateMachine& machine) { return ReplicaOf(machine).machine().MemoryBytes(); },
    .config = [](const StateMachine& machine) -> const queue::QueueConfig& {
      return ReplicaOf(machine).machine().config();
    },
    .confirm_dead_letters =
        [](StateMachine& machine, queue::ConfirmDeadLetters confirmed) {
          static_cast<QueueReplica&>(machine).ConfirmDeadLetters(std::move(confirmed));
        }}};

}  // namespace

const QueueMachineType& TypeOf(cluster::QueueType type) {
  switch (type) {
    case cluster::QueueType::kClassic:
    case cluster::QueueType::kQuorum:
      break;
  }
  return kTypes[0];
}

const QueueMachineType* FindTypeOf(const replication::Group& group) {
  if (group.machine() == nullptr) return nullptr;
  for (const QueueMachineType& type : kTypes) {
    if (type.kind == group.kind()) return &type;
  }
  return nullptr;
}

}  // namespace warren::broker
