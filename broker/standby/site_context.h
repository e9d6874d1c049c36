// SiteContext: what the parts of a SiteHost share.
#pragma once

#include <functional>
#include <string>
#include <utility>

#include "base/callback.h"
#include "base/logging/logger.h"
#include "broker/catalog/catalog_host.h"
#include "broker/catalog/queue_reconciler.h"
#include "broker/ports/queue_handle.h"
#include "broker/queues/unreachable_nodes.h"
#include "broker/standby/flow_source.h"
#include "broker/standby/rewind_watch.h"
#include "broker/standby/site_link.h"
#include "standby/formats.h"
#include "standby/sender.h"

namespace warren::broker {

// All pointers are borrowed. Thread safety: the catalog's shard only.
struct SiteContext {
  replication::Shard* shard = nullptr;
  CatalogHost* catalog = nullptr;
  QueueReconciler* queues = nullptr;
  FlowSource* source = nullptr;
  QueueHandles* handles = nullptr;
  std::function<uint64_t()> random;
  // Makes this node refuse clients for a reason that the catalog does not have. Empty: none.
  std::function<void(const std::string& why)> fence;
  std::function<uint32_t()> supported_protocol;  // By all nodes of the cluster.
  base::Logger logger;
  standby::SenderConfig sender;
  UnreachableNodes lost_nodes{absl::InfiniteDuration()};  // Their copies begin again elsewhere.
  SitePlatform platform{};
  RewindWatch rewinds{};

  const cluster::State& state() const { return catalog->catalog()->state(); }
  const cluster::Site& site() const { return *state().site(); }
  raft::LogTime Now() const;  // The cluster's log clock.
  // Returns whether the cluster has branches in its positions, and can set copies aside.
  bool HasHistories() const {
    return state().settings().protocol >= replication::kProtocolUpgradingMachines;
  }
  standby::Round RecordedRound() const;  // Of Site::cut.
  // Returns whether the recorded cut lacks a queue to which messages of `queue` may have moved.
  // False before kProtocolMirroredQueues. See standby::CopyCall::keeps_removals.
  bool LacksOtherQueue(cluster::GroupId queue) const;
  const standby::History& CatalogHistory() const { return shard->Find(kCatalogGroup)->history(); }

  // Submits the record as the successor of the current one, from which it must be derived. `done`
  // receives an error if the record has changed meanwhile, or if the outcome is unknown.
  void Put(cluster::Site next, base::Callback<void(absl::Status)> done = nullptr) const;
  // Executes a call on the leader of a copy. A queue that is kept as a copy first becomes one.
  // INVALID_ARGUMENT: it has become a queue.
  void Call(const cluster::Queue& copy, const standby::CopyCall& call, absl::Duration timeout,
            base::Callback<void(absl::StatusOr<standby::CopyAnswer>)> done) const;
};

// One end of a connection, as a FlowGateway or a FlowFollower uses it.
struct Conversation {
  SiteLinkId id;
  std::function<void(const standby::Message&)> send;
  // Tells the other end why, and destroys the caller later. It gets no further messages.
  std::function<void(const std::string& why)> fail;
  std::function<uint32_t()> protocol;  // That the other site uses now; 0 for a backup.
};

// Executes a request at one of the sites. UNAVAILABLE: try again. UNIMPLEMENTED: that site has an
// earlier version. `done` may be called at once.
using SiteResultFn = base::Callback<void(absl::StatusOr<standby::SiteResult>)>;
using AskSiteFn = std::function<void(standby::SiteRequest request, SiteResultFn done)>;

std::string NameOfQueue(const cluster::Queue& queue);  // "queue 'q' in vhost '/'"

}  // namespace warren::broker
