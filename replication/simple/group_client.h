// GroupClient: uses a group with a SimpleMachine from any node. See docs/embedding.md.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"

#include "base/callback.h"
#include "replication/protocol/types.h"
#include "replication/sharded_node.h"

namespace warren::replication {

class GroupCaller;

struct GroupClientOptions {
  // Limit for each call, including all retries.
  absl::Duration timeout = absl::Seconds(10);
  // While commands and queries of this size are pending, further ones fail with RESOURCE_EXHAUSTED.
  // Each counts 1 KiB more than its size.
  size_t pending_bytes_max = size_t{4} << 20;
};

struct CreateOptions {
  // The caller knows that the number has never been used, so only the members must answer.
  bool is_new = false;
};

// Finds the group's leader, and repeats each call until it is answered or its time is over. The
// node need not be a member. Keep one client for each group and process: the group remembers only
// the 1024 clients that have proposed last, and the next command of another one returns UNKNOWN.
//
// All calls can return DEADLINE_EXCEEDED, and NOT_FOUND if the group was deleted. All except
// Propose() can be repeated safely; after DEADLINE_EXCEEDED they may still take effect.
//
// Thread safety: any thread. Functions without a callback block; on a shard they return
// FAILED_PRECONDITION. No call may begin once the node's destruction has begun. The destruction
// ends blocked calls with UNKNOWN, and destroys pending callbacks without calling them.
class GroupClient {
 public:
  // Called once, on the group's shard of this node. Must not block.
  using ResultFn = base::Callback<void(absl::StatusOr<std::string>)>;

  // `group` is from 1 to 2^63 - 2, and is never used for another group. `members` are the nodes on
  // which the group is created. The client also finds the group after its members have changed.
  GroupClient(ShardedNode* node, GroupId group, std::vector<NodeId> members,
              GroupClientOptions options = {});

  // Returns the same client with another limit for its calls.
  GroupClient WithTimeout(absl::Duration timeout) const;

  // Creates the group unless it exists. Any nodes may call it, also at the same time, but always
  // with the same members. OK means that all of them have stored the group and can vote, so that
  // any minority may fail. A new group needs an answer from all nodes, unless `is_new`. So set all
  // peers first. Returns UNIMPLEMENTED if a member has not registered `kind`, and
  // FAILED_PRECONDITION if the group was deleted or has another kind.
  absl::Status Create(GroupKind kind, CreateOptions options = {}) const;
  // Deletes the group on all members. Returns OK if it was already deleted.
  absl::Status Delete() const;

  // Returns the result of SimpleMachine::Apply() when a majority has the command on disk. A command
  // is applied at most once, however often the client repeats it. After UNKNOWN it may have been
  // applied, or be applied later. After any other error it is not part of the group's state.
  // Concurrent commands are applied in any order. Returns INVALID_ARGUMENT if the command is larger
  // than GroupConfig::write_bytes_max.
  absl::StatusOr<std::string> Propose(std::string command) const;
  void Propose(std::string command, ResultFn done) const;

  // Returns the result of SimpleMachine::Query() for a state that includes all commands that were
  // applied before this call. Needs a majority, but no disk and no clock. Queries have the same
  // size limit as commands.
  absl::StatusOr<std::string> Read(std::string query) const;
  void Read(std::string query, ResultFn done) const;

  // Returns the voters and learners according to the leader.
  absl::StatusOr<std::vector<NodeId>> Members() const;
  // Copies the state to `member`, and returns when it is a voter. Until then it is a learner, which
  // RemoveMember() can remove. The node must be a peer of all members (Node::SetPeers).
  absl::Status AddMember(NodeId member) const;
  // Removes `member`, which need not run. A leader first transfers its leadership. Waits while the
  // remaining voters have no running majority. Returns FAILED_PRECONDITION for the last voter.
  absl::Status RemoveMember(NodeId member) const;
  // Frees this node's replica after RemoveMember(). Returns FAILED_PRECONDITION on a member.
  absl::Status DeleteReplica() const;

 private:
  std::shared_ptr<GroupCaller> caller_;  // Shared with copies and with pending calls.
  absl::Duration timeout_;
};

}  // namespace warren::replication
