// Reads the kernel's state of a TCP socket.
#pragma once

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

namespace warren::replication {

// All fields are 0 if `fd` is not a TCP socket.
inline tcp_info TcpStateOf(int fd) {
  tcp_info state = {};
  socklen_t size = sizeof(state);
  getsockopt(fd, IPPROTO_TCP, TCP_INFO, &state, &size);
  return state;
}

// Returns whether the other host has accepted the connection. It may have been closed since.
inline bool WasAccepted(const tcp_info& state) {
  const bool is_connected =
      state.tcpi_state != 0 && state.tcpi_state != TCP_SYN_SENT && state.tcpi_state != TCP_CLOSE;
  return is_connected || state.tcpi_rtt != 0;
}

}  // namespace warren::replication
