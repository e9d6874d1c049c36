// ReplyHolder: combines the packets that gRPC sends back on an incoming stream.
#pragma once

#include <cstddef>

namespace warren::replication {

// gRPC answers each message with a window update. These updates would be almost half of all packets
// between nodes, and each would wake a thread of the sender. This class corks the socket, so that
// the kernel holds them back for up to 200 ms.
//
// The sender must not run out of window meanwhile; gRPC's is at least 4 MiB. So the updates are
// sent whenever kHeldBytesMax have arrived, and are not held during a frame that the sender has
// announced as large (frame.h).
//
// Thread safety: a plain value.
class ReplyHolder {
 public:
  static constexpr size_t kHeldBytesMax = 512 * 1024;

  // Takes ownership of `fd`, a duplicate of the stream's socket. Does nothing if it is -1.
  explicit ReplyHolder(int fd) : fd_(fd) {}
  ~ReplyHolder();
  ReplyHolder(const ReplyHolder&) = delete;
  ReplyHolder& operator=(const ReplyHolder&) = delete;

  void OnFrame(size_t bytes);
  void OnLargeFrameAnnounced() { SetHolding(false); }

 private:
  void SetHolding(bool holds);

  const int fd_;
  bool holds_ = false;
  size_t bytes_ = 0;  // Received since the updates were last sent.
};

}  // namespace warren::replication
