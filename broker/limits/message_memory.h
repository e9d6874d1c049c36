// The memory that quotas assume for a message in a queue, apart from its content.
#pragma once

#include <cstdint>
#include <memory>
#include <utility>

#include "broker/limits/vhost_quota.h"

namespace warren::broker {

// The cost of the most expensive state, a kept dead letter. Ready messages need far less, but a
// whole backlog can die, be delivered or await a retry at once, and nothing may refuse that. So the
// memory is charged from the publish on.
inline constexpr uint64_t kMemoryPerMessage = 128;

// A charge has only one gauge. Large messages on disk must not be slowed down as if they were in
// memory.
inline QuotaCharge ChargeSent(std::shared_ptr<VhostQuota> quota, StoreDemand demand) {
  if (demand.in_memory < demand.bytes / 16) demand.in_memory = 0;
  return ChargeUnmeasured(std::move(quota), demand);
}

}  // namespace warren::broker
