// Removes objects together with the objects that depend on them.
#pragma once

#include <string>

#include "absl/functional/function_ref.h"

#include "cluster/catalog/applying.h"
#include "cluster/catalog/records/records.h"
#include "cluster/catalog/state.h"

namespace warren::cluster {

// Whether the members of a queue must be told to delete its data.
enum class DataCleanup : uint8_t {
  kNeeded,
  kDone,  // The queue was in memory, and its node has restarted.
};

// Also removes the object's bindings, and auto-delete exchanges that have thereby lost their last
// binding.
void Remove(const Shared<Queue>& queue, DataCleanup cleanup, Work& work,
            DeletionCause cause = DeletionCause::kRequest);
void Remove(const Shared<Exchange>& exchange, Work& work);
void Remove(const Shared<Binding>& binding, Work& work);

// Call before such a queue is removed or created again. See State::lost_groups().
void NoteLoss(const Queue& queue, Work& work);
// The recorded cut must not vouch for copies that may have lost messages, because a promotion may
// come before the next one. Does nothing unless this site is a standby with a cut.
void TakeOutOfCut(absl::FunctionRef<bool(const Queue& copy)> is_doubted, Work& work);
// Call after a queue was removed. Deletes kSetAsideVhost with its last copy.
void RemoveVhostOfSetAside(const Queue& removed, Work& work);

// Replaces a queue whose data is lost by an empty one on the node `home`, with a new group and the
// same bindings.
void Recreate(const Shared<Queue>& queue, NodeId home, Work& work);

// Reports the current permissions of the user in the vhost.
void ReportPermissions(const std::string& user, const std::string& vhost, Work& work);

}  // namespace warren::cluster
