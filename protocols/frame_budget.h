// FrameBudget: keeps the many cheap requests of one vhost from delaying the others on a shard.
#pragma once

#include <cstdint>
#include <string>

#include "broker/clients/client_context.h"

namespace warren::broker {

// One read can have thousands of frames that no rate bounds, and a turn of the shard has hundreds
// of reads. So all connections of a vhost with quotas share about a thousand frames in each turn.
// Beyond that, each of them executes one frame, and continues in the next turn.
//
// Thread safety: the client's shard only. Lives on the stack while frames are executed.
class FrameBudget {
 public:
  explicit FrameBudget(ClientContext* client)
      : client_(client->quota() != nullptr && client->quota()->limits_publishers() ? client
                                                                                   : nullptr) {}

  // Call after each frame. Returns true if it has paused the client until the end of the turn.
  bool Spend() { return client_ != nullptr && SpendLimited(); }

 private:
  bool SpendLimited();

  ClientContext* const client_;  // Null: there is no limit.
  std::string account_;          // In RouteTurns.
  uint64_t frames_ = 0;
};

}  // namespace warren::broker
