// SendWindow: how many bytes keep the link to a reader busy without a long queue.
#pragma once

#include <cstddef>

#include "absl/time/time.h"

namespace warren::standby {

// Bytes that were sent wait in buffers of the process, the kernel and the network, where nothing
// can overtake them. So the window is what the reader stores within its usual delay, plus a tenth
// of a second or half of that delay.
//
// Thread safety: a plain value.
class SendWindow {
 public:
  static constexpr size_t kBytesMin = size_t{256} << 10;
  static constexpr size_t kBytesMax = size_t{16} << 20;

  // A batch of `bytes` was stored `took` after it was sent, when `ahead` bytes were not stored yet.
  void OnStored(size_t bytes, size_t ahead, absl::Duration took);
  size_t bytes() const { return bytes_; }

 private:
  size_t bytes_ = kBytesMin;
  absl::Duration usual_delay_ = absl::InfiniteDuration();
};

}  // namespace warren::standby
