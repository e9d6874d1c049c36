// StatsdExporter: sends metrics to a statsd server.
#pragma once

#include <functional>
#include <string>

#include "base/logging/logger.h"
#include "base/threads/repeating_thread.h"
#include "server/config/config.h"
#include "server/monitoring/statsd_lines.h"

namespace warren::server {

// Sends a sample at each interval, on its own thread. UDP gives no errors, so metrics that do not
// arrive are lost. Looks up the server's name each time, because its address may change.
//
// Thread safety: one thread, the owner's.
class StatsdExporter {
 public:
  // Starts immediately. `collect` is called on the exporter's thread until the destructor returns.
  StatsdExporter(const StatsdSettings& settings, const std::string& node_name,
                 std::function<StatsdSample()> collect, base::Logger log);
  StatsdExporter(const StatsdExporter&) = delete;
  StatsdExporter& operator=(const StatsdExporter&) = delete;

 private:
  void SendSample();

  const StatsdSettings settings_;
  const std::string prefix_;
  const std::function<StatsdSample()> collect_;
  const base::Logger log_;
  broker::Counters sent_;
  bool has_failed_ = false;
  base::RepeatingThread thread_;  // Last, because it uses the other members.
};

}  // namespace warren::server
