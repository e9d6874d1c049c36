// Registration: keeps a node registered in Consul or etcd, and reads its seeds from there.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>

#include "base/clock.h"
#include "base/growing_timeout.h"
#include "base/logging/logger.h"
#include "base/threads/notification.h"
#include "cluster/formation/node_report.h"
#include "server/discovery/registry.h"

namespace warren::server {

// Repeats a round of calls on its own thread until Stop(), also after errors.
//
// Entries expire, so an empty list does not prove that no cluster exists. The lock does not expire,
// and is never released: a node creates a cluster only if it has created the lock. Members create
// the lock again if the registry has lost it.
//
// Thread safety: the owner calls Start() and Stop(); the other functions on any thread.
class Registration {
 public:
  enum class Role : uint8_t { kNewNode, kMember };

  // Requires: config.cluster.UsesRegistry(). `random` distinguishes the processes of a node.
  Registration(const Config& config, Registry::Self self, uint64_t random, const base::Clock* clock,
               base::Logger log);
  ~Registration() { Stop(); }

  void Start(Role role);  // A second call only changes the role.
  void Stop();            // Removes the node's entry, unless the registry is slow.

  cluster::Seeds seeds() const;  // While the registry fails, the last known addresses.
  void SetWantsLock(bool wants) { wants_lock_ = wants; }

 private:
  void Run();
  absl::StatusOr<cluster::Seeds> Round();
  absl::Status Renew();
  bool MayCreateLock() const;
  void Publish(const absl::StatusOr<cluster::Seeds>& result);
  absl::StatusOr<net::HttpReply> Send(net::HttpCall call);

  const base::Clock* const clock_;
  const base::Logger log_;
  const bool registers_;
  const absl::Duration ttl_min_;
  const absl::Duration pause_;  // Between the rounds of a member.
  const std::string holder_;    // The value of the lock if this process creates it.
  const std::unique_ptr<Registry> registry_;
  std::unique_ptr<net::HttpClient> http_ = std::make_unique<net::HttpClient>();
  std::atomic<Role> role_ = Role::kNewNode;
  std::atomic<bool> wants_lock_ = false;
  base::Notification stops_;

  mutable std::mutex mutex_;
  cluster::Seeds seeds_;  // Guarded by mutex_.

  // Used by the thread only.
  base::GrowingTimeout timeout_;
  std::optional<absl::Duration> ttl_;  // Of the node's entry; nullopt if it has none.
  absl::Duration last_round_;
  std::optional<base::MonotonicTime> works_since_;
  absl::StatusCode logged_ = absl::StatusCode::kOk;
  std::thread thread_;
};

}  // namespace warren::server
