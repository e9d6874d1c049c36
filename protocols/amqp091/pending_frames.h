#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>

#include "amqp/frame.h"
#include "amqp/methods.h"
#include "base/bytes.h"
#include "base/containers/ring.h"
#include "broker/limits/vhost_quota.h"

namespace warren::broker::amqp091 {

inline bool IsPublish(const amqp::FrameView& frame) {
  return frame.type == amqp::FrameType::kMethod &&
         amqp::PeekMethodId(frame.payload) == amqp::BasicPublish::kId;
}

// PendingFrames: the frames that a channel receives while it waits for an answer. So the other
// channels of its connection can continue. If there is no room for another frame, the connection is
// not read any more.
//
// Thread safety: a plain value.
class PendingFrames {
 public:
  static constexpr size_t kBytesMax = size_t{64} * 1024;
  static constexpr size_t kFramesMax = 128;

  // Adds a complete frame, which is part of `chunk`. Returns false if there is no room.
  bool Keep(std::string_view frame, const base::Bytes& chunk,
            const std::shared_ptr<VhostQuota>& quota) {
    if (frames_.size() >= kFramesMax || memory_.bytes() + frame.size() > kBytesMax) return false;
    if (memory_.quota() == nullptr && frames_.empty()) memory_ = ChargeMemory(quota);
    if (frames_.empty() && memory_.IsFarBeyondMemory()) return false;
    memory_.Set(memory_.bytes() + frame.size());
    // Small frames are copied, because a slice keeps the whole chunk in memory.
    const bool is_large = frame.size() >= chunk.size() / 4;
    frames_.PushBack(
        is_large ? chunk.Slice(static_cast<size_t>(frame.data() - chunk.data()), frame.size())
                 : base::Bytes::Copy(frame));
    return true;
  }
  bool empty() const { return frames_.empty(); }
  // Requires: not empty.
  const base::Bytes& front() const { return frames_.front(); }
  void PopFront() {
    memory_.Set(memory_.bytes() - frames_.front().size());
    frames_.PopFront();
  }
  // Removes all frames. Returns the number of messages that they would have published.
  uint64_t Discard() {
    uint64_t messages = 0;
    for (; !empty(); PopFront()) {
      const amqp::FrameView frame = amqp::ParseFrame(front().view(), 0).frame;
      if (IsPublish(frame)) ++messages;
    }
    return messages;
  }

 private:
  base::Ring<base::Bytes> frames_;
  QuotaCharge memory_;
};

}  // namespace warren::broker::amqp091
