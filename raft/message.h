// The messages between the members of a group.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "raft/snapshot.h"
#include "raft/types.h"

namespace warren::raft {

enum class MessageType : uint8_t {
  kPropose = 0,         // A follower forwards a proposal (Compatibility::forward_proposals).
  kAppend = 1,          // Entries; or none, to probe the log or to send the commit index.
  kAppendResponse = 2,  // Also sent by a leader to itself when its own write is durable.
  kVote = 3,
  kVoteResponse = 4,
  kPreVote = 5,  // Asks for a vote without increasing any term.
  kPreVoteResponse = 6,
  kSnapshot = 7,
  kHeartbeat = 8,
  kHeartbeatResponse = 9,
  kTimeoutNow = 10,  // Leadership transfer: the receiver campaigns at once.
  kReadIndex = 11,   // A follower requests a read barrier from the leader.
  kReadIndexResponse = 12,
  kTermQuery = 13,  // An amnesiac member asks the voters for their terms (raft/core/amnesia.h).
  kTermReply = 14,
};
inline constexpr int kMessageTypes = 15;
std::string_view Name(MessageType type);

// One struct for all message types, as in figure 2 of the Raft paper, because most fields are
// shared by several types. Messages are built in place in a ReusedList, which keeps the capacity of
// their vectors. Fields that a type does not use keep their defaults.
struct Message {
  MessageType type = MessageType::kAppend;
  bool reject = false;  // Responses: the request was refused.
  // kVote: the leader requested this election, so its lease does not prevent votes.
  bool transfer = false;
  bool amnesiac = false;  // kAppendResponse: the sender does not count for quorum checks.
  // kTermReply: the sender leads `term` and has reset its progress for the amnesiac receiver.
  bool leader = false;
  NodeId from;
  NodeId to;
  // The sender's term. kPreVote and its grant: the term that the candidate would enter. kPropose
  // and kReadIndex: 0.
  Term term;

  // kAppend: the entry before the first one sent. kVote, kPreVote: the candidate's last entry.
  // kAppendResponse: `index` is the last matching index; if rejected, it is the index of the
  // refused append, and (reject_hint, log_term) is the largest entry that might match.
  // kReadIndexResponse: the index to wait for. kTermQuery: the sender's last entry.
  Index index;
  Term log_term;
  Index reject_hint;

  // kAppend, kAppendResponse, kHeartbeat, kTermReply: the sender's commit index. kVote, kPreVote
  // and their responses: the same, and `context` is the term of the entry at that index.
  Index commit;
  // kAppend: the last index that the receiver has acknowledged to this leader. If the receiver's
  // log is shorter, the receiver has lost part of it.
  Index match;
  // Reads: the heartbeat's read number, or the ReadId. Votes: see `commit`.
  uint64_t context = 0;
  Incarnation incarnation;  // kAppendResponse, kTermQuery, kTermReply (of the querying member).

  std::vector<Entry> entries;
  SnapshotRef snapshot;

  // Resets all fields but keeps the capacity of `entries`.
  void Clear();
};

}  // namespace warren::raft
