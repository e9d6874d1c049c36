// DeadlineQueue: which of many objects must be called next.
#pragma once

#include <optional>
#include <utility>

#include "absl/container/btree_set.h"

#include "base/monotonic_time.h"

namespace warren::replication {

// Each object keeps its own deadline, so that changing it needs no search. nullopt: none.
template <typename Id>
class DeadlineQueue {
 public:
  using Deadline = std::optional<base::MonotonicTime>;

  // Changes the deadline that the object `id` keeps in `kept`.
  void Set(Id id, Deadline& kept, Deadline deadline) {
    if (kept == deadline) return;
    if (kept.has_value()) order_.erase({*kept, id});
    if (deadline.has_value()) order_.insert({*deadline, id});
    kept = deadline;
  }

  // Removes an object whose deadline has passed. The caller must reset the deadline that the object
  // keeps. Returns nullopt if there is no such object.
  std::optional<Id> TakeDue(base::MonotonicTime now) {
    if (order_.empty() || order_.begin()->first > now) return std::nullopt;
    const Id id = order_.begin()->second;
    order_.erase(order_.begin());
    return id;
  }

  Deadline Next() const { return order_.empty() ? std::nullopt : Deadline(order_.begin()->first); }

 private:
  absl::btree_set<std::pair<base::MonotonicTime, Id>> order_;
};

}  // namespace warren::replication
