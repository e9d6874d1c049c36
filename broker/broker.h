// Broker: the broker of one node. The main interface for a server.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"

#include "base/secret.h"
#include "base/threads/notification.h"
#include "broker/broker_core.h"
#include "broker/events/event.h"
#include "broker/publishing/exchange_traffic.h"
#include "broker/settings/bootstrap.h"
#include "broker/settings/config.h"
#include "broker/shard/totals.h"
#include "cluster/catalog/records/command.h"
#include "cluster/definitions/import.h"
#include "replication/node.h"

namespace warren::broker {

class Auditor;

// A node with its catalog, and a ShardBroker for the clients of each shard. BrokerCore contains the
// parts; this class opens the node and waits for the steps of the start.
//
//     sockets --> Connection --> QueueHandles --> sessions --> groups     on each shard
//                     |             ^
//                     |  Topology --+--- TopologyPublisher <--- CatalogHost   on one shard
//                     +--> Directory --> QueueReconciler -----------^
//
// Thread safety: on() returns objects that belong to their shard. Open() and Stop() are called by
// the owner. All other functions may be called on any thread except a shard's, and wait for the
// shards.
class Broker {
 public:
  // Opens the node and its catalog. When this function returns, clients may connect. The broker
  // overwrites three fields of `platform`: the receivers of dead letters and queue events, and the
  // factory of state machines. If `waiters` are given, they must belong to the event loops of the
  // shards' sockets.
  static absl::StatusOr<std::unique_ptr<Broker>> Open(BrokerConfig config,
                                                      replication::NodeConfig node,
                                                      replication::NodePlatform platform);
  ~Broker();
  Broker(const Broker&) = delete;
  Broker& operator=(const Broker&) = delete;

  replication::ShardNo shards() const { return node_->shards(); }
  // For use on that shard's thread only. Valid as long as the broker.
  ShardBroker& on(replication::ShardNo shard) { return core_->on(shard); }
  replication::Node& node() { return *node_; }
  const BrokerConfig& config() const { return config_; }

  // The broker serves clients and is not stopping.
  bool IsReady() const { return ready_.load(std::memory_order_relaxed); }
  // Accepts no new connections, and closes existing ones with reply code 320. Waits at most
  // `within` for the clients' answers. The event loops of the sockets must still run.
  void Stop(absl::Duration within);

  // Executes a command on the catalog. Returns when its effect is visible on all reachable nodes.
  // New virtual hosts get the configured defaults. `by` is the request that the audit log and the
  // events name as the cause; null: the node itself.
  absl::Status Submit(cluster::Command command, Auditor* by = nullptr);
  // Call after a change of policies. Waits until the queues of the vhost have applied it, so that
  // it holds for all later messages. An empty `vhost` means all. Returns a warning that names the
  // queues which are down, or have stopped answering; they apply the change later.
  std::optional<std::string> AwaitPolicies(std::string_view vhost);
  // Sets one key of a parameter's value; see cluster::ChangeKey(). Changes of other keys at the
  // same time are not lost. Returns NOT_FOUND if there is no such parameter.
  struct KeyChange {
    std::string vhost;
    std::string component;
    std::string name;
    std::string key;
    std::string value_json;  // "null" removes the key.
  };
  absl::Status ChangeParameterKey(const KeyChange& change, Auditor* by = nullptr);
  // Imports all definitions, or none if one is invalid: the error then lists all faults. Objects
  // that Warren does not support are skipped and returned. Definitions without a vhost are imported
  // to `vhost`; see cluster::ImportOptions. `user` gets all permissions in the vhosts that the
  // import creates.
  using LeftOut = std::vector<cluster::DefinitionFault>;
  absl::StatusOr<LeftOut> ImportDefinitions(std::string_view source, std::string_view json,
                                            const std::string& vhost = "",
                                            const std::string& user = "", Auditor* by = nullptr);
  // Hashes with the configured algorithm. Returns INVALID_ARGUMENT if the password is blank, or not
  // allowed by the configuration.
  absl::StatusOr<cluster::PasswordHash> HashPassword(const base::Secret& password) const;
  // Creates an administrator, or changes an existing user to one, with all permissions in all
  // existing vhosts.
  absl::Status PutAdministrator(std::string_view name, const base::Secret& password);
  // For callers without a shard, such as the HTTP API. Both wait for a backend that answers late,
  // for a limited time, and report an error if it does not answer.
  Login LogIn(Credentials credentials, const Peer& peer);
  Answer Ask(const Principal& principal, const AccessRequest& asked);

  std::shared_ptr<const Topology> topology() const { return core_->publisher().Get(); }

  struct MemberView {
    cluster::MemberRecord record;
    bool is_up = false;  // Trusted by this node's failure detector.
  };
  std::vector<MemberView> ListMembers();  // Empty if the node is not clustered.
  uint64_t connections() const { return core_->shared().counts.sockets(); }

  // The use of these in the whole cluster is known here without asking other nodes.
  VhostQuotas& quotas() { return core_->shared().quotas; }
  uint64_t ConnectionsIn(std::string_view vhost) const {
    return core_->shared().counts.InVhost(vhost);
  }

  mqtt::Store& mqtt() { return core_->shared().mqtt; }

  // Runs the task on the catalog's shard; see broker/standby/host/site_host.h.
  void WithSites(absl::FunctionRef<void(SiteHost&)> task);
  // Returns the cluster's wall clock minus its log clock. Must not be called on a shard.
  absl::Duration ClockCorrection();

  // ---- Partition handling; see cluster/partitions/

  BrokerCore& core() { return *core_; }  // For PartitionHandler.
  std::shared_ptr<const cluster::Healing> healing() const { return core_->catalog().healing(); }
  void Execute(cluster::Order order) { core_->catalog().Execute(std::move(order)); }

