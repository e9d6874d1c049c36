// Replaces recvmsg() in warrend, so that strangers cannot make gRPC parse endless frames.
#include <sys/socket.h>

#include "replication/transport/grpc/stranger_limit.h"

extern "C" __attribute__((visibility("default"))) ssize_t recvmsg(int fd, msghdr* message,
                                                                  int flags) {
  return warren::replication::ReceiveWithinStrangerLimit(fd, message, flags);
}
