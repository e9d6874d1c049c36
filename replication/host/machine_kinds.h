// MachineKinds: the kinds of state machines that a node can run.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>

#include "base/bytes.h"
#include "raft/snapshot.h"
#include "replication/protocol/group_traits.h"
#include "replication/protocol/state_machine.h"

namespace warren::replication {

class Group;

struct MachineKind {
  // Creates a state machine, on the group's shard. The group outlives the machine. Most machines
  // use only its GroupHandle.
  std::function<std::unique_ptr<StateMachine>(Group* group)> make;
  GroupTraits traits = {};
  // The command that replaces an entry which no member has any more, if later entries are kept.
  // Without one, the machine just does not see the lost entry.
  base::Bytes stand_in = {};
};
using MachineKinds = std::map<GroupKind, MachineKind>;

// Returns the defaults for a kind that is not registered.
GroupTraits TraitsOf(const MachineKinds& kinds, GroupKind kind);
// Returns the traits of the group that has taken the snapshot.
GroupTraits TraitsOf(const MachineKinds& kinds, const raft::Snapshot& snapshot);
base::Bytes StandInOf(const MachineKinds& kinds, const raft::SnapshotRef& snapshot);  // Or nothing.
// Returns the kind that copies groups of this one, if there is any.
std::optional<GroupKind> FindCopyKind(const MachineKinds& kinds, GroupKind kind);

}  // namespace warren::replication
