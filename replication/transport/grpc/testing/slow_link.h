// SlowLink: a TCP proxy on the loopback interface that delays data.
#pragma once

#include <condition_variable>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "absl/time/time.h"

#include "replication/transport/grpc/testing/reserved_port.h"

namespace warren::replication {

// Thread safety: any thread.
class SlowLink {
 public:
  // `target` is 127.0.0.1:port. Each read is forwarded after `delay`. The first one of a client
  // waits for `first_delay` in addition.
  SlowLink(const std::string& target, absl::Duration delay,
           absl::Duration first_delay = absl::ZeroDuration());
  ~SlowLink();

  const std::string& address() const { return port_.address(); }
  // Waits until `count` connections were accepted. Returns how many of those are not closed by
  // their clients.
  size_t OpenAmongFirst(size_t count);

 private:
  void Accept();
  void Forward(int from, int to, absl::Duration first_delay);

  const std::string target_;
  const absl::Duration delay_;
  const absl::Duration first_delay_;
  const ReservedPort port_;
  std::mutex mutex_;  // Guards the members below.
  std::condition_variable changed_;
  bool is_stopped_ = false;
  std::vector<int> clients_;
  std::vector<int> servers_;
  std::vector<std::thread> forwarders_;
  std::thread acceptor_;
};

}  // namespace warren::replication
