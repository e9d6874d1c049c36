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

std::optional<GroupKind> FindCopyKind(const MachineKinds& kinds, GroupKind kind) {
  for (const auto& [other, machine] : kinds) {
    if (machine.traits.copy_of == kind) return other;
  }
  return std::nullopt;
}

}  // namespace warren::replication
