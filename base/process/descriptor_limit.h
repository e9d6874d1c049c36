// Limits on the file descriptors that connections may use.
#pragma once

#include <sys/eventfd.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>

namespace warren::base {

// Returns the maximum number of open file descriptors of the process.
inline uint64_t DescriptorsMax() {
  rlimit limit = {};
  return getrlimit(RLIMIT_NOFILE, &limit) == 0 ? uint64_t{limit.rlim_cur} : UINT64_MAX;
}

// Returns how many descriptors may be open when a client connection is accepted. The rest, a third
// but at most 1024, is reserved for the log, the store, the other nodes, operators and health
// checks: a log that cannot open its next file stops the node.
constexpr uint64_t DescriptorsMaxForClients(uint64_t descriptors_max) {
  return descriptors_max - std::min<uint64_t>(descriptors_max / 3, 1024);
}

// Returns how many descriptors may be open when a shovel or a federation link connects. That is
// more than for clients, so that these cannot keep links out, but less than for other nodes.
constexpr uint64_t DescriptorsMaxForLinks(uint64_t descriptors_max) {
  const uint64_t for_clients = DescriptorsMaxForClients(descriptors_max);
  return for_clients + (descriptors_max - for_clients) / 16;
}

// Returns how many descriptors may be open when another node connects. Such connections may use an
// eighth of the reserve.
constexpr uint64_t DescriptorsMaxForPeers(uint64_t descriptors_max) {
  const uint64_t for_clients = DescriptorsMaxForClients(descriptors_max);
  return for_clients + (descriptors_max - for_clients) / 8;
}

// Returns how many descriptors may be open when a client connects for health checks or metrics.
// Such connections may use half of the reserve. The other half belongs to the log and the store.
constexpr uint64_t DescriptorsMaxForHealthChecks(uint64_t descriptors_max) {
  const uint64_t for_clients = DescriptorsMaxForClients(descriptors_max);
  return for_clients + (descriptors_max - for_clients) / 2;
}

// Returns whether the next descriptor would be below `limit`. The kernel uses the lowest free one.
// Outgoing connections must leave the reserve too: gRPC ends the process if it gets no descriptor.
inline bool HasDescriptorBelow(uint64_t limit) {
  const int probe = eventfd(0, EFD_CLOEXEC);
  if (probe < 0) return false;
  close(probe);
  return static_cast<uint64_t>(probe) < limit;
}

inline constexpr char kTooFewDescriptors[] =
    "too few file descriptors are left; raise the limit on open files (ulimit -n)";

}  // namespace warren::base
