// Replaces recvmsg() in warrend, so that strangers cannot make gRPC parse endless headers.
#include <sys/socket.h>

#include "replication/transport/grpc/header_limit.h"

extern "C" __attribute__((visibility("default"))) ssize_t recvmsg(int fd, msghdr* message,
                                                                  int flags) {
  return warren::replication::ReceiveWithinHeaderLimit(fd, message, flags);
}
