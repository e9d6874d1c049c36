// The state machines that can implement queues.
#pragma once

#include <string>

#include "broker/ports/stream_status.h"
#include "cluster/catalog/records/records.h"
#include "queue/command.h"
#include "queue/config.h"
#include "queue/inspection.h"
#include "replication/host/group/group.h"
#include "replication/host/group_spec.h"

namespace warren::broker {

// The operations of a queue's state machine that the broker uses. The table in queue_types.cc has
// one row for each kind of state machine.
//
// `machine` must belong to a group of this kind. Thread safety: the group's shard only.
struct QueueMachineType {
  replication::GroupKind kind;
  // Returns the initial state of a new queue. Requires: config.Validate().ok().
  std::string (*initial_state)(const queue::QueueConfig& config);
  queue::Counts (*counts)(const replication::StateMachine& machine);
  const queue::Balance* (*balance)(const replication::StateMachine& machine);  // May return null.
  size_t (*memory_bytes)(const replication::StateMachine& machine);  // Without the messages.
  const queue::QueueConfig& (*config)(const replication::StateMachine& machine);
  std::optional<StreamStatus> (*stream_status)(const replication::StateMachine& machine);
  // Tells the queue which of its dead letters were confirmed or refused. Has no effect unless this
  // replica leads the queue.
  void (*confirm_dead_letters)(replication::StateMachine& machine,
                               queue::ConfirmDeadLetters confirmed);
};

const QueueMachineType& TypeOf(const cluster::Queue& queue);
// Returns null if the group is not a queue, or if its state is not known yet.
const QueueMachineType* FindTypeOf(const replication::Group& group);

// Returns the number of at-most-once dead letters that wait at the group's leader, if that is here.
uint64_t PendingLettersOf(const replication::Group& group);

// Returns whether the replica has entries that it can apply only after an election, as at a start.
bool IsReplaying(const replication::Group& group);

}  // namespace warren::broker
