// SimpleMachine: the small interface for a replicated state of one's own. See docs/embedding.md.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

#include "replication/host/group/group.h"
#include "replication/protocol/types.h"

namespace warren::replication {

// A state in memory, of which each member of a group has a copy. A new object must have the initial
// state. The library stores the log and the snapshots; after a restart it restores the latest
// snapshot and applies the later commands again. Callers use a GroupClient (group_client.h).
//
// Thread safety: all functions are called on the group's shard, so they need no locks. They must
// not block or throw: the shard also serves other groups.
class SimpleMachine {
 public:
  virtual ~SimpleMachine() = default;

  // Executes a committed command, and returns the result for its caller. Called on every member, in
  // the same order. Must be deterministic: no clock, random numbers or files. Must accept any
  // bytes, because a committed command cannot be taken back; report errors in the result.
  virtual std::string Apply(std::string_view command) = 0;

  // Returns the whole state, so that the log can be truncated. After compression it must fit into
  // GroupConfig::state_bytes_max. Otherwise the log grows, and no member can be added.
  virtual std::string Snapshot() const = 0;

  // Loads the result of Snapshot(), possibly that of another member. Called only on a new object.
  // An error stops this replica; during a restart it is the result of Node::Open().
  virtual absl::Status Restore(std::string_view snapshot) = 0;

  // Answers GroupClient::Read() on the leader. Optional.
  virtual absl::StatusOr<std::string> Query(std::string_view /*query*/) const {
    return absl::UnimplementedError("the state machine does not implement Query()");
  }
};

// Returns a new machine, never null. Called on the group's shard when a replica starts, and for
// each snapshot that it receives. Several shards may call it at the same time.
using MakeSimpleMachineFn = std::function<std::unique_ptr<SimpleMachine>(GroupId group)>;

// Returns a value for NodePlatform::machines:
//
//   platform.machines[GroupKind{64}] = Replicate<Counter>();
MachineKind Replicate(MakeSimpleMachineFn make);
template <typename Machine>
MachineKind Replicate() {
  return Replicate([](GroupId) { return std::make_unique<Machine>(); });
}

}  // namespace warren::replication
