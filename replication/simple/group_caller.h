// GroupCaller: the part of a GroupClient that runs on the group's shard.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "base/monotonic_time.h"
#include "replication/host/shard/shard.h"
#include "replication/simple/group_client.h"
#include "replication/simple/simple_call.h"

namespace warren::replication {

// Shard::Ask() follows redirects and repeats requests. This class adds the numbers that make a
// repetition harmless, the limits, and the meaning of errors. group_client.h has the contracts.
//
// Thread safety: Post() on any thread, all other functions in the tasks that it runs.
class GroupCaller : public std::enable_shared_from_this<GroupCaller> {
 public:
  // One call of the application. Each function that takes it calls `done` once.
  struct Job {
    Shard* shard = nullptr;
    base::MonotonicTime until;
    GroupClient::ResultFn done;
  };
  using Task = absl::AnyInvocable<void(GroupCaller&, Job)>;

  GroupCaller(ShardedNode* node, GroupId group, std::vector<NodeId> members,
              size_t pending_bytes_max);

  void Post(absl::Duration timeout, Task task, GroupClient::ResultFn done);

  void Create(GroupKind kind, CreateOptions options, Job job);
  void Propose(std::string command, Job job);
  void Read(const std::string& query, Job job);
  // `timeout_hint` is added to the message of DEADLINE_EXCEEDED.
  void Call(const SimpleCall& call, Job job, const char* timeout_hint = "");
  // Fills `members` before it reports success.
  void ListMembers(std::shared_ptr<std::vector<NodeId>> members, Job job);
  void DeleteReplica(Job job);

 private:
  void CreateMembers(const GroupSpec& spec, absl::Duration attempt_timeout, Job job);
  void AskLeader(const GroupSpec& spec, absl::Duration attempt_timeout, Job job);
  bool Admit(size_t bytes, Job& job);
  void SendCommand(const std::string& command, Job job);
  std::vector<NodeId> Contacts(Shard& shard) const;
  absl::Status Error(absl::StatusCode code, const std::string& text) const;

  ShardedNode* const node_;
  const GroupId group_;
  const std::vector<NodeId> first_members_;
  const size_t pending_bytes_max_;
  const uint64_t id_;  // Random: a node that has lost its disk counts its starts from 1 again.

  NodeId leader_;              // The node that has answered last.
  bool is_new_ = false;        // Of the latest Create().
  uint64_t registration_ = 0;  // See ClientTable. 0: none.
  uint64_t last_number_ = 0;
  std::set<uint64_t> pending_numbers_;
  size_t pending_bytes_ = 0;
};

}  // namespace warren::replication
