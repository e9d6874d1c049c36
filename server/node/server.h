// Server: a running node with its broker, listeners and health checks.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"

#include "base/clock.h"
#include "base/logging/logger.h"
#include "base/secret.h"
#include "replication/log/disk/data_lock.h"
#include "server/admin/process_control.h"
#include "server/config/config.h"
#include "server/config/settings_in_force.h"
#include "server/logging/line_buffer.h"
#include "server/node/loop_heartbeats.h"

namespace warren::server {

class AuditLog;

// Empty until a server locks its data directory. warrenctl reports a node as stopped when that lock
// is free. So warrend keeps it until the process ends, and passes it to each server that it starts.
using SharedDataLock = std::shared_ptr<std::optional<log::DataLock>>;

struct ServerPlatform {
  const base::Clock* clock = nullptr;
  base::AgreedClock* agreed_clock = nullptr;  // Null, or `clock`. See replication::NodePlatform.
  base::Logger log;
  std::string version;
  std::shared_ptr<const SettingsInForce> settings = std::make_shared<const SettingsInForce>();
  LineBuffer* log_lines = nullptr;  // For the log exchange. Null: disabled.
  AuditLog* audit = nullptr;        // Opened by the server. Null: there is no audit log.
  ProcessControl process{};
  // Called once, on any thread, when the disk has failed. The process must exit, because later
  // writes are not durable.
  std::function<void(const absl::Status&)> failed;
  // Called on any thread when the node must be stopped and started again to complete a reset. Also
  // called while Start() is waiting; then Start() fails.
  std::function<void()> restart_for_reset{};
  // Called by Server::Stop() if it needs more time to save messages. May be null.
  std::function<void()> prolongs_stop{};
  std::shared_ptr<LoopHeartbeats> heartbeats = std::make_shared<LoopHeartbeats>();
  SharedDataLock data_lock = std::make_shared<SharedDataLock::element_type>();
  std::string planted_bug{};  // See planted_bug.h.
};

// Thread safety: one thread, the owner's.
class Server {
 public:
  // Opens the ports and the data, and returns when clients can connect. Health checks are answered
  // earlier, during the recovery. Errors are texts for operators, with a remedy. `config` must be
  // complete (translate.h).
  static absl::StatusOr<std::unique_ptr<Server>> Start(const Config& config,
                                                       ServerPlatform platform);
  // Starts the node without client listeners, creates or changes an administrator, and stops it.
  static absl::Status PutAdministrator(const Config& config, ServerPlatform platform,
                                       const std::string& name, const base::Secret& password);
  virtual ~Server() = default;  // Stops the node without waiting for the clients.

  // Returns for example "amqp=[::]:5672 amqps=[::]:5671 http=[::]:15692 management=[::]:15672
  // admin=[::]:25673".
  virtual std::string Ports() const = 0;
  virtual bool HasUsers() const = 0;  // Without users, no client can log in.
  // Reloads the certificates according to `config`. After an error, some may remain unchanged.
  virtual absl::Status ReloadTls(const Config& config) = 0;
  // Applies new credentials and rules of the authentication backends. After an error, some may
  // remain unchanged.
  virtual absl::Status ReloadBackends(const Config& config) = 0;
  // Disconnects the clients, waits at most `within` for that, and stops the node.
  virtual void Stop(absl::Duration within) = 0;
};

}  // namespace warren::server
