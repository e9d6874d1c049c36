// LeaderSessions: the sessions of a queue on its leader.
#pragma once

#include <memory>
#include <vector>

#include "absl/container/btree_map.h"

#include "base/containers/interval_set.h"
#include "replication/protocol/message.h"
#include "replication/protocol/state_machine.h"
#include "replication/session/content_reader.h"
#include "replication/session/session_send_queue.h"

namespace warren::replication {

struct LeaderSession {
  SessionId id;
  NodeId node;  // The session's client: its node, and the shard there.
  ShardNo shard = 0;
  // Epoch of the latest attachment that was proposed but not applied; 0: none.
  SessionEpoch attaching;
  SessionEpoch epoch;       // Epoch of the current attachment; 0: the session is not attached.
  SessionNumber next;       // The number of the next command to accept.
  bool is_refused = false;  // The client was told `next` and has not sent that command yet.
  bool is_over = false;     // The session is removed when everything in `line` was sent.
  SessionSendQueue line;

  bool IsAttached() const { return epoch != SessionEpoch(); }

  // The lists of LeaderSessions that contain the session.
  bool is_touched = false;
  bool is_unsent = false;
  bool is_waiting = false;
};

// Tracks which sessions have something to send. So the cost of a log entry depends on the sessions
// that it affects, not on the number of all sessions:
//
//   Touch() ─▶ touched ─ Pump() ─┬─ contents available ────────────────────────┬─▶ Send()
//                                └─ contents missing ─▶ waiting ─ PumpWaiting() ─┘
//
// Thread safety: owned by the group's shard.
class LeaderSessions {
 public:
  // Pointers remain valid until Send().
  // Returns nullptr if the leader does not know the session.
  LeaderSession* Find(SessionId id) const;
  LeaderSession* FindAttached(SessionId id) const;  // Returns nullptr if it is not attached.
  LeaderSession& FindOrAdd(SessionId id);
  const absl::btree_map<SessionId, std::unique_ptr<LeaderSession>>& all() const { return all_; }

  // Call when something was added to the session's `line`, or when the session may be over. The
  // next Pump() and Send() process it.
  void Touch(LeaderSession& session);
  // FindAttached() and Touch() in one.
  LeaderSession* Notify(SessionId id);

  // Converts the effects of touched sessions to outcomes. Call after each entry of the log.
  void Pump(ContentReader& reader);
  // The same for sessions that wait for contents. Call when contents have been read.
  void PumpWaiting(ContentReader& reader);
  // Sends the available outcomes, and removes sessions that are over.
  void Send(GroupHandle* group);

  // The entries whose contents waiting sessions need.
  bool HasClaims() const;
  void AddClaims(base::IntervalSet* claims) const;

 private:
  using List = std::vector<LeaderSession*>;

  void PumpLine(LeaderSession& session, ContentReader& reader);
  void Remove(LeaderSession& session);

  absl::btree_map<SessionId, std::unique_ptr<LeaderSession>> all_;
  List touched_;  // Since the last Pump().
  List unsent_;   // Touched or pumped since the last Send().
  List waiting_;  // Sessions that wait for contents; some may have received them since.
};

}  // namespace warren::replication
