// RemovalBudget: how long copies keep consumed messages while a queue is incomplete.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "absl/time/time.h"

#include "base/monotonic_time.h"

namespace warren::broker {

// A consumed message may have moved to the incomplete queue, so its old copy is the only one at the
// standby. But it takes disk and memory, and a failover delivers it again. So all copies together
// have one budget for each period without a complete cut. It outlives the connections.
//
// Thread safety: a plain value.
class RemovalBudget {
 public:
  static constexpr absl::Duration kTimeMax = absl::Minutes(30);
  static constexpr uint64_t kBytesMax = uint64_t{256} << 20;
  static constexpr uint64_t kBytesPerPiece = 1024;  // For its memory.

  void OnCompleteCut() { *this = {}; }
  void OnIncompleteCut(base::MonotonicTime now) { since_ = since_.value_or(now); }
  // Call for the pieces that a copy may keep.
  void OnPiece(size_t bytes) { bytes_ += bytes + kBytesPerPiece; }

  bool IsSpent(base::MonotonicTime now) const {
    return bytes_ > kBytesMax || now - since_.value_or(now) > kTimeMax;
  }

 private:
  std::optional<base::MonotonicTime> since_;
  uint64_t bytes_ = 0;
};

}  // namespace warren::broker
