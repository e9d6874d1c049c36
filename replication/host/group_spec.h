// GroupSpec: the initial state of a group.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

#include "base/bytes.h"
#include "base/bytes_chain.h"
#include "raft/recovered.h"
#include "raft/snapshot.h"
#include "replication/host/entry_sizes.h"
#include "replication/protocol/history.h"
#include "replication/protocol/types.h"

namespace warren::replication {

// The definition of a new group. All members must be created with identical bytes, which become the
// first snapshot of their logs.
struct GroupSpec {
  GroupId group;
  GroupKind kind = {};
  raft::NodeSet voters;
  std::string state;  // The initial state for the StateMachine.
  Durability durability = Durability::kOnDisk;
  friend bool operator==(const GroupSpec&, const GroupSpec&) = default;
};

const char* Name(Durability durability);  // "on disk", "in memory"

// Returns INVALID_ARGUMENT if no such group can be created. Groups in memory can have only one
// member, because a member that loses everything at each restart would be useless to the others.
absl::Status Validate(const GroupSpec& spec);

// Encodes the state in a group's snapshot: the kind, followed by the state of the StateMachine, so
// that a replica can be restored from its disk alone. Large states are compressed if the version of
// the protocol allows it, because a snapshot must fit into one write of the log, even for a catalog
// with a million bindings.
base::Bytes SealState(GroupKind kind, std::string_view state, uint32_t protocol);
// Adds an encoded ResultTable to the result of SealState(), unless it is empty. A group has results
// only after all nodes have supported kProtocolUpgradingMachines.
base::Bytes AddResults(base::Bytes sealed, std::string_view results);
// Adds a history to either result, unless it is empty. Requires: kProtocolUpgradingMachines.
base::Bytes AddHistory(base::Bytes sealed, const History& history);
// Adds the highest BecomeCopy::version to any of these results, unless it is 0.
base::Bytes AddCopyVersion(base::Bytes sealed, uint64_t version);
// Adds a legacy (see Group::Become()) and its entry to any of these results. Requires:
// kProtocolMirroredQueues.
base::Bytes AddLegacy(base::Bytes sealed, raft::Index index, std::string_view legacy);
// Adds the sizes to any of these results, unless they are empty. Requires: kProtocolTenants.
base::Bytes AddEntrySizes(base::Bytes sealed, const EntrySizes& sizes);
struct KindAndState {
  GroupKind kind = {};
  uint32_t protocol = 0;  // The first version of the protocol with this format.
  base::Bytes bytes;      // The given bytes, or the decompressed ones.
  size_t begin = 0;
  base::Bytes results = {};
  History history = {};
  uint64_t copy_version = 0;
  raft::Index legacy_index = {};
  base::Bytes legacy = {};
  EntrySizes entry_sizes = {};
  std::string_view state() const { return bytes.view().substr(begin); }
};
absl::StatusOr<KindAndState> OpenState(const base::Bytes& state);
// Returns the kind without decompressing the state; 0 if the state is truncated.
GroupKind KindOfState(const base::Bytes& state);
absl::Status UnknownKindError(GroupId group, GroupKind kind, NodeId node);

// Returns the initial Recovered of a member: a snapshot at index 1 of term 1.
raft::Recovered FirstOf(const GroupSpec& spec, Incarnation incarnation);

// Format: docs/formats/envelope.md.
base::BytesChain EncodeGroupSpec(const GroupSpec& spec);
absl::StatusOr<GroupSpec> DecodeGroupSpec(const base::Bytes& bytes);

}  // namespace warren::replication
