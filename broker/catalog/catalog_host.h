// CatalogHost: the catalog on this node.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"

#include "base/callback.h"
#include "base/growing_timeout.h"
#include "base/logging/logger.h"
#include "broker/catalog/catalog_machine.h"
#include "broker/catalog/overlay_host.h"
#include "broker/catalog/topology_publisher.h"
#include "broker/ports/planted_bug.h"
#include "cluster/catalog/records/command.h"
#include "cluster/partitions/service_state.h"
#include "replication/sharded_node.h"

namespace warren::broker {

// The catalog's own group. Its number is lower than those of all queues.
inline constexpr replication::GroupId kCatalogGroup{1};

// How a node gets its catalog.
struct CatalogBeginning {
  // True: creates the catalog, with this node as the only member. False: joins the cluster of
  // `others`, the known members.
  bool founds = true;
  std::vector<replication::NodeId> others;
};

// Sends commands to the catalog's leader on any node. Calls back on the caller's shard when the
// result is visible on this node and on all reachable nodes. Publishes a new topology for the
// changes of each pass.
//
// Thread safety: Submit() on any shard; SubmitHere(), CannotDelete() and the listener functions on
// the catalog's shard only; others by the broker's owner, unless noted. Must outlive the node.
class CatalogHost final : public CatalogListener {
 public:
  using DoneFn = base::Callback<void(cluster::Outcome)>;

  // The `followers` are called in this order for each change, after the new topology was published.
  // All arguments must outlive this object.
  CatalogHost(TopologyPublisher* publisher, std::vector<CatalogListener*> followers,
              base::Logger logger);

  // Sets where the node stores its local definitions. Call before the node opens.
  void SetDisk(OverlayDisk disk) { disk_ = std::move(disk); }
  void SetPlantedBug(PlantedBug bug) { planted_bug_ = bug; }
  // `bytes` returns max-definition-bytes for vhosts without that limit, on any thread. Without this
  // call, no quota limits definitions.
  void SetDefaultQuota(std::function<uint64_t()> bytes) { default_quota_ = std::move(bytes); }
  // `why` returns the reason if the vhost has no memory for a further queue; otherwise "".
  void SetQueueGate(std::function<std::string(const std::string& vhost)> why) {
    why_no_queue_ = std::move(why);
  }
  uint64_t default_quota() const { return default_quota_ ? default_quota_() : UINT64_MAX; }
  // Returns the default that the log entry of this command would carry; nullopt if no quota limits
  // the command. Thread safety for both: any thread.
  std::optional<uint64_t> DefaultQuotaFor(const cluster::Command& command) const;
  // For NodePlatform::machines.
  std::unique_ptr<replication::StateMachine> MakeMachine(replication::GroupKind kind,
                                                         replication::GroupHandle* group);

  // Creates the group if this is a new node that creates the cluster, then calls `begun` on the
  // catalog's shard. If the node joins a cluster, it receives the group later, and `begun` does not
  // wait for it. Returns immediately. `node` must outlive all following calls.
  using BegunFn = base::Callback<void(const absl::Status&)>;
  void Begin(replication::ShardedNode* node, CatalogBeginning beginning, absl::Duration timeout,
             BegunFn begun);

  // Calls `done` once, on the shard `asker`. Reply code 541: the catalog has no leader, or it is
  // unknown whether the command was executed. Events name `acting_user` as the cause.
  void Submit(replication::ShardNo asker, cluster::Command command, DoneFn done,
              std::string acting_user = {});
  void SubmitHere(const cluster::Command& command, DoneFn done, std::string_view acting_user = {});
  // Keeps this node on the leader's LinkRoster. Calls `done` on the catalog's shard with the nodes
  // of the roster, when this node's catalog is as recent as the leader's was. Passes nullopt if the
  // leader does not answer within `timeout`. Thread safety: any thread.
  using RosterFn = base::Callback<void(std::optional<std::vector<replication::NodeId>>)>;
  void RenewLinkLease(absl::Duration timeout, RosterFn done);
  // Sets how the node handles commands while it cannot reach a majority:
  //
  //   Commands that would change nothing are confirmed.
  //   DropOwner and ForgetGroups wait for a majority.
  //   In the provisional state, the node creates local definitions where possible.
  //   All others are refused with reply code 506, which closes the client's connection.
  //
  // Commands that wait for an answer when the node loses contact to other nodes are refused in the
  // same way, also if the node is fenced then. Otherwise their callers would wait for the timeout.
  void SetServiceState(cluster::ServiceState service_state);
  bool is_alone() const {
    const cluster::ServiceState service_state = service_state_;
    return service_state == cluster::ServiceState::kReduced ||
           service_state == cluster::ServiceState::kProvisional;
  }
  // Returns the error if the queue cannot be deleted now, otherwise nullopt.
  std::optional<amqp::ReplyError> CannotDelete(const cluster::Queue& queue) const;

