// Ends the holding queues of a restore; see cluster/catalog/unfinished_restore.h.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

#include "cluster/catalog/records/command.h"
#include "cluster/catalog/standby/copied_definitions.h"
#include "cluster/catalog/unfinished_restore.h"
#include "operations/context/context.h"

namespace warren::operations {

struct HoldingQueue {
  broker::QueuePointer queue{};
  std::string target_name{};
  broker::QueuePointer target{};  // Null if it is missing.
  bool is_restored = false;       // It comes from a backup that was taken during a restore.

  // True after a promotion or a backup during a restore: the target exists, but lacks its bindings.
  bool HasBindingsOfTarget() const {
    return target != nullptr && (is_restored || cluster::WasDeclaredEmpty(*target));
  }
};
struct HandOver {
  HoldingQueue holder{};  // Its target must exist.
  std::vector<cluster::Step> bindings{};
};

// Returns those whose targets `scope` includes.
std::vector<HoldingQueue> FindHoldingQueues(const Context& context,
                                            const cluster::UnfinishedRestore& scope);
// Returns those whose targets the restore has completed, ordered by their groups, which follow
// `after`.
std::vector<HoldingQueue> FindHoldersToHandOver(const Context& context,
                                                const cluster::UnfinishedRestore& scope,
                                                uint64_t after);

std::vector<cluster::Binding> BindingsOfHolder(const Context& context,
                                               const cluster::Queue& holder);

// The following functions may be repeated after any interruption.

// Moves the messages of each holding queue to its target, as far as they fit, and replaces its
// bindings with those of the target in one command. Deletes it if it is empty then. Works on
// several queues at once, and begins no more after a failure. The target's publishers may then wait
// until a repetition, or until the restore `scope` ends.
absl::Status HandOverToTargets(const Context& context, std::vector<HandOver> hand_overs,
                               const cluster::UnfinishedRestore& scope, broker::Auditor* by);

// Like HandOverToTargets(), but the target gets the bindings that the holding queue has.
absl::Status HandOverWithOwnBindings(const Context& context, const HoldingQueue& holder,
                                     const cluster::UnfinishedRestore& scope, broker::Auditor* by);

// Removes its bindings, and deletes it if it is known to be empty. Returns whether it is gone.
absl::StatusOr<bool> CloseHoldingQueue(const Context& context, const HoldingQueue& holder,
                                       broker::Auditor* by);

}  // namespace warren::operations
