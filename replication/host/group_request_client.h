// GroupRequestClient: requests to queues that need no session, and creation of groups.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/time/time.h"

#include "base/callback.h"
#include "base/monotonic_time.h"
#include "replication/host/group_spec.h"
#include "replication/protocol/message.h"
#include "replication/protocol/types.h"
#include "replication/session/session_host.h"

namespace warren::replication {

// Finds the leader of a group and repeats a request until it is answered or times out. If a leader
// fails before it answers, the request may be executed twice. This affects only counts in the
// answer, unless another client has changed the same object in between.
//
// Pure; owned by one shard.
class GroupRequestClient {
 public:
  using AnswerFn = base::Callback<void(Reply)>;
  using DoneFn = base::Callback<void(absl::Status)>;
  using SendCreateFn = absl::AnyInvocable<void(NodeId to, const GroupSpec& spec)>;

  GroupRequestClient(SessionHost* host, SendCreateFn send_create);

  // Calls `answer` once. The code DEADLINE_EXCEEDED means that no answer arrived; the request may
  // have been executed.
  RequestId Ask(GroupId group, std::vector<NodeId> members, Question question,
                absl::Duration timeout, AnswerFn answer);
  // Cancels a request: its callback is never called. The request may still be executed.
  void GiveUp(RequestId id) { asked_.erase(id); }
  // Creates the group on all of its voters. OK: all reachable ones, at least a majority, have
  // created it; after half a second a majority is enough. A voter that learns of the group later,
  // from the leader, may vote only after it has contacted all members (docs/decisions/0015).
  // FAILED_PRECONDITION: a group with this number existed and was removed.
  void CreateOnAll(GroupSpec spec, absl::Duration timeout, DoneFn done);

  void OnReply(NodeId from, Reply reply);
  void OnCreated(NodeId from, GroupId group, const absl::Status& status);
  void OnNode(NodeId node, NodeNews news);
  void Advance();
  std::optional<base::MonotonicTime> NextDeadline() const;

 private:
  struct Asked {
    GroupId group;
    std::vector<NodeId> members;
    Question question;
    AnswerFn answer;
    NodeId asks;  // The member that was asked last.
    size_t next_member = 0;
    uint32_t timeouts = 0;
    base::MonotonicTime timeout_at;  // Of the last question.
    base::MonotonicTime again_at;
    base::MonotonicTime until;
  };
  struct Creating {
    GroupSpec spec;
    DoneFn done;
    raft::NodeSet created;
    base::MonotonicTime again_at;
    base::MonotonicTime until;
  };
  void SendTo(RequestId id, Asked& asked, NodeId to);
  void AskAgainAt(Asked& asked, base::MonotonicTime at);
  void AskNext(RequestId id, Asked& asked);
  void SendCreates(const Creating& creating);
  void AdvanceAsked();
  void AdvanceCreating();
  enum class Waits : uint8_t { kForTheTrusted, kForAMajority };
  bool IsMade(const Creating& creating, Waits waits) const;

  SessionHost* const host_;
  SendCreateFn send_create_;
  uint64_t last_id_ = 0;
  absl::btree_map<RequestId, Asked> asked_;
  // No request is due before this time. Thousands of them may wait, for the readers of streams.
  std::optional<base::MonotonicTime> asked_due_;
  absl::btree_map<GroupId, Creating> creating_;
};

}  // namespace warren::replication
