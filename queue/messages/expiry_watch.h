#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "absl/status/statusor.h"

#include "base/coding.h"
#include "queue/types.h"

namespace warren::queue {

// Tells which chunks of a MessageTable must be searched for expired messages. Stores a lower bound
// of the next relevant expiry for each chunk; chunks without one need no memory.
//
// Cost: O(log chunks) for each operation. Chunks that are due are kept in a separate set, because
// there can be many and they are processed over several calls. Thread safety: a plain value.
class ExpiryWatch {
 public:
  // Sets the earliest time at which a message in the chunk may expire. Set() replaces the bound;
  // Lower() only decreases it.
  void Set(uint64_t chunk, Time bound);
  void Lower(uint64_t chunk, Time bound);
  void Forget(uint64_t chunk);

  std::optional<Time> BoundOf(uint64_t chunk) const;
  std::optional<Time> First() const;  // The earliest bound of all chunks.

  // Returns the first due chunk at or after `chunk`. Requires: `now` does not decrease from call to
  // call.
  std::optional<uint64_t> NextDue(Time now, uint64_t chunk);

  void AppendTo(std::string* out) const;
  static absl::StatusOr<ExpiryWatch> Read(base::Reader& reader);  // DATA_LOSS
  size_t HeapBytes() const;
  void CheckInvariants() const;
  const absl::btree_map<uint64_t, Time>& bounds() const { return bounds_; }

 private:
  absl::btree_map<uint64_t, Time> bounds_;            // By chunk.
  absl::btree_set<std::pair<Time, uint64_t>> order_;  // The same data, sorted by bound.
  absl::btree_set<uint64_t> due_;  // The chunks whose bound is at or before due_until_.
  Time due_until_;                 // The latest `now`.
};

}  // namespace warren::queue