  // ---- Settings that operators change at run time. They apply when these functions return.

  void ChangeAlarmLimits(absl::FunctionRef<void(AlarmConfig*)> change);
  void SetFeatures(const OptionalFeatures& features);
  // Publishes an event if the event exchange is enabled and has bindings. Does not wait.
  void PublishEvent(Event event);

  // Visits every queue, which takes about a microsecond for each.
  Totals Collect();
  // Visits no queue: uses sums from an earlier result.
  Totals Collect(const QueueSums& of_queues);
  Latencies CollectLatencies();
  std::vector<QueueRow> ListQueues();
  // Returns the traffic between clients of this node and queues on any node. A queue has a row for
  // each shard that uses it.
  std::vector<QueueTrafficRow> ListQueueTraffic();
  // The messages that clients of this node have published to exchanges. Each exchange has one row
  // per shard.
  std::vector<ExchangeTrafficRow> ListExchangeTraffic();
  std::vector<ConnectionRow> ListConnections();
  std::vector<ChannelRow> ListChannels();  // Of open connections.
  std::vector<ConsumerRow> ListConsumers();
  std::vector<ChannelCountersRow> ListChannelCounters();

  // ---- Operations on queues: requests.cc

  // Returns the number of purged messages.
  LossLedger& losses() { return core_->shared().losses; }
  absl::StatusOr<uint64_t> PurgeQueue(const QueuePointer& queue);
  absl::StatusOr<uint64_t> DeleteQueue(const QueuePointer& queue, DeleteConditions conditions,
                                       const std::string& acting_user = "");
  // Returns the state of the replica on this node, or nullopt if there is none.
  std::optional<replication::GroupView> ViewGroup(replication::GroupId group);
  // Calls look() on the catalog's shard, which is blocked meanwhile. Copy pointers, and read their
  // objects afterwards.
  void ReadCatalog(absl::FunctionRef<void(const cluster::Catalog&)> look);

  // ---- Operations on nodes: maintenance.cc

  // Starts or ends maintenance mode. A drained node leads no queues. Returns when other nodes have
  // taken over all queues that they can lead, or an error after `within`. The mode lasts until it
  // is ended or the node restarts.
  absl::Status SetDrained(bool drained, absl::Duration within);
  // Returns the groups that need the node `without`, as far as this node knows: groups that it
  // leads, and groups of its replicas that have no leader. Ask all nodes for a complete list.
  std::vector<CriticalGroup> ListCritical(replication::NodeId without);
  // Returns when `to` leads the queue. Returns FAILED_PRECONDITION if this node does not lead it.
  absl::Status TransferLeadership(const cluster::Queue& queue, replication::NodeId to);
  // Removes a running node from the cluster. The node is removed from the catalog's group first,
  // because its vote may be needed for that, and then from the list of members. Returns
  // FAILED_PRECONDITION if this node does not lead the catalog.
  absl::Status RemoveLeavingNode(replication::NodeId leaver);

  // ---- Recovery after the permanent loss of a majority: majority_recovery.cc

  // Returns this node's replicas whose voters among `remaining` are no majority, those that
  // cannot vote, and its replicas of the groups `also`.
  std::vector<StrandedMember> ListStranded(const std::vector<replication::NodeId>& remaining,
                                           const std::set<replication::GroupId>& also);
  // Makes this node's replicas the only members of their groups, which may lose data: read
  // raft::GoOnAlone first. Returns when the replicas lead, with one result per group in the same
  // order.
  std::vector<absl::Status> GoOnAlone(const std::vector<replication::GroupId>& groups);
  // Calls replication::Group::ResumeVoting() for all replicas. Returns how many of them vote again.
  size_t ResumeVoting();
  void EndAmnesia(replication::GroupId id);  // See replication::Group::EndAmnesia().
  // See replication::Group::FetchOnlyFrom().
  void FetchOnlyFrom(replication::GroupId id, const raft::NodeSet& nodes, raft::Index applied);
  // Removes the lost nodes from the cluster, with the queues that existed only on them.
  absl::Status ForgetLost(const std::vector<replication::NodeId>& lost);

  // Disconnects all clients for which `which` returns true, with the given reason, and returns
  // their number. Calls `which` on the shards' threads.
  uint64_t CloseConnections(absl::FunctionRef<bool(const Client&)> which, std::string_view reason,
                            std::optional<Outage> outage = std::nullopt);
  // Cancels a consumer of this node, and requeues its messages. Returns false if there is none.
  bool EvictConsumer(uint64_t connection, uint16_t channel, std::string_view tag);

 private:
  Broker(BrokerConfig config, replication::NodePlatform platform);
  template <typename Row>
  std::vector<Row> ListOf();
  absl::Status Start(replication::NodeConfig node);
  void AwaitShards();
  absl::Status StartCatalog();
  absl::Status AwaitOwnCatalog(base::Notification* started);
  absl::Status AwaitMajority(base::Notification* started);
  // maintenance.cc. Returns false if this node still leads groups that others could lead.
  bool HandOver(absl::Duration within);
  std::vector<replication::NodeId> HomeAndOthers();

  // catalog_changes.cc
  void MakeWriter();
  absl::Status RunBootstrap();
  absl::Status SubmitAsItIs(const cluster::Command& command, Auditor* by);
  cluster::Outcome Ask(cluster::Command command, const Auditor* by);

  const BrokerConfig config_;
  replication::NodePlatform platform_;
  base::SystemClock system_clock_;
  base::Logger logger_;
  std::atomic<bool> ready_ = false;

  std::unique_ptr<BrokerCore> core_;
  std::unique_ptr<CatalogWriter> writer_;
  std::unique_ptr<replication::Node> node_;  // Destroyed first, because it stops the threads.
};

}  // namespace warren::broker