  // Return the state that cluster::PartitionGuard observes, and execute its orders. Thread safety:
  // any thread.
  std::shared_ptr<const cluster::Healing> healing() const;
  OverlayHost::Status own_definitions() const;
  void Execute(cluster::Order order);
  void Stop();  // Call before the node is destroyed.

  // Returns whether this node's definitions no longer follow those of the cluster: its replica has
  // failed, or see replication::Group::IsOutdated(). The node must then serve no client. Thread
  // safety: any thread.
  bool is_outdated() const { return is_outdated_; }
  static constexpr char kWhyOutdated[] =
      "the definitions of this node are outdated: its disk hangs, or their replica has failed";
  // Updates is_outdated(). Call regularly on the catalog's shard, as a failed replica is silent.
  void PublishOutdated();
  // Calls `then` whenever it becomes true. Both run on the catalog's shard.
  void WhenOutdated(absl::AnyInvocable<void()> then) { when_outdated_ = std::move(then); }

  replication::ShardNo shard() const { return shard_; }
  // The next four functions must be called on the catalog's shard.
  // Returns whether this node leads the catalog's group.
  bool leads() const { return machine_ != nullptr && machine_->leads(); }
  // Returns the last entry of the catalog's log that this node has applied.
  raft::Index applied() const { return machine_ == nullptr ? raft::Index() : machine_->told(); }
  // Returns the last entry that catalog() includes, which listeners may not know yet.
  raft::Index state_index() const {
    return machine_ == nullptr ? raft::Index() : machine_->applied();
  }
  // Returns null until the group exists.
  const cluster::Catalog* catalog() const {
    return machine_ == nullptr ? nullptr : &machine_->catalog();
  }

 private:
  using WaitingFn = absl::AnyInvocable<void()>;

  void OnRestored(std::span<const cluster::Change> changes) override;
  void OnChanged(std::span<const cluster::Change> changes) override;
  void OnApplied(raft::Index index) override;
  void OnLeads(bool leads) override;
  void OnPass() override;

  std::vector<replication::NodeId> Members() const;
  void OnReply(const replication::Reply& reply, DoneFn done);
  void OnRoster(const replication::Reply& reply, RosterFn done);
  void WhenApplied(raft::Index index, WaitingFn then);
  void Finish(const CatalogReply& reply, DoneFn done) const;
  void AnswerAlone(const cluster::Command& command, DoneFn done);
  void RefuseAsked();
  void BeginOwn();
  void Notify(std::span<const cluster::Change> changes);
  void PublishHealing();

  TopologyPublisher* const publisher_;
  const std::vector<CatalogListener*> followers_;
  std::atomic<bool> is_outdated_ = false;
  absl::AnyInvocable<void()> when_outdated_;
  base::Logger logger_;
  OverlayDisk disk_;
  std::function<uint64_t()> default_quota_;
  std::function<std::string(const std::string& vhost)> why_no_queue_;
  PlantedBug planted_bug_ = PlantedBug::kNone;
  // For the commands that this node repeats until they are answered, such as that of its start.
  base::GrowingTimeout own_timeout_{std::chrono::seconds(30), std::chrono::minutes(10)};
  std::unique_ptr<OverlayHost> own_;  // Exists as long as the machine.
  std::atomic<cluster::ServiceState> service_state_ = cluster::ServiceState::kServing;
  replication::ShardedNode* node_ = nullptr;
  replication::ShardNo shard_ = 0;
  std::vector<replication::NodeId> first_members_;  // Used until the catalog contains the members.
  replication::Shard* owner_ = nullptr;  // The shard of the group. Set on its own thread.
  CatalogMachine* machine_ = nullptr;    // Owned by the group.
  std::map<replication::RequestId, DoneFn> asked_;  // Requests that wait for the leader's answer.
  // Callbacks that wait until this node has applied an entry.
  std::multimap<raft::Index, WaitingFn> waiting_;
  uint64_t healing_version_ = 0;  // The last version that was published.
  mutable absl::Mutex mutex_;
  std::shared_ptr<const cluster::Healing> healing_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace warren::broker
