#include "replication/transport/grpc/sockets/host_probe.h"

#include <netdb.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "replication/transport/grpc/sockets/tcp_state.h"

namespace warren::replication {
namespace {

// Returns -1 if the attempt has failed at once.
int StartConnecting(const IpAddress& address) {
  addrinfo hints = {};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = AI_NUMERICHOST;
  addrinfo* found = nullptr;
  if (getaddrinfo(address.host.c_str(), address.port.c_str(), &hints, &found) != 0) return -1;
  int fd = socket(found->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (fd >= 0 && connect(fd, found->ai_addr, found->ai_addrlen) != 0 && errno != EINPROGRESS) {
    close(std::exchange(fd, -1));
  }
  freeaddrinfo(found);
  return fd;
}

}  // namespace

void HostProbe::Continue(IpAddresses addresses) {
  std::sort(addresses.begin(), addresses.end());
  if (addresses == addresses_ && IsPending() && !HasAnswer()) return;
  Stop();
  addresses_ = std::move(addresses);
  for (const IpAddress& address : addresses_) {
    if (const int fd = StartConnecting(address); fd >= 0) fds_.push_back(fd);
  }
}

bool HostProbe::HasAnswer() const {
  return std::any_of(fds_.begin(), fds_.end(), [](int fd) { return WasAccepted(TcpStateOf(fd)); });
}

bool HostProbe::IsPending() const {
  return std::any_of(fds_.begin(), fds_.end(),
                     [](int fd) { return TcpStateOf(fd).tcpi_state == TCP_SYN_SENT; });
}

bool HostProbe::HasFailed() const { return !addresses_.empty() && !IsPending() && !HasAnswer(); }

void HostProbe::Stop() {
  addresses_.clear();
  for (const int fd : std::exchange(fds_, {})) close(fd);
}

}  // namespace warren::replication
