// DeliveryCountMap: how often messages were delivered before.
#pragma once

#include <cstddef>
#include <cstdint>
#include <utility>

#include "base/containers/interval_set.h"
#include "queue/messages/key_range_map.h"
#include "queue/types.h"

namespace warren::queue {

struct DeliveryCounts {
  uint32_t acquired = 0;  // Deliveries after which the message was returned.
  uint32_t failed = 0;    // Those of them that count towards delivery_limit.
  friend bool operator==(const DeliveryCounts&, const DeliveryCounts&) = default;
};

// Messages without earlier deliveries need no memory.
class DeliveryCountMap {
 public:
  DeliveryCounts Of(OrderKey key) const { return counts_.Of(key).value_or(DeliveryCounts()); }

  // The first part of `keys` with equal counts.
  struct Piece {
    KeyRange keys;
    DeliveryCounts tries;
  };
  Piece FirstPiece(KeyRange keys) const {
    const Counts::Part part = counts_.FirstPart(keys);
    return {part.keys, part.value.value_or(DeliveryCounts())};
  }

  // Adds one delivery to each of `keys`.
  void Count(KeyRange keys, bool failed) {
    while (true) {
      const Piece piece = FirstPiece(keys);
      counts_.Erase(piece.keys);
      counts_.Put(piece.keys, {.acquired = Plus(piece.tries.acquired, true),
                               .failed = Plus(piece.tries.failed, failed)});
      if (piece.keys.last == keys.last) return;
      keys.first = piece.keys.last + 1;
    }
  }

  // The same for a set of keys without counts. Returns false, and changes nothing, if a key between
  // the first and the last one has counts.
  [[nodiscard]] bool CountAll(const base::IntervalSet& keys, bool failed) {
    return counts_.PutAll(keys, {.acquired = 1, .failed = failed ? 1u : 0u});
  }

  void Forget(const base::IntervalSet& keys) { counts_.EraseAll(keys); }
  void Forget(KeyRange keys) { counts_.Erase(keys); }  // Call when the messages are removed.

 private:
  struct NoWatcher {
    void Added(const DeliveryCounts&) {}
    void Removed(const DeliveryCounts&) {}
  };
  using Counts = KeyRangeMap<DeliveryCounts, NoWatcher>;

 public:
  using Changes = Counts::Changes;  // The counts by key, for snapshots.
  const base::IntervalSet& keys() const { return counts_.keys(); }
  Changes ChangesByKey() const { return counts_.ChangesByKey(); }
  bool Restore(base::IntervalSet&& keys, const Changes& changes) {
    return counts_.Restore(std::move(keys), changes);
  }
  // Requires: none of `keys` has counts, and `tries` is not all zero.
  void Put(KeyRange keys, DeliveryCounts tries) { counts_.Put(keys, tries); }

  size_t MemoryBytes() const { return sizeof(*this) + counts_.HeapBytes(); }
  void CheckInvariants() const { counts_.CheckInvariants(); }

 private:
  // Counts stop at the maximum instead of wrapping around.
  static uint32_t Plus(uint32_t count, bool one) {
    return count == UINT32_MAX || !one ? count : count + 1;
  }

  Counts counts_;
};

}  // namespace warren::queue
