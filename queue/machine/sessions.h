// Sessions: the sessions of a queue.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"

#include "queue/effect.h"
#include "queue/types.h"

namespace warren::queue {

struct SessionState {
  SessionEpoch epoch;
  SessionNumber last;    // The last applied command.
  Time suspected_since;  // 0 if the session is not suspected.
  // The refused messages of each publish, kept until the session has received the result.
  absl::btree_map<SessionNumber, std::vector<RefusedMessage>> refusals;

  bool IsSuspected() const { return suspected_since != Time(); }
  friend bool operator==(const SessionState&, const SessionState&) = default;
};

class Sessions {
 public:
  SessionState* Find(SessionId id);
  SessionState& Open(SessionId id) { return all_[id]; }
  void Close(SessionId id);
  void Suspect(SessionId id, Time now);
  void Trust(SessionId id);

  // Returns the earliest time at which a currently suspected session was suspected; nullopt if
  // there is none.
  std::optional<Time> FirstSuspected() const;
  // Returns the sessions suspected at `before` or earlier, ascending.
  std::vector<SessionId> SuspectedUntil(Time before) const;

  const std::map<SessionId, SessionState>& all() const { return all_; }
  void Restore(SessionId id, SessionState session);
  size_t MemoryBytes() const;

 private:
  std::map<SessionId, SessionState> all_;
  absl::btree_set<std::pair<Time, SessionId>> suspected_;
};

}  // namespace warren::queue
