#include "broker/catalog/queue_types.h"

#include <utility>

#include "broker/ports/group_kinds.h"
#include "broker/standby/copies/copy_replica.h"
#include "broker/streams/copied_stream.h"
#include "broker/streams/replica.h"
#include "replication/session/queue_replica.h"
#include "standby/copied_queue.h"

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
    .kind = kStreamKind,
    .initial_state = &streams::Replica::InitialState,
    .counts = [](const StateMachine& machine) { return StreamOf(machine).GetCounts(); },
    .balance = [](const StateMachine&) -> const queue::Balance* { return nullptr; },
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
    .balance =
        [](const StateMachine& machine) { return ReplicaOf(machine).machine().GetBalance(); },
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

const standby::CopiedMachine& CopyIn(const StateMachine& machine) {
  return static_cast<const CopyReplica&>(machine).machine();
}

template <GroupKind kKind>
constexpr QueueMachineType kCopyType = {
    .kind = kKind,
    .initial_state =
        [](const queue::QueueConfig& config) {
          const QueueMachineType& type = kKind == kStreamCopyKind ? kStreamType : kQueueType;
          return CopyReplica::InitialState(type.initial_state(config));
        },
    .counts =
        [](const StateMachine& machine) {
          return static_cast<const CopyReplica&>(machine).GetCounts();
        },
    .balance = [](const StateMachine& machine) -> const queue::Balance* {
      if (kKind != kQueueCopyKind) return nullptr;
      return static_cast<const standby::CopiedQueue&>(CopyIn(machine)).machine().GetBalance();
    },
    .memory_bytes = [](const StateMachine& machine) { return CopyIn(machine).MemoryBytes(); },
    .config = [](const StateMachine& machine) -> const queue::QueueConfig& {
      return CopyIn(machine).config();
    },
    .stream_status = [](const StateMachine& machine) -> std::optional<StreamStatus> {
      if (kKind != kStreamCopyKind) return std::nullopt;
      return static_cast<const streams::CopiedStream&>(CopyIn(machine)).machine().GetStatus();
    },
    .confirm_dead_letters = kStreamType.confirm_dead_letters};

}  // namespace

const QueueMachineType& TypeOf(const cluster::Queue& queue) {
  if (queue.traits().is_stream) return queue.copy_of ? kCopyType<kStreamCopyKind> : kStreamType;
  return queue.copy_of ? kCopyType<kQueueCopyKind> : kQueueType;
}

const QueueMachineType* FindTypeOf(const replication::Group& group) {
  if (group.machine() == nullptr) return nullptr;
  for (const QueueMachineType* const type :
       {&kQueueType, &kStreamType, &kCopyType<kQueueCopyKind>, &kCopyType<kStreamCopyKind>}) {
    if (type->kind == group.kind()) return type;
  }
  return nullptr;
}

uint64_t PendingLettersOf(const replication::Group& group) {
  if (group.kind() != GroupKind::kQueue || FindTypeOf(group) == nullptr) return 0;
  return ReplicaOf(*group.machine()).CountPendingLetters();
}

bool IsReplaying(const replication::Group& group) {
  if (group.core() == nullptr) return false;
  const raft::EntryId applied = group.last_applied().id;
  return applied.index < group.core()->last().index &&
         (group.leader().IsNone() || applied.term < group.core()->term());
}

}  // namespace warren::broker
