// PartitionController: applies partition handling to this node.
#pragma once

#include <atomic>
#include <functional>
#include <thread>
#include <variant>

#include "base/clock.h"
#include "base/logging/logger.h"
#include "base/threads/mailbox.h"
#include "broker/broker.h"
#include "broker/partition_handler.h"
#include "server/cluster/partition_log.h"
#include "server/config/config.h"

namespace warren::server {

// Runs broker::PartitionHandler on its own thread, and records partitions.
//
// Thread safety: Start() and Stop() are called by the owner.
class PartitionController {
 public:
  struct Platform {
    broker::Broker* broker = nullptr;
    const base::Clock* clock = nullptr;
    base::Logger log;
    PartitionLog* partitions = nullptr;  // Receives the observations.
    // Called on the controller's thread; see broker::PartitionHandler::Platform.
    std::function<void(cluster::ServiceState)> serve;
    cluster::PartitionPlantedBug planted_bug = cluster::PartitionPlantedBug::kNone;
  };
  PartitionController(const ClusterSettings& settings, Platform platform);
  ~PartitionController() { Stop(); }

  void Start();
  void Stop();

 private:
  void Run();
  void Record();
  void Serve(cluster::ServiceState service_state);

  const Platform platform_;
  broker::PartitionHandler handler_;
  const base::MonotonicTime records_from_;
  base::Mailbox<std::monostate> changes_{1};
  std::atomic<bool> stops_ = false;
  std::thread thread_;
};

}  // namespace warren::server
