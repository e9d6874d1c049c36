// HostProbe: tells a distant host from an absent one.
#pragma once

#include <vector>

#include "replication/transport/grpc/name_resolver.h"

namespace warren::replication {

// A TCP connection attempt to each address of a host, which only the kernel limits. It runs beside
// a stream's short attempts. If it succeeds while they time out, their limit is too short. It sends
// no data, and needs no thread.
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
  void Stop();

 private:
  IpAddresses addresses_;  // Sorted.
  std::vector<int> fds_;
};

}  // namespace warren::replication
