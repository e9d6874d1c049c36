// Creates a group without making a member forget what it has acknowledged.
#pragma once

#include "absl/time/time.h"

#include "replication/host/group_spec.h"
#include "replication/host/shard/shard.h"
#include "replication/liveness/matrix.h"

namespace warren::replication {

// Like Shard::CreateOnAll(), for a caller that does not know whether the group exists.
//
// A member whose directory was wiped cannot tell a new group from one that it has lost. If it
// created the group again, it would vote with an empty log. So this function first asks the
// members and all other nodes of `cluster`, to which the group may have moved. It creates no voter
// if one of them has had a leader: that leader restores the missing replicas (docs/decisions/0015).
//
// Returns DEADLINE_EXCEEDED if a node has not answered.
void CreateUnlessLed(Shard* shard, GroupSpec spec, const Matrix& cluster, absl::Duration timeout,
                     GroupRequestClient::DoneFn done);

}  // namespace warren::replication
