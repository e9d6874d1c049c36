// WorkList: items to process in the next round.
#pragma once

#include <cstddef>
#include <utility>
#include <vector>

#include "base/check.h"

namespace warren::replication {

// TakeEach() processes all items; items added meanwhile are processed by the next call. Keeps its
// memory, so that short lists cause no allocations.
template <typename T>
class WorkList {
 public:
  void Add(T item) { next_.push_back(std::move(item)); }
  bool empty() const { return next_.empty(); }

  template <typename Fn>  // fn(T&)
  void TakeEach(Fn&& fn) {
    WARREN_CHECK(now_.empty());  // Must not be called recursively.
    now_.swap(next_);
    for (T& item : now_) fn(item);
    if (now_.capacity() <= kRoomKept) {
      now_.clear();
    } else {
      now_ = {};  // Free the memory after a long list.
    }
  }

 private:
  static constexpr size_t kRoomKept = 1024;

  std::vector<T> next_;
  std::vector<T> now_;
};

}  // namespace warren::replication
