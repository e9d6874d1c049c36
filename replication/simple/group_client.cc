#include "replication/simple/group_client.h"

#include <future>
#include <utility>

#include "base/status_macros.h"
#include "replication/host/threads/shard_thread.h"
#include "replication/simple/group_caller.h"

namespace warren::replication {
namespace {

using CallerJob = GroupCaller::Job;

// Calls `start(done)` and waits until `done` is destroyed: after its call, or with the node.
template <typename Start>
absl::StatusOr<std::string> Block(Start start) {
  if (ShardThread::IsCurrent()) {
    return absl::FailedPreconditionError(
        "a call that blocks must not be made on a shard; use a callback or another thread");
  }
  absl::StatusOr<std::string> result = absl::UnknownError("the node has stopped during the call");
  std::promise<void> alive;
  const std::future<void> ended = alive.get_future();
  start([&result, held = std::move(alive)](absl::StatusOr<std::string> answer) {
    result = std::move(answer);
  });
  ended.wait();
  return result;
}

absl::Status RunAndBlock(GroupCaller& caller, absl::Duration timeout, GroupCaller::Task task) {
  const auto start = [&](GroupClient::ResultFn done) {
    caller.Post(timeout, std::move(task), std::move(done));
  };
  return Block(start).status();
}

}  // namespace

GroupClient::GroupClient(ShardedNode* node, GroupId group, std::vector<NodeId> members,
                         GroupClientOptions options)
    : caller_(std::make_shared<GroupCaller>(node, group, std::move(members),
                                            options.pending_bytes_max)),
      timeout_(options.timeout) {}

GroupClient GroupClient::WithTimeout(absl::Duration timeout) const {
  GroupClient copy = *this;
  copy.timeout_ = timeout;
  return copy;
}

absl::Status GroupClient::Create(GroupKind kind, CreateOptions options) const {
  return RunAndBlock(*caller_, timeout_, [kind, options](GroupCaller& caller, CallerJob job) {
    caller.Create(kind, options, std::move(job));
  });
}

absl::Status GroupClient::Delete() const {
  const absl::Status status =
      RunAndBlock(*caller_, timeout_, [](GroupCaller& caller, CallerJob job) {
        caller.Call({.type = SimpleCall::Type::kDelete}, std::move(job));
      });
  return absl::IsNotFound(status) ? absl::OkStatus() : status;
}

absl::StatusOr<std::string> GroupClient::Propose(std::string command) const {
  return Block([&](ResultFn done) { Propose(std::move(command), std::move(done)); });
}

void GroupClient::Propose(std::string command, ResultFn done) const {
  auto task = [bytes = std::move(command)](GroupCaller& caller, CallerJob job) mutable {
    caller.Propose(std::move(bytes), std::move(job));
  };
  caller_->Post(timeout_, std::move(task), std::move(done));
}

absl::StatusOr<std::string> GroupClient::Read(std::string query) const {
  return Block([&](ResultFn done) { Read(std::move(query), std::move(done)); });
}

void GroupClient::Read(std::string query, ResultFn done) const {
  auto task = [bytes = std::move(query)](GroupCaller& caller, CallerJob job) {
    caller.Read(bytes, std::move(job));
  };
  caller_->Post(timeout_, std::move(task), std::move(done));
}

absl::StatusOr<std::vector<NodeId>> GroupClient::Members() const {
  const auto members = std::make_shared<std::vector<NodeId>>();
  const auto task = [members](GroupCaller& caller, CallerJob job) {
    caller.ListMembers(members, std::move(job));
  };
  WARREN_RETURN_IF_ERROR(RunAndBlock(*caller_, timeout_, task));
  return *members;
}

absl::Status GroupClient::AddMember(NodeId member) const {
  return RunAndBlock(*caller_, timeout_, [member](GroupCaller& caller, CallerJob job) {
    caller.Call({.type = SimpleCall::Type::kAddMember, .subject = member.value()}, std::move(job),
                ", or the new member has not caught up yet; check that it and all voters run, and "
                "that it has registered the group's kind");
  });
}

absl::Status GroupClient::RemoveMember(NodeId member) const {
  return RunAndBlock(*caller_, timeout_, [member](GroupCaller& caller, CallerJob job) {
    caller.Call({.type = SimpleCall::Type::kRemoveMember, .subject = member.value()},
                std::move(job), ", or too few of the other members run");
  });
}

absl::Status GroupClient::DeleteReplica() const {
  return RunAndBlock(*caller_, timeout_, [](GroupCaller& caller, CallerJob job) {
    caller.DeleteReplica(std::move(job));
  });
}

}  // namespace warren::replication
