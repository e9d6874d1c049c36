// ApplyWindow: limits how many committed entries the host applies at a time.
#pragma once

#include <algorithm>
#include <cstddef>
#include <vector>

#include "base/check.h"
#include "raft/core/log.h"

namespace warren::raft {

// Hands out committed entries for apply, in order and each once. Pauses while the entries that are
// handed out but not applied yet have `bytes_max` bytes or more.
//
// Invariant: applied() <= applying() <= the log's CommitIndex().
class ApplyWindow {
 public:
  ApplyWindow(Index applied, size_t bytes_max)
      : applied_(applied), applying_(applied), bytes_max_(bytes_max) {}

  Index applied() const { return applied_; }
  Index applying() const { return applying_; }

  // True if Take() would return entries.
  bool CanTake(Index limit) const { return !paused_ && applying_ < limit; }

  // Appends to `out` the next entries up to `limit` that fit. If some do not fit, no more entries
  // are handed out until the host has applied some, even if there is room for a small one: many
  // small batches would cost the host more than they gain.
  void Take(const Log& log, Index limit, std::vector<Entry>& out) {
    if (!CanTake(limit)) return;
    const size_t before = out.size();
    log.ReadFrom(applying_ + 1, limit, bytes_max_ - bytes_, out);
    for (size_t i = before; i < out.size(); ++i) bytes_ += AccountedBytes(out[i]);
    applying_ = out.back().id.index;
    paused_ = bytes_ >= bytes_max_ || applying_ < limit;
  }

  // Records that the host has applied all entries up to `index`. Requires: index <= applying().
  void Finish(const Log& log, Index index) {
    WARREN_CHECK(index <= applying_);
    for (Index i = applied_ + 1; i <= index; i = i + 1) {
      // A snapshot may have replaced the entry; then JumpTo() follows.
      if (log.InMemory(i)) bytes_ -= std::min(bytes_, AccountedBytes(log.At(i)));
    }
    applied_ = std::max(applied_, index);
    paused_ = bytes_ >= bytes_max_;
  }

  // A snapshot has replaced all entries up to `index`.
  void JumpTo(Index index) {
    applied_ = std::max(applied_, index);
    applying_ = std::max(applying_, index);
    bytes_ = 0;
    paused_ = false;
  }

 private:
  Index applied_;
  Index applying_;
  size_t bytes_ = 0;
  size_t bytes_max_;
  bool paused_ = false;
};

}  // namespace warren::raft
