#include "links/return_watch.h"

#include <utility>

namespace warren::links {
namespace {

// A run that can move its messages ends sooner after its successor has got the first one.
constexpr absl::Duration kPromptHandoverMax = absl::Seconds(3);
constexpr absl::Duration kReturnDelayMax = absl::Seconds(1);
constexpr absl::Duration kCollectingMax = absl::Seconds(30);
constexpr uint32_t kSilentLooksMax = 3;  // Beyond the node's memory limit, nothing is read.
// If more arrives between two looks, returned messages may be behind it in the socket.
constexpr size_t kTrickleBytesMax = 1 << 20;

}  // namespace

void ReturnWatch::OnSharedDelivery(base::MonotonicTime now) {
  if (!first_delivery_) first_delivery_ = now;
}

void ReturnWatch::OnEarlierRunEnded(base::MonotonicTime now, size_t held_bytes) {
  if (now - first_delivery_.value_or(now) <= kPromptHandoverMax) return;
  next_look_ = now + kReturnDelayMax;
  last_look_ = now + kCollectingMax;
  held_bytes_ = held_bytes;
}

void ReturnWatch::OnReturned(base::MonotonicTime now) {
  if (is_collecting() && now < last_look_) next_look_ = now + kReturnDelayMax;
}

bool ReturnWatch::Look(base::MonotonicTime now, const Source& source) {
  if (now < next_look()) return false;
  const size_t before = std::exchange(held_bytes_, source.held_bytes);
  silent_looks_ = source.held_bytes > before ? 0 : silent_looks_ + 1;
  const bool is_busy = (source.is_changing && silent_looks_ <= kSilentLooksMax) ||
                       source.held_bytes > before + kTrickleBytesMax;
  const bool renews = !is_busy && source.needs_credit && !std::exchange(has_renewed_, true);
  next_look_ = now + kReturnDelayMax;
  if (!renews && (!is_busy || now >= last_look_)) next_look_.reset();
  return renews;
}

}  // namespace warren::links
