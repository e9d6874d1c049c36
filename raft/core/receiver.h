// Follower side of replication: handles appends, heartbeats and snapshots from the leader.
#pragma once

#include "raft/core/member.h"
#include "raft/message.h"

namespace warren::raft {

// Each function answers the leader. Acknowledgements wait until the acknowledged data is durable.
// Requires: message.term is the member's term, and the member follows the sender.
void ReceiveAppend(Member& member, const Message& message);
void ReceiveHeartbeat(Member& member, const Message& message);
void ReceiveSnapshot(Member& member, const Message& message);

}  // namespace warren::raft
