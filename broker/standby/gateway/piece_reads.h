// PieceReads: the pieces that a gateway has asked the nodes for.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>

#include "absl/container/btree_map.h"
#include "absl/functional/function_ref.h"

#include "base/growing_timeout.h"
#include "base/monotonic_time.h"
#include "standby/formats.h"
#include "standby/sender.h"

namespace warren::broker {

// Invariant: each lane counts exactly its pending reads.
//
// Thread safety: a plain value.
class PieceReads {
 public:
  using GroupId = raft::GroupId;
  using NodeId = raft::NodeId;
  struct Reading {
    GroupId queue;
    NodeId node;
    base::MonotonicTime began;
    standby::Lane lane = standby::Lane::kOrdinary;
    raft::LogTime polled_at{};  // The last poll that began before it.
  };

  bool empty() const { return readings_.empty(); }
  bool IsReading(standby::Lane lane) const {
    return loads_.at(static_cast<size_t>(lane)).readings > 0;
  }
  // Returns whether the lane may begin a read if it has `used` bytes of its window in batches.
  bool HasRoom(standby::Lane lane, size_t used, size_t window) const {
    const LaneLoad& load = loads_.at(static_cast<size_t>(lane));
    return load.readings < kReadingsMax && used + load.readings * load.piece_bytes < window;
  }
  void Add(uint64_t request, const Reading& reading) {
    readings_.emplace(request, reading);
    ++LoadOf(reading).readings;
  }
  // Returns nullopt if the read has ended.
  std::optional<Reading> Take(uint64_t request) {
    const auto found = readings_.extract(request);
    if (found.empty()) return std::nullopt;
    --LoadOf(found.mapped()).readings;
    return found.mapped();
  }
  // `bytes_behind` of the queue remain to be read.
  void OnPiece(const Reading& reading, size_t bytes, uint64_t bytes_behind,
               base::MonotonicTime now) {
    timeout_.OnSuccess(absl::ToChronoNanoseconds(now - reading.began));
    size_t& largest = LoadOf(reading).piece_bytes;
    largest = std::max(bytes, largest - largest / kReadingsMax);
    unread_bytes_[reading.queue] = bytes_behind;
    if (bytes_behind == 0) ForgetQueue(reading.queue);
  }
  // Ends the reads that take too long, or whose node is lost. Only the former lengthen the timeout.
  void EndLate(base::MonotonicTime now, absl::FunctionRef<bool(NodeId)> is_reachable,
               absl::FunctionRef<void(GroupId)> on_ended) {
    const absl::Duration timeout = absl::FromChrono(timeout_.limit());
    bool is_slow = false;
    std::erase_if(readings_, [&](const auto& each) {
      const bool is_alive = is_reachable(each.second.node);
      if (is_alive && now - each.second.began < timeout) return false;
      is_slow = is_slow || is_alive;
      --LoadOf(each.second).readings;
      on_ended(each.second.queue);
      return true;
    });
    if (is_slow) timeout_.OnTimeout();
  }

  void ForgetQueue(GroupId queue) { unread_bytes_.erase(queue); }
  uint64_t UnreadBytes() const {
    uint64_t bytes = 0;
    for (const auto& [queue, unread] : unread_bytes_) bytes += unread;
    return bytes;
  }

 private:
  static constexpr size_t kReadingsMax = 64;
  struct LaneLoad {
    size_t readings = 0;
    size_t piece_bytes = 0;  // Of the largest recent piece. Each reading may bring as much.
  };
  LaneLoad& LoadOf(const Reading& reading) { return loads_.at(static_cast<size_t>(reading.lane)); }

  std::map<uint64_t, Reading> readings_;  // By request.
  std::array<LaneLoad, 2> loads_;
  base::GrowingTimeout timeout_{std::chrono::seconds(3)};
  absl::btree_map<GroupId, uint64_t> unread_bytes_;
};

}  // namespace warren::broker
