// HostProbe: tells a distant host from an absent one.
#pragma once

#include <vector>

#include "replication/transport/grpc/sockets/name_resolver.h"

namespace warren::replication {

// A TCP connection attempt to each address of a host, which only the kernel limits. It runs beside
// a stream's short attempts. If it succeeds while they time out, their limit is too short. It sends
// no data, and needs no thread. It also replaces the attempts while the host refuses connections,
// because a channel with TLS costs milliseconds of CPU time.
//
// Thread safety: one thread at a time.
class HostProbe {
 public:
  HostProbe() = default;
  ~HostProbe() { Stop(); }
  HostProbe(const HostProbe&) = delete;
  HostProbe& operator=(const HostProbe&) = delete;

  // Starts again if the addresses have changed, the host has answered, or all attempts have failed.
  void Continue(IpAddresses addresses);
  // Returns whether a connection was established.
  bool HasAnswer() const;
  // Returns whether the probe was started and all its attempts have failed.
  bool HasFailed() const;
  void Stop();

 private:
  bool IsPending() const;

  IpAddresses addresses_;  // Sorted. Empty while the probe is stopped.
  std::vector<int> fds_;
};

}  // namespace warren::replication
