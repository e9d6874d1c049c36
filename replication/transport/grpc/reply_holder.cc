#include "replication/transport/grpc/reply_holder.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <utility>

namespace warren::replication {

ReplyHolder::~ReplyHolder() {
  SetHolding(false);
  if (fd_ >= 0) close(fd_);
}

void ReplyHolder::OnFrame(size_t bytes) {
  bytes_ += bytes;
  SetHolding(bytes_ < kHeldBytesMax);
  if (!holds_) bytes_ = 0;
}

void ReplyHolder::SetHolding(bool holds) {
  if (fd_ < 0 || std::exchange(holds_, holds) == holds) return;
  const int value = holds ? 1 : 0;
  setsockopt(fd_, IPPROTO_TCP, TCP_CORK, &value, sizeof(value));
}

}  // namespace warren::replication
