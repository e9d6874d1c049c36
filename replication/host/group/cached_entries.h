// CachedEntries: the applied entries that a core still has in memory.
#pragma once

#include <algorithm>
#include <cstddef>

#include "base/containers/ring.h"
#include "raft/types.h"

namespace warren::replication {

// Thread safety: a plain value.
class CachedEntries {
 public:
  // Requires: the indexes increase.
  void Add(raft::Index index, size_t bytes) {
    entries_.PushBack({.index = index, .bytes = bytes});
    bytes_ += bytes;
  }
  // Removes the oldest entries until at most `bytes_max` remain. Returns the last removed one, or
  // 0.
  raft::Index TrimTo(size_t bytes_max) {
    raft::Index last;
    while (!entries_.empty() && bytes_ > bytes_max) {
      last = entries_.front().index;
      bytes_ -= entries_.front().bytes;
      entries_.PopFront();
    }
    return last;
  }
  // Returns the last entry up to `most` that precedes all cached ones.
  raft::Index LastBefore(raft::Index most) const {
    return entries_.empty() ? most : std::min(most, entries_.front().index - 1);
  }
  void Clear() {
    entries_.Clear();
    bytes_ = 0;
  }

 private:
  struct Cached {
    raft::Index index;
    size_t bytes = 0;
  };
  base::Ring<Cached> entries_;
  size_t bytes_ = 0;  // Their sum.
};

}  // namespace warren::replication
