// Consumer: a consumer, or the messages that a session received with Get.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <vector>

#include "queue/command.h"
#include "queue/config.h"
#include "queue/messages/lease_table.h"
#include "queue/types.h"

namespace warren::queue {

struct Consumer {
  ConsumerId id;
  uint64_t order = 0;  // Order of attachment; earlier ones are served first.
  int32_t priority = 0;
  bool exclusive = false;
  bool auto_settle = false;
  bool cancelled = false;  // Gets no more messages but may hold leases. Always true for Get.
  uint32_t prefetch = 0;
  uint64_t granted = 0;     // Unused credit; only without prefetch.
  uint64_t sent_bytes = 0;  // Bytes sent since the last GrantCredit; only without prefetch.
  std::optional<Span> timeout;
  std::optional<LinkClaim> link;
  LeaseTable leases;

  // Bookkeeping, not part of the serialised state:
  std::optional<Time> watched_at;  // The consumer's key in the index of timeouts.
  EntryIndex delivered_in;         // The entry during whose Apply() `delivery` was opened.
  uint32_t delivery = 0;           // Index of its delivery in the outbox.

  bool IsForGet() const { return id.number.IsNone(); }

  // Has no effect on a consumer that is cancelled or has a prefetch.
  void Grant(uint64_t credit) {
    if (cancelled || prefetch > 0) return;
    granted += credit;
    sent_bytes = 0;
  }

  // Returns how many messages the consumer may get now, ignoring their sizes.
  uint64_t Credit() const {
    if (prefetch == 0) return sent_bytes < kBytesPerGrantMax ? granted : 0;
    if (auto_settle) return UINT64_MAX;
    return prefetch - std::min<uint64_t>(prefetch, leases.size());
  }

  // Returns nullopt if the consumer holds no message or has no timeout.
  std::optional<Time> TimesOutAt(const QueueConfig& config) const {
    const std::optional<Time> oldest = leases.Oldest();
    const std::optional<Span> limit = timeout.has_value() ? timeout : config.consumer_timeout;
    if (IsForGet() || !oldest || !limit || *limit == 0) return std::nullopt;
    return After(*oldest, *limit);
  }
};

}  // namespace warren::queue
