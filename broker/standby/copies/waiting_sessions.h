// WaitingSessions: the sessions that wait for a copy to become a queue.
#pragma once

#include <algorithm>
#include <cstddef>
#include <map>
#include <utility>

#include "absl/time/time.h"

#include "replication/protocol/message.h"

namespace warren::broker {

// Clients that reconnect during a restore leave a session for each queue on each shard. If all of
// these asked once a second, the restore would take longer, and leave yet more of them. So the
// copy's leader lets them wait longer, and invites them when its answer may have changed.
//
// Thread safety: a plain value.
class WaitingSessions {
 public:
  static constexpr size_t kSessionsMax = 4096;

  // Returns how long the session should wait. 0: it gets no invitation, and keeps its own pace.
  absl::Duration Add(replication::NodeId node, const replication::SessionCommand& command) {
    const bool has_room = sessions_.size() < kSessionsMax || sessions_.contains(command.session);
    const bool is_unnumbered = command.number == queue::SessionNumber();
    if (!is_unnumbered || !has_room) return absl::ZeroDuration();
    Waiting& waiting = sessions_[command.session];
    waiting = {.node = node,
               .shard = command.shard,
               .epoch = command.epoch,
               .delay = std::clamp(2 * waiting.delay, kDelayMin, kDelayMax)};
    return waiting.delay;
  }

  // Calls send(node, shard, message) for each session, and forgets it.
  void Invite(const auto& send) {
    for (const auto& [session, waiting] : std::exchange(sessions_, {})) {
      send(waiting.node, waiting.shard,
           replication::SessionRefused{.session = session,
                                       .epoch = waiting.epoch,
                                       .number = {},
                                       .why = replication::SessionRefusal::kAttachFirst,
                                       .leader = {},
                                       .retry_after = {}});
    }
  }

 private:
  static constexpr absl::Duration kDelayMin = absl::Seconds(1);
  static constexpr absl::Duration kDelayMax = absl::Seconds(16);  // In case an invitation is lost.

  struct Waiting {
    replication::NodeId node;
    replication::ShardNo shard = {};
    queue::SessionEpoch epoch;
    absl::Duration delay;
  };

  std::map<queue::SessionId, Waiting> sessions_;
};

}  // namespace warren::broker
