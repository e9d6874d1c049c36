// ReadShare: keeps the readers of one vhost's streams from delaying other vhosts.

#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>

#include "absl/functional/any_invocable.h"

#include "base/clock.h"
#include "broker/streams/formats.h"

namespace warren::broker::streams {

// All vhosts share the threads that read the log, and the connections to other nodes. Both serve
// in the order of arrival, so a vhost may have only a few bytes in either line.
//
// Thread safety: owned by one shard.
class ReadShare {
 public:
  using Tag = uint64_t;
  struct Read {
    const void* owner = nullptr;
    size_t log_bytes = 0;   // An estimate of what it reads.
    size_t kept_bytes = 0;  // The memory of its call, beyond the fixed part.
    absl::AnyInvocable<void(Tag)> start = nullptr;
  };

  // `queued_bytes` returns what waits to be sent to a node. `clock` must outlive the share.
  ReadShare(const base::Clock* clock, std::function<size_t(NodeId)> queued_bytes)
      : clock_(*clock), queued_bytes_(std::move(queued_bytes)) {}

  // Starts the reads in their order, possibly during one of these two calls.
  Tag Add(Read read);
  void OnDone(Tag tag);
  void Forget(const void* owner);

  bool has_room_for_reads() const { return waiting_bytes_ < kWaitingBytesMax; }
  bool has_room_for_searches() const { return waiting_.size() < kWaitingMax; }

  // While the connection is congested, the vhost gets only a low rate. Counts the bytes if the
  // result is true.
  bool MaySend(NodeId to, size_t bytes);

 private:
  static constexpr size_t kWaitingMax = 32 << 10;
  static constexpr size_t kWaitingBytesMax = 8 << 20;
  struct Started {
    const void* owner = nullptr;
    size_t cost = 0;
    base::MonotonicTime at;
  };

  void StartWaiting();

  const base::Clock& clock_;
  const std::function<size_t(NodeId)> queued_bytes_;
  Tag last_tag_ = 0;
  std::deque<std::pair<Tag, Read>> waiting_;
  size_t waiting_bytes_ = 0;
  std::map<Tag, Started> started_;
  size_t started_cost_ = 0;
  base::MonotonicTime paid_until_;  // For the bytes that were sent despite congestion.
};

}  // namespace warren::broker::streams
