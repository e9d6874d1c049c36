// A limit on the HTTP/2 headers that gRPC reads from a client that has not authenticated.
//
// gRPC before 1.53.2 parses headers without a limit (CVE-2023-33953), and before any call exists.
// One megabyte can occupy its thread for minutes, and each byte can take 64 bytes of memory. gRPC
// has no hook for reading, so the limit applies only in a program that replaces recvmsg() with
// ReceiveWithinHeaderLimit(). It does not apply to TLS, where a client needs a certificate first.
//
// Thread safety: any thread.
#pragma once

#include <sys/socket.h>
#include <sys/types.h>

#include <cstddef>

namespace warren::replication {

// Of all frames with headers together. A peer needs about 500 bytes for each call.
inline constexpr size_t kUnauthenticatedHeaderBytesMax = 8192;

// Call before the first read. The limit ends when `fd` is closed.
void BeginHeaderLimit(int fd);
// `fd` may have been closed and reused, so a duplicate identifies its socket.
void EndHeaderLimit(int fd, int duplicate);

// Like recvmsg(), but fails with ECONNRESET once the socket has exceeded its limit.
ssize_t ReceiveWithinHeaderLimit(int fd, msghdr* message, int flags);

}  // namespace warren::replication
