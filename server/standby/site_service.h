// SiteService: the threads and sockets of a node's SiteHost.
#pragma once

#include <atomic>
#include <condition_variable>
#include <functional>
#include <future>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>

#include "absl/status/statusor.h"

#include "base/logging/logger.h"
#include "broker/broker.h"
#include "broker/standby/host/site_host.h"
#include "server/config/config.h"
#include "server/standby/standby_mark.h"

namespace warren::server {

// Listens for the other site while the cluster is paired, connects to it, and runs the host's
// timers. Has no thread until the cluster is paired or backed up.
//
// Thread safety: the owner calls Start() and Stop(), not on a shard.
class SiteService {
 public:
  struct Platform {
    broker::Broker* broker = nullptr;
    base::Logger log;
    // Receives why the site serves no clients, or an empty text. First during Start().
    std::function<void(const std::string& why_no_clients)> serve;
    // A node that its cluster has left behind exchanges nothing with the other site, which must not
    // follow an abandoned history or count on its copies. Called on any thread.
    std::function<bool()> is_superseded = [] { return false; };
    StandbyMark mark{};
  };
  static absl::StatusOr<std::unique_ptr<SiteService>> Start(const StandbySettings& settings,
                                                            Platform platform);
  ~SiteService();
  void Stop();  // Call before the broker stops.

  bool listens() const { return listens_; }

 private:
  class Listener;
  using Clock = std::chrono::steady_clock;

  SiteService(StandbySettings settings, Platform platform);
  void Update(absl::FunctionRef<void()> change);
  void Run();
  void Mark(cluster::SiteRole role) const;
  void Listen(const std::string& secret);
  std::unique_ptr<broker::SiteLink> Connect(broker::SiteLinkId id, const std::string& address,
                                            const std::string& secret);

  const StandbySettings settings_;
  const Platform platform_;
  const broker::SiteHost* host_ = nullptr;    // For the catalog's shard.
  std::list<std::future<void>> connections_;  // For the catalog's shard, and for Stop().
  // The next five are for thread_, and for Stop().
  std::unique_ptr<Listener> listener_;
  std::string listener_secret_;
  std::optional<cluster::SiteRole> marked_role_;
  bool has_reported_failure_ = false;
  std::atomic<bool> listens_ = false;

  std::mutex mutex_;  // Guards the following members.
  std::condition_variable changed_;
  std::multimap<Clock::time_point, absl::AnyInvocable<void()>> timers_;
  std::optional<std::string> why_no_clients_;  // Set if it may have changed.
  std::optional<cluster::SiteRole> role_;      // The same.
  std::string secret_;                         // Empty: the cluster is not paired.
  Clock::time_point listen_at_ = Clock::time_point::max();
  bool is_stopping_ = false;
  std::thread thread_;
};

}  // namespace warren::server
