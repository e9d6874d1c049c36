// PersistentArray: an array with cheap copies that share their common parts.
#pragma once

#include <array>
#include <cstddef>
#include <vector>

#include "base/containers/copy_on_write.h"

namespace warren::base {

// Like PersistentMap, for small dense indexes. Reading is several times faster, because it needs no
// hashing and only three memory accesses. The array grows to the largest index that was edited and
// never shrinks. A change to a shared array copies about 150 items and pointers, regardless of its
// size.
//
// Thread safety: like shared_ptr; see PersistentMap.
template <typename T>
class PersistentArray {
 public:
  // Returns null or a default-constructed item if the item was never edited. The pointer is valid
  // until the array changes.
  const T* Find(size_t number) const {
    if (!top_ || number / kMiddle >= top_->size()) return nullptr;
    const CopyOnWrite<Middle>& middle = (*top_)[number / kMiddle];
    if (!middle) return nullptr;
    const CopyOnWrite<Leaf>& leaf = (*middle)[number / kLeaf % kLeaf];
    return leaf ? &(*leaf)[number % kLeaf] : nullptr;
  }

  // The reference is valid until the array is changed or copied.
  T& Edit(size_t number) {
    std::vector<CopyOnWrite<Middle>>& top = top_.Edit();
    if (number / kMiddle >= top.size()) top.resize(number / kMiddle + 1);
    return top[number / kMiddle].Edit()[number / kLeaf % kLeaf].Edit()[number % kLeaf];
  }

 private:
  static constexpr size_t kLeaf = 64;
  static constexpr size_t kMiddle = kLeaf * kLeaf;
  using Leaf = std::array<T, kLeaf>;
  using Middle = std::array<CopyOnWrite<Leaf>, kLeaf>;

  CopyOnWrite<std::vector<CopyOnWrite<Middle>>> top_;
};

}  // namespace warren::base
