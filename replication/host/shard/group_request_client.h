// GroupRequestClient: requests to queues that need no session, and creation of groups.
#pragma once

#include <cstdint>
#include <map>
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

// Finds the leader of a group and repeats a request until it is answered or times out. Any copy of
// a request may arrive late, so a request that changes its group first gets a ticket from the
// leader (request_gate.h).
//
// Pure; owned by one shard.
class GroupRequestClient {
 public:
  using AnswerFn = base::Callback<void(Reply)>;
  using DoneFn = base::Callback<void(absl::Status)>;
  using SendCreateFn = absl::AnyInvocable<void(NodeId to, const GroupSpec& spec)>;

  GroupRequestClient(SessionHost* host, SendCreateFn send_create);

  enum class Effect : uint8_t {
    kRepeatable,           // The request only reads, or the machine recognises its copies.
    kChangesOnce,          // With a ticket.
    kChangesWithEachCopy,  // For clusters whose protocol version has no tickets.
  };
  struct Inquiry {
    Question question;
    Effect effect = Effect::kRepeatable;
    uint64_t version = 0;  // See Ticket::version.
  };
  // Calls `answer` once. The code DEADLINE_EXCEEDED means that no answer arrived; the request may
  // have been executed.
  RequestId Ask(GroupId group, std::vector<NodeId> members, Inquiry inquiry, absl::Duration timeout,
                AnswerFn answer);
  // Cancels a request: its callback is never called. Returns whether the request may have changed
  // its group, or may still do so; false for Effect::kRepeatable.
  bool GiveUp(RequestId id);
  // Creates the group on all of its voters. OK: all reachable ones, at least a majority, have
  // created it; after half a second a majority is enough. A voter that learns of the group later,
  // from the leader, may vote only after it has contacted all members (docs/decisions/0015).
  // FAILED_PRECONDITION: a group with this number existed and was removed.
  //
  // Requires: the group has never had a leader. A voter that was wiped would create it again, and
  // vote with an empty log. If other callers may create and use the group meanwhile, only the first
  // message is known to meet that requirement: use Sends::kOnce.
  enum class Sends : uint8_t { kUntilAnswered, kOnce };
  void CreateOnAll(GroupSpec spec, absl::Duration timeout, DoneFn done,
                   Sends sends = Sends::kUntilAnswered);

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
    Effect effect = Effect::kRepeatable;
    uint64_t version = 0;
    Ticket ticket;
    RequestId sent_as;  // Changes with the ticket, so that answers for earlier ones are ignored.
    NodeId asks;        // The member that was asked last.
    size_t next_member = 0;
    uint32_t timeouts = 0;
    base::MonotonicTime timeout_at;  // Of the last question.
    base::MonotonicTime again_at;
    base::MonotonicTime until;
  };
  struct Creating {
    Sends sends = Sends::kUntilAnswered;
    GroupSpec spec;
    DoneFn done;
    raft::NodeSet created;
    base::MonotonicTime again_at;
    base::MonotonicTime until;
  };
  using AskedMap = absl::btree_map<RequestId, Asked>;

  void UseTicket(RequestId id, Asked& asked, Ticket ticket);
  AskedMap::iterator Erase(AskedMap::iterator at);
  void SendTo(Asked& asked, NodeId to);
  void AskAgainAt(Asked& asked, base::MonotonicTime at);
  void AskNext(Asked& asked);
  void SendCreates(const Creating& creating);
  void AdvanceAsked();
  void AdvanceCreating();
  enum class Waits : uint8_t { kForTheTrusted, kForAMajority };
  bool IsMade(const Creating& creating, Waits waits) const;

  SessionHost* const host_;
  SendCreateFn send_create_;
  uint64_t last_id_;
  AskedMap asked_;
  absl::btree_map<RequestId, RequestId> renumbered_;  // From Asked::sent_as to the key in asked_.
  // No request is due before this time. Thousands of them may wait, for the readers of streams.
  std::optional<base::MonotonicTime> asked_due_;
  std::map<GroupId, Creating> creating_;
};

}  // namespace warren::replication
