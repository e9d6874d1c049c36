// The counts of a backend's logins and checks since the start of the node.
#pragma once

#include <cstdint>
#include <string_view>

namespace warren::auth {

struct CallCounts {
  uint64_t allowed = 0;
  uint64_t refused = 0;
  uint64_t failed = 0;
  double seconds = 0;  // Of all calls together.
};

struct BackendCounters {
  std::string_view backend = {};
  CallCounts logins = {};
  CallCounts checks = {};  // Only those that were sent to a server.
  uint64_t pending = 0;
};

}  // namespace warren::auth
