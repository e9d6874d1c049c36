#include "replication/simple/group_caller.h"

#include <algorithm>
#include <random>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"

#include "base/coding.h"
#include "replication/host/shard/create_unless_led.h"
#include "replication/host/shard/later_nodes.h"

namespace warren::replication {
namespace {

using Result = absl::StatusOr<std::string>;

constexpr absl::Duration kFirstCreateTimeout = absl::Seconds(1);
constexpr size_t kCallOverheadBytes = 1024;
constexpr uint64_t kGroupMax = (uint64_t{1} << 63) - 2;  // See RemovedGroups.
constexpr size_t kFirstMembersMax = 64;                  // See DecodeGroupSpec().

uint64_t RandomClientId() {
  std::random_device device;
  return (uint64_t{device()} << 32) | device();
}

// Returns a job with the same deadline that calls `next(result, job)`.
template <typename Next>
GroupCaller::Job Then(GroupCaller::Job job, Next next) {
  GroupCaller::Job first{.shard = job.shard, .until = job.until, .done = nullptr};
  first.done = [rest = std::move(job), then = std::move(next)](Result&& result) mutable {
    then(std::move(result), std::move(rest));
  };
  return first;
}

}  // namespace

GroupCaller::GroupCaller(ShardedNode* node, GroupId group, std::vector<NodeId> members,
                         size_t pending_bytes_max)
    : node_(node),
      group_(group),
      first_members_(std::move(members)),
      pending_bytes_max_(pending_bytes_max),
      id_(RandomClientId()) {}

// The job keeps this object alive until it is done, so the steps in between may capture `this`.
void GroupCaller::Post(absl::Duration timeout, Task task, GroupClient::ResultFn done) {
  Job job;
  job.done = [self = shared_from_this(), tell = std::move(done)](Result result) mutable {
    tell(std::move(result));
  };
  node_->Post(node_->ShardOfGroup(group_), [this, timeout, run = std::move(task),
                                            posted = std::move(job)](Shard& shard) mutable {
    posted.shard = &shard;
    posted.until = shard.Now() + timeout;
    run(*this, std::move(posted));
  });
}

void GroupCaller::Create(GroupKind kind, CreateOptions options, Job job) {
  GroupSpec spec;
  spec.group = group_;
  spec.kind = kind;
  for (const NodeId member : first_members_) spec.voters.Insert(member);
  const bool is_valid = !group_.IsNone() && group_.value() <= kGroupMax &&
                        kind > GroupKind::kQueue && !spec.voters.empty() &&
                        spec.voters.size() <= kFirstMembersMax && !spec.voters.Contains(NodeId());
  if (!is_valid) {
    return job.done(Error(absl::StatusCode::kInvalidArgument,
                          "a group needs a number from 1 to 2^63 - 2, the kind of a SimpleMachine, "
                          "and 1 to 64 members whose ids are not 0"));
  }
  is_new_ = options.is_new;
  const Group* const replica = job.shard->Find(group_);
  if (replica != nullptr && replica->machine() != nullptr && replica->kind() == kind) {
    return AskLeader(spec, kFirstCreateTimeout, std::move(job));
  }
  CreateMembers(spec, kFirstCreateTimeout, std::move(job));
}

// The group may exist although its first members are gone. So this function and AskLeader() take
// turns, each time with twice the timeout.
void GroupCaller::CreateMembers(const GroupSpec& spec, absl::Duration attempt_timeout, Job job) {
  Shard& shard = *job.shard;
  const absl::Duration limit = std::min(attempt_timeout, job.until - shard.Now());
  auto created = [this, spec, attempt_timeout,
                  rest = std::move(job)](const absl::Status& status) mutable {
    const bool has_time = absl::IsDeadlineExceeded(status) && rest.shard->Now() < rest.until;
    // ALREADY_EXISTS: another call on this node is creating the group.
    if (!status.ok() && !absl::IsAlreadyExists(status) && !has_time) return rest.done(status);
    if (Group* const replica = rest.shard->Find(group_)) replica->StandForElection();
    AskLeader(spec, attempt_timeout, std::move(rest));
  };
  if (is_new_) return shard.CreateOnAll(spec, limit, std::move(created));
  CreateUnlessLed(&shard, spec, node_->Reachability(), limit, std::move(created));
}

void GroupCaller::AskLeader(const GroupSpec& spec, absl::Duration attempt_timeout, Job job) {
  Job turn = Then(std::move(job), [this, spec, attempt_timeout](Result result, Job rest) {
    if (absl::IsDeadlineExceeded(result.status()) && rest.shard->Now() < rest.until) {
      return CreateMembers(spec, 2 * attempt_timeout, std::move(rest));
    }
    rest.done(std::move(result));
  });
  turn.until = std::min(turn.until, turn.shard->Now() + attempt_timeout);
  Call({.type = SimpleCall::Type::kEstablish, .subject = static_cast<uint64_t>(spec.kind)},
       std::move(turn), ", or a node has not answered; start all nodes and try again");
}

// Counts the job as pending until it is done. If that exceeds a limit, ends it and returns false.
bool GroupCaller::Admit(size_t bytes, Job& job) {
  if (const size_t most = job.shard->config().group.write_bytes_max; bytes > most) {
    job.done(Error(absl::StatusCode::kInvalidArgument,
                   absl::StrCat(bytes, " bytes exceed host.group.write_bytes_max, ", most)));
    return false;
  }
  if (pending_bytes_ >= pending_bytes_max_) {
    job.done(Error(absl::StatusCode::kResourceExhausted,
                   "too many calls are pending; wait for their results and try again"));
    return false;
  }
  pending_bytes_ += bytes + kCallOverheadBytes;
  job = Then(std::move(job), [this, bytes](Result result, Job rest) {
    pending_bytes_ -= bytes + kCallOverheadBytes;
    rest.done(std::move(result));
  });
  return true;
}

void GroupCaller::Propose(std::string command, Job job) {
  if (!Admit(command.size(), job)) return;
  if (registration_ != 0) return SendCommand(command, std::move(job));
  // Concurrent commands all get the same registration.
  auto registered = [this, waiting = std::move(command)](const Result& result, Job rest) {
    if (!result.ok()) return rest.done(result);
    registration_ = std::max(registration_, base::Reader(*result).Varint64().value_or(0));
    SendCommand(waiting, std::move(rest));
  };
  Call({.type = SimpleCall::Type::kRegister, .subject = id_},
       Then(std::move(job), std::move(registered)), "; the command was not sent");
}

// Once the command is sent, no error proves that none of its copies was applied.
void GroupCaller::SendCommand(const std::string& command, Job job) {
  pending_numbers_.insert(++last_number_);
  const SimpleCall call{.type = SimpleCall::Type::kCommand,
                        .subject = registration_,
                        .number = last_number_,
                        .first_pending = *pending_numbers_.begin(),
                        .body = command};
  auto answered = [this, number = call.number, used = call.subject](Result result, Job rest) {
    pending_numbers_.erase(number);
    if (absl::IsAborted(result.status()) && registration_ == used) registration_ = 0;
    if (result.ok() || absl::IsNotFound(result.status())) return rest.done(std::move(result));
    rest.done(absl::UnknownError(
        absl::StrCat("the command may or may not be applied: ", result.status().message())));
  };
  Call(call, Then(std::move(job), answered));
}

void GroupCaller::Read(const std::string& query, Job job) {
  if (!Admit(query.size(), job)) return;
  Call({.type = SimpleCall::Type::kQuery, .body = query}, std::move(job));
}

void GroupCaller::Call(const SimpleCall& call, Job job, const char* timeout_hint) {
  auto answered = [this, timeout_hint, done = std::move(job.done)](const Reply& reply) mutable {
    if (const auto* const answer = std::get_if<MachineAnswer>(&reply.answer)) {
      leader_ = reply.leader;
      return done(DecodeSimpleAnswer(answer->bytes.view()));
    }
    if (reply.code == absl::StatusCode::kOk) {
      return done(Error(absl::StatusCode::kInvalidArgument, "it has no SimpleMachine"));
    }
    const bool is_late = reply.code == absl::StatusCode::kDeadlineExceeded;
    done(absl::Status(reply.code, reply.text + (is_late ? timeout_hint : "")));
  };
  // Commands have numbers, but a late change of members could undo a later one.
  const bool changes_members =
      call.type == SimpleCall::Type::kAddMember || call.type == SimpleCall::Type::kRemoveMember;
  const MachineCall question{EncodeSimpleCall(call)};
  const absl::Duration timeout = job.until - job.shard->Now();
  if (changes_members) {
    job.shard->AskOnce(group_, Contacts(*job.shard), question, timeout, std::move(answered));
  } else {
    job.shard->Ask(group_, Contacts(*job.shard), question, timeout, std::move(answered));
  }
}

void GroupCaller::ListMembers(std::shared_ptr<std::vector<NodeId>> members, Job job) {
  auto answered = [out = std::move(members),
                   done = std::move(job.done)](const Reply& reply) mutable {
    const auto* const answer = std::get_if<GroupMembers>(&reply.answer);
    if (answer == nullptr) return done(absl::Status(reply.code, reply.text));
    *out = answer->nodes;
    done(std::string());
  };
  job.shard->Ask(group_, Contacts(*job.shard), GetMembers(), job.until - job.shard->Now(),
                 std::move(answered));
}

// LeaveGroup() reports no result and may have to be repeated: once for each answer of the leader.
void GroupCaller::DeleteReplica(Job job) {
  if (job.shard->Find(group_) == nullptr) return job.done(std::string());
  if (job.shard->Now() >= job.until) {
    return job.done(Error(absl::StatusCode::kDeadlineExceeded, "the replica is still needed"));
  }
  const auto members = std::make_shared<std::vector<NodeId>>();
  auto listed = [this, members](const Result& result, Job rest) {
    if (!result.ok()) return rest.done(result);
    if (std::ranges::count(*members, rest.shard->self()) > 0) {
      return rest.done(Error(absl::StatusCode::kFailedPrecondition,
                             "this node is a member; call RemoveMember() first"));
    }
    rest.shard->LeaveGroup(group_, *members);
    DeleteReplica(std::move(rest));
  };
  ListMembers(members, Then(std::move(job), listed));
}

// Returns the nodes to ask: the last leader, the first members, and then all other nodes.
std::vector<NodeId> GroupCaller::Contacts(Shard& shard) const {
  std::vector<NodeId> nodes;
  const Group* const replica = shard.Find(group_);
  // Ask() begins with this node if it is listed, and pauses if this node knows no leader.
  const bool skips_self = !leader_.IsNone() && leader_ != shard.self() &&
                          (replica == nullptr || replica->leader().IsNone());
  const auto add = [&](NodeId node) {
    const bool is_skipped = node.IsNone() || (skips_self && node == shard.self());
    if (!is_skipped && std::ranges::count(nodes, node) == 0) nodes.push_back(node);
  };
  add(leader_);
  for (const NodeId member : first_members_) add(member);
  shard.ForEachNode([&add](NodeId node, NodeNews, Incarnation) { add(node); });
  nodes.push_back(kLaterNodes);
  return nodes;
}

absl::Status GroupCaller::Error(absl::StatusCode code, const std::string& text) const {
  return absl::Status(code, absl::StrCat("group ", group_.value(), ": ", text));
}

}  // namespace warren::replication
