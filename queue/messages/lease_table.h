// LeaseTable: the messages that one consumer holds, and since when.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "absl/container/btree_map.h"

#include "base/containers/interval_set.h"
#include "queue/messages/key_range_map.h"
#include "queue/types.h"

namespace warren::queue {

// Memory grows with the number of gaps between the leases and with the number of different lease
// times, not with the number of messages.
class LeaseTable {
 public:
  // Requires: none of these keys is leased.
  void Grant(KeyRange keys, Time now) { leases_.Put(keys, now); }
  // Ends the existing leases in `keys` and appends them to `taken` as ascending, maximal ranges.
  void Take(KeyRange keys, std::vector<KeyRange>& taken);
  base::IntervalSet TakeAll() {
    base::IntervalSet all = keys();
    leases_ = Leases();
    return all;
  }
  // Sets the lease time of the existing leases in `keys` to `now`, because the messages were sent
  // again.
  void Renew(KeyRange keys, Time now);

  bool Holds(OrderKey key) const { return keys().Contains(key.value()); }
  uint64_t size() const { return keys().size(); }
  bool empty() const { return keys().empty(); }
  const base::IntervalSet& keys() const { return leases_.keys(); }
  std::optional<Time> Oldest() const;

 private:
  // Counts the pieces with each lease time, to find the oldest one quickly.
  struct Times {
    void Added(Time time) { ++pieces[time]; }
    void Removed(Time time);
    absl::btree_map<Time, uint64_t> pieces;
  };
  using Leases = KeyRangeMap<Time, Times>;

 public:
  using Changes = Leases::Changes;  // The lease times by key, for snapshots.
  Changes ChangesByKey() const { return leases_.ChangesByKey(); }
  bool Restore(base::IntervalSet&& keys, const Changes& changes) {
    return leases_.Restore(std::move(keys), changes);
  }

  size_t MemoryBytes() const;
  void CheckInvariants() const { leases_.CheckInvariants(); }

 private:
  Leases leases_;
};

}  // namespace warren::queue
