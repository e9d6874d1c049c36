// DestinationSet: the destinations of bindings with the same pattern.
#pragma once

#include <cstddef>
#include <cstdint>

#include "base/containers/persistent_map.h"
#include "broker/routing/destination.h"

namespace warren::broker {

// Counts the bindings for each destination. Most sets contain one destination, some 100,000: the
// first one is stored in place, the others share memory with copies of the set. A plain value.
class DestinationSet {
 public:
  bool empty() const { return first_bindings_ == 0; }
  size_t size() const { return empty() ? 0 : 1 + others_.size(); }

  void Add(Destination destination) {
    if (empty()) first_ = destination;
    if (destination == first_) {
      ++first_bindings_;
    } else {
      ++others_.Edit(destination);
    }
  }
  // Returns false if there is no such binding.
  bool Remove(Destination destination);

  template <typename Visit>
  void ForEach(Visit visit) const {
    if (empty()) return;
    visit(first_);
    others_.ForEach([&](Destination destination, uint32_t) { visit(destination); });
  }

 private:
  Destination first_;
  uint32_t first_bindings_ = 0;  // 0: the set is empty.
  base::PersistentMap<Destination, uint32_t, DestinationHash> others_;
};

}  // namespace warren::broker
