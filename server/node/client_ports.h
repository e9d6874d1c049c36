// ClientPorts: the listeners of all protocols.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "base/threads/repeating_thread.h"
#include "broker/broker.h"
#include "net/sockets/half_open.h"
#include "net/sockets/listeners.h"
#include "net/sockets/socket_shard.h"
#include "server/admin/admin_context.h"
#include "server/admin/plugin_switches.h"
#include "server/config/protocols.h"

namespace warren::server {

// A protocol of the table in config/protocols.h listens while its plugin is enabled and the node
// accepts clients.
//
// Thread safety: any thread except a shard's. Must outlive the sockets.
class ClientPorts {
 public:
  // Both pointers must outlive it.
  ClientPorts(const Config* config, const PluginSwitches* plugins, base::Logger log);
  ~ClientPorts();

  // For limits that do not depend on the protocol.
  const net::SocketPlan* plan() const;
  // Reserves the ports of the enabled protocols. Clients are refused until SetAccepting().
  absl::Status Bind();
  // Call before SetAccepting(). `sockets` has one element for each shard.
  void Attach(broker::Broker* broker, std::vector<net::SocketShard*> sockets);

  // After an error, the other ports are open. A port that lacks descriptors opens later by itself.
  absl::Status SetAccepting(bool accepts);
  bool lacks_descriptors() const { return lacks_descriptors_; }
  // Opens and closes ports, and disconnects the clients of disabled protocols.
  absl::Status FollowPlugins();
  absl::Status ReloadTls(const Config& config);
  std::vector<PortFacts> ports() const;  // Of the enabled protocols.

 private:
  struct Part;
  bool IsEnabled(const Part& part) const;
  absl::Status BindOne(Part* part);
  absl::Status Update(Part* part);
  void RetryLater();

  const Config& config_;
  const PluginSwitches& plugins_;
  const base::Logger log_;
  net::HalfOpenLimiter half_open_;
  std::vector<std::unique_ptr<Part>> parts_;
  broker::Broker* broker_ = nullptr;
  std::vector<net::SocketShard*> sockets_;
  std::mutex changing_;  // Guards accepts_ and the parts. Held while waiting for shards.
  bool accepts_ = false;
  mutable std::mutex ports_mutex_;  // Guards Part::ports.
  std::atomic<bool> lacks_descriptors_ = false;
  std::optional<base::RepeatingThread> retries_;  // Starts when it is first needed.
};

}  // namespace warren::server
