// The members and leaders of quorum queues and streams.
#pragma once

#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"

#include "operations/context/context.h"

namespace warren::operations {

// Returns the members according to the leader, or to another replica if there is no leader.
absl::StatusOr<std::vector<api::QueueMember>> ListMembers(const Context& context,
                                                          const std::string& vhost,
                                                          const std::string& name);

// The following functions change the catalog. The groups follow
// (broker/catalog/replicas/replica_reconciler.h), and ChangeMember() and ChangeMembers() wait for
// them.

enum class MemberChange : uint8_t { kAdd, kDelete };
absl::Status ChangeMember(const Context& context, MemberChange change,
                          const api::ChangeMemberRequest& request);
// Calls `done` with the result of each queue, until it returns false. Returns DEADLINE_EXCEEDED if
// a move has not ended.
absl::Status ChangeMembers(const Context& context, MemberChange change,
                           const api::ChangeMembersRequest& request,
                           absl::FunctionRef<bool(const api::ChangedQueue&)> done);
absl::Status TransferLeadership(const Context& context, const api::ChangeMemberRequest& request);
// Distributes the leaders of each type of queue evenly over the nodes.
absl::StatusOr<std::vector<api::NodeLoad>> Rebalance(const Context& context,
                                                     const api::RebalanceRequest& request);

// Submits any number of steps to the catalog, in batches of limited size.
absl::Status SubmitSteps(const Context& context, std::vector<cluster::Step> steps);

// Waits until the queue's group has exactly its members in the catalog, and all of them vote.
// Returns NOT_FOUND if the queue was deleted meanwhile, and DEADLINE_EXCEEDED after the timeout;
// then the group continues to change its members in the background.
absl::Status AwaitMembers(const Context& context, const cluster::Queue& queue,
                          absl::Duration timeout);
// The same, but only until the group no longer has this node.
absl::Status AwaitOwnRemoval(const Context& context, const cluster::Queue& queue,
                             absl::Duration timeout);

}  // namespace warren::operations
