// Coverage: up to which time a failover would keep the messages of each queue.
#pragma once

#include <span>
#include <vector>

#include "standby/flow.h"

namespace warren::standby {

// A cut is one time at which all queues agree, so each slow queue delays it. A coverage promises
// less: each queue has its own time, and nothing is said about work that moves between queues.
//
// Thread safety: a plain value.
struct Coverage {
  struct Behind {
    GroupId queue;
    raft::LogTime time;  // 0: unknown.
    friend bool operator==(const Behind&, const Behind&) = default;
  };
  raft::LogTime time{};          // The standby has each message that was confirmed before it,
  std::vector<Behind> behind{};  // except in these queues, which are in ascending order.

  raft::LogTime TimeOf(GroupId queue) const;
  void Exclude(std::span<const GroupId> queues);  // Makes their times unknown.
  void Merge(const Coverage& other);              // Takes the later time for each queue.
};

}  // namespace warren::standby
