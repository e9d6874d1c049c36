// The number of messages that a shovel with `src-delete-after: queue-length` must move.
#pragma once

#include <cstdint>
#include <optional>

#include "amqp/client/channel.h"
#include "base/callback.h"
#include "links/link_logic.h"

namespace warren::shovel {

// queue.declare-ok counts only ready messages. An earlier attempt of the shovel may hold all the
// others, for example on a node that has lost power. So this function first replaces the consumers
// of that attempt by one that takes no messages, and counts then.
//
// Calls `counted` with the length, or with nullopt if the queue could not count its messages. After
// an error it fails the link instead. Requires: the source supports broker::kLinksCapability.
void ReclaimAndCount(links::LinkRun* run, amqp::client::ConsumeSpec consumer,
                     base::Callback<void(std::optional<uint64_t>)> counted);

}  // namespace warren::shovel
