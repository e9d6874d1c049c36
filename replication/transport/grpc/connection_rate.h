// ConnectionRate: limits how fast hosts may connect to the port for other nodes.
#pragma once

#include <algorithm>
#include <cstddef>
#include <map>
#include <string>

#include "absl/time/time.h"

#include "base/clock.h"

namespace warren::replication {

// gRPC accepts new connections on the threads that serve the peers, even if their clients have not
// proven that they know the cluster's secret. A host that connects as fast as it can would delay
// this node's answers to its peers, and the node would be fenced.
//
// Each host may open kBurst connections at once, and then kPerSecond. Connections whose clients
// prove the secret are refunded, so that any number of nodes can share a host.
//
// Thread safety: a plain value.
class ConnectionRate {
 public:
  static constexpr double kBurst = 32;
  static constexpr double kPerSecond = 16;

  // Counts a new connection of the host. Returns false if the connection must be refused.
  bool Admits(const std::string& host, base::MonotonicTime now) {
    const auto it = hosts_.find(host);
    if (it == hosts_.end()) {
      if (hosts_.size() >= kHostsMax) ForgetIdle(now);
      if (hosts_.size() >= kHostsMax) return false;
      hosts_.emplace(host, Allowance{.left = kBurst - 1, .at = now});
      return true;
    }
    Allowance& allowance = it->second;
    allowance = {.left = LeftAt(allowance, now), .at = now};
    if (allowance.left < 1) return false;
    allowance.left -= 1;
    return true;
  }

  // Takes back the count of one connection.
  void Refund(const std::string& host) {
    const auto it = hosts_.find(host);
    if (it != hosts_.end()) it->second.left = std::min(kBurst, it->second.left + 1);
  }

 private:
  static constexpr size_t kHostsMax = 256;

  struct Allowance {
    double left = 0;
    base::MonotonicTime at;
  };

  static double LeftAt(const Allowance& allowance, base::MonotonicTime now) {
    return std::min(kBurst,
                    allowance.left + kPerSecond * absl::ToDoubleSeconds(now - allowance.at));
  }
  void ForgetIdle(base::MonotonicTime now) {
    std::erase_if(hosts_, [now](const auto& each) { return LeftAt(each.second, now) >= kBurst; });
  }

  std::map<std::string, Allowance> hosts_;
};

}  // namespace warren::replication
