// Limits the HTTP/2 frames that gRPC reads from a client that has not authenticated.
//
// gRPC before 1.53.2 parses headers without a limit (CVE-2023-33953), and before any call exists.
// It also serves no other connection while one sends frames faster than it handles them. gRPC has
// no hook for reading, so the limit applies only in a program that replaces recvmsg() with
// ReceiveWithinStrangerLimit(). It does not apply to TLS, where a client needs a certificate first.
//
// Thread safety: any thread.
#pragma once

#include <sys/socket.h>
#include <sys/types.h>

#include <cstddef>

namespace warren::replication {

// A peer that waits for its answer sends a ping each second, for up to five minutes.
inline constexpr size_t kStrangerFramesMax = 1024;
// These three count payloads. A peer needs up to 1 KiB of headers; their memory grows
// quadratically.
inline constexpr size_t kStrangerHeaderBytesMax = 2048;
inline constexpr size_t kStrangerControlBytesMax = 16 << 10;
// A peer's request follows its proof at once, and may fill the stream's window of 4 MiB.
inline constexpr size_t kStrangerDataBytesMax = 5 << 20;

// Call before the first read. The limit ends when `fd` is closed.
void BeginStrangerLimit(int fd);
// `fd` may have been closed and reused, so a duplicate identifies its socket.
void EndStrangerLimit(int fd, int duplicate);

// Like recvmsg(), but fails with ECONNRESET once the socket has exceeded its limit.
ssize_t ReceiveWithinStrangerLimit(int fd, msghdr* message, int flags);

}  // namespace warren::replication
