#include "replication/transport/grpc/stranger_limit.h"

#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <map>
#include <mutex>
#include <span>

namespace warren::replication {
namespace {

// Follows the frames that a client sends (RFC 9113, sections 3.4 and 4.1).
class FrameCounter {
 public:
  void Read(std::span<const uint8_t> bytes) {
    while (!bytes.empty() && !IsOverLimit()) {
      const size_t skipped = std::min(to_skip_, bytes.size());
      to_skip_ -= skipped;
      bytes = bytes.subspan(skipped);
      if (bytes.empty()) return;
      head_[head_size_++] = bytes.front();
      bytes = bytes.subspan(1);
      if (head_size_ == head_.size()) BeginFrame();
    }
  }
  bool IsOverLimit() const {
    return frames_ > kStrangerFramesMax || header_bytes_ > kStrangerHeaderBytesMax ||
           control_bytes_ > kStrangerControlBytesMax || data_bytes_ > kStrangerDataBytesMax;
  }

 private:
  static constexpr size_t kPrefaceBytes = 24;
  static constexpr uint8_t kData = 0;
  static constexpr uint8_t kHeaders = 1;
  static constexpr uint8_t kContinuation = 9;

  void BeginFrame() {
    head_size_ = 0;
    to_skip_ = size_t{head_[0]} << 16 | size_t{head_[1]} << 8 | head_[2];
    ++frames_;
    if (const uint8_t type = head_[3]; type == kData) {
      data_bytes_ += to_skip_;
    } else if (type == kHeaders || type == kContinuation) {
      header_bytes_ += to_skip_;
    } else {
      control_bytes_ += to_skip_;
    }
  }

  size_t to_skip_ = kPrefaceBytes;
  std::array<uint8_t, 9> head_ = {};  // Of the next frame.
  size_t head_size_ = 0;
  size_t frames_ = 0;
  size_t header_bytes_ = 0;
  size_t control_bytes_ = 0;
  size_t data_bytes_ = 0;
};

struct LimitedSockets {
  struct Socket {
    ino_t inode = 0;
    FrameCounter counter = {};
  };
  std::mutex mutex;
  // Nobody reports a close. An entry is outdated if its descriptor has another inode.
  std::map<int, Socket> by_descriptor;
};

// Never destroyed, because gRPC's threads may read while the process exits.
LimitedSockets& TheLimitedSockets() {
  static auto* const sockets = new LimitedSockets;
  return *sockets;
}

ino_t InodeOf(int fd) {
  struct stat status = {};
  return fstat(fd, &status) == 0 ? status.st_ino : 0;
}

// Counts the first `size` bytes of the message's buffers.
bool IsWithinStrangerLimit(int fd, const msghdr& message, size_t size) {
  LimitedSockets& sockets = TheLimitedSockets();
  const std::lock_guard lock(sockets.mutex);
  const auto found = sockets.by_descriptor.find(fd);
  if (found == sockets.by_descriptor.end()) return true;
  if (found->second.inode != InodeOf(fd)) {
    sockets.by_descriptor.erase(found);
    return true;
  }
  for (const iovec& buffer : std::span(message.msg_iov, message.msg_iovlen)) {
    const size_t filled = std::min(size, buffer.iov_len);
    found->second.counter.Read({static_cast<const uint8_t*>(buffer.iov_base), filled});
    size -= filled;
  }
  return !found->second.counter.IsOverLimit();
}

}  // namespace

void BeginStrangerLimit(int fd) {
  LimitedSockets& sockets = TheLimitedSockets();
  const std::lock_guard lock(sockets.mutex);
  sockets.by_descriptor[fd] = {.inode = InodeOf(fd)};
}

void EndStrangerLimit(int fd, int duplicate) {
  LimitedSockets& sockets = TheLimitedSockets();
  const std::lock_guard lock(sockets.mutex);
  const auto found = sockets.by_descriptor.find(fd);
  if (found != sockets.by_descriptor.end() && found->second.inode == InodeOf(duplicate))
    sockets.by_descriptor.erase(found);
}

ssize_t ReceiveWithinStrangerLimit(int fd, msghdr* message, int flags) {
  const ssize_t size = syscall(SYS_recvmsg, fd, message, flags);
  if (size <= 0 || (flags & (MSG_PEEK | MSG_ERRQUEUE)) != 0) return size;
  if (IsWithinStrangerLimit(fd, *message, static_cast<size_t>(size))) return size;
  errno = ECONNRESET;
  return -1;
}

}  // namespace warren::replication
