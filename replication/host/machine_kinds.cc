#include "replication/host/machine_kinds.h"

#include "replication/host/group_spec.h"

namespace warren::replication {

GroupTraits TraitsOf(const MachineKinds& kinds, GroupKind kind) {
  const auto found = kinds.find(kind);
  return found == kinds.end() ? GroupTraits() : found->second.traits;
}

GroupTraits TraitsOf(const MachineKinds& kinds, const raft::Snapshot& snapshot) {
  return TraitsOf(kinds, KindOfState(snapshot.state));
}

base::Bytes StandInOf(const MachineKinds& kinds, const raft::SnapshotRef& snapshot) {
  const auto found = snapshot == nullptr ? kinds.end() : kinds.find(KindOfState(snapshot->state));
  return found == kinds.end() ? base::Bytes() : found->second.stand_in;
}

std::optional<GroupKind> FindCopyKind(const MachineKinds& kinds, GroupKind kind) {
  for (const auto& [other, machine] : kinds) {
    if (machine.traits.copy_of == kind) return other;
  }
  return std::nullopt;
}

}  // namespace warren::replication
