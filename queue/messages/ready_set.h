// ReadySet: the messages that are ready for delivery, in delivery order.
#pragma once

#include <cstdint>
#include <optional>

#include "absl/container/inlined_vector.h"

#include "base/containers/interval_set.h"
#include "queue/types.h"

namespace warren::queue {

// Keys by priority level; within a level the oldest message is first. Memory grows with the number
// of gaps. A returned message has its old key and therefore its old place.
class ReadySet {
 public:
  struct Run {
    Priority level = 0;
    KeyRange keys;
  };

  // Requires: for Insert(), no key is in the set; for Erase(), all keys are in the set at this
  // level.
  void Insert(Priority level, KeyRange keys);
  void Insert(Priority level, const base::IntervalSet& keys);
  void Erase(Priority level, KeyRange keys);
  void Clear();

  bool Contains(Priority level, OrderKey key) const;
  uint64_t size() const { return size_; }
  bool empty() const { return size_ == 0; }

  // Returns the next messages to deliver: the first run of the highest level.
  std::optional<Run> First() const;
  // Returns the next messages to drop: the first run of the lowest level.
  std::optional<Run> FirstOfLowest() const;
  // Returns the oldest message of all levels.
  std::optional<OrderKey> Oldest() const;

  struct Level {
    Priority level = 0;
    base::IntervalSet keys;
  };
  // Highest level first. Some levels may be empty.
  const absl::InlinedVector<Level, 1>& levels() const { return levels_; }

  size_t MemoryBytes() const;
  void CheckInvariants() const;

 private:
  Level* Find(Priority level);
  Level& FindOrAdd(Priority level);

  // Descending. Empty levels are kept, because a queue that is drained as fast as it is filled
  // would otherwise allocate for each message.
  absl::InlinedVector<Level, 1> levels_;
  uint64_t size_ = 0;
};

}  // namespace warren::queue
