// QueueReconciler: creates, configures and deletes the groups of queues.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "absl/functional/any_invocable.h"

#include "base/callback.h"
#include "base/logging/logger.h"
#include "broker/catalog/catalog_host.h"
#include "broker/catalog/queue_states.h"
#include "broker/ports/directory.h"
#include "broker/ports/loss_sink.h"
#include "broker/ports/planted_bug.h"
#include "cluster/catalog/catalog.h"
#include "cluster/placement/placement.h"
#include "replication/sharded_node.h"

namespace warren::broker {

// A change for the shard that has the queue's group.
struct QueueNews {
  std::shared_ptr<const cluster::Queue> queue;
  bool gone = false;
};

struct ReconcilerStats {
  uint64_t created = 0;  // Groups created.
  uint64_t failed = 0;   // Groups that could not be created.
  uint64_t deleted = 0;  // Groups deleted.
  // Queues removed from the catalog, for any reason, since the end of the node's start.
  uint64_t queues_gone = 0;
  uint64_t quarantined = 0;  // Groups without a queue: kept but not used.
  uint64_t awaited = 0;      // Declarations that had to wait for the queue's leader.
};

// The queues that may still have an earlier configuration than the catalog.
struct UnconfirmedQueues {
  size_t count = 0;
  size_t reachable = 0;  // The part of them that can answer.
  std::vector<std::shared_ptr<const cluster::Queue>> examples = {};  // At most three.
};

// Follows the catalog and makes the groups match it:
//
//     new queue              creates a group       --> answers the declaration
//     changed queue          configures the group
//     tombstone              deletes the deleted queue's group, then the tombstone
//
// A declaration can be executed after its connection has ended, for example when it was retried. So
// when an exclusive queue appears in the catalog, the node of its connection deletes the queue if
// that connection is closed.
//
// Every node has one. The first reachable member of a queue is responsible for it; usually that is
// the preferred leader. For a moment, two nodes can both be responsible. That is harmless, because
// both take the same actions.
//
// When a queue is deleted, has expired or has lost its last consumer, the group is deleted first,
// because only the group can check whether the queue is in use. Then the record is deleted. If the
// queue's only node is down, or the queue has no majority, the record is deleted first, and the
// group when it is available again.
//
// At startup, and whenever a node becomes unavailable or available, queues and groups are compared:
// missing groups are created, interrupted creations are completed, and groups of deleted queues are
// deleted. A group that is unknown to the catalog is kept and reported, because the catalog might
// be wrong.
//
// Thread safety: the catalog's shard only, except the constructor.
class QueueReconciler final : public CatalogListener {
 public:
  explicit QueueReconciler(base::Logger logger) : logger_(std::move(logger)) {}

  // Passes changes to the shards of the queues' groups.
  using NotifyFn = std::function<void(replication::ShardNo shard, std::vector<QueueNews> news)>;
  // Passes all changes to further followers, before the authors of the changes get their answers.
  using FollowFn = std::function<void(std::span<const cluster::Change>)>;
  struct Platform {
    CatalogHost* catalog = nullptr;
    replication::ShardedNode* node = nullptr;
    replication::Shard* shard = nullptr;  // The catalog's shard.
    bool balances_homes = false;          // Whether x-queue-leader-locator defaults to balanced.
    // Timeout for creating a group. On a single node it depends on the disk only.
    absl::Duration create_timeout = absl::Seconds(10);
    NotifyFn notify;
    FollowFn follow;
    // Deletes the exclusive queues of a connection to this node if the connection is closed.
    std::function<void(const cluster::ExclusiveOwner&)> check_owner;
    // Called once at the end of the start, successful or not.
    std::function<void()> started;
    std::function<bool()> is_superseded{};  // See BrokerConfig::Cluster. May be empty.
    LossSink* losses = nullptr;             // May be null.
    PlantedBug planted_bug = PlantedBug::kNone;
  };
  void Begin(Platform platform);

  using Declared = DeclaredQueue;
  using DeclaredFn = QueueStates::DeclaredFn;
  void Declare(cluster::DeclareQueue command, DeclaredFn done);
  using DeletedFn = base::Callback<void(DirectoryResult<MessagesGone>)>;
  void Delete(const std::shared_ptr<const cluster::Queue>& queue, DeleteConditions conditions,
              DeletedFn done, const std::string& acting_user = {});
  // Call when the group reports that it has expired or has lost its last consumer.
  void DeleteIfUnused(cluster::GroupId group, DeleteConditions conditions = {.if_unused = true});

  // Sets the members of the declarations among the steps, with their homes spread over the nodes.
  void PlaceAll(std::vector<cluster::Step>* steps) const;

  // Returns the queues that have not confirmed their latest configuration to this node. Sends it to
  // the reachable ones, unless it is on its way. An empty `vhost` means all. Below
  // kProtocolUpgradingMachines, it ignores the queues for which other nodes are responsible.
  UnconfirmedQueues ConfirmConfigurations(std::string_view vhost);

  const ReconcilerStats& stats() const { return stats_; }

  // ---- CatalogListener

  void OnRestored(std::span<const cluster::Change> changes) override;
  void OnChanged(std::span<const cluster::Change> changes) override;

  // Call about once a second. Reacts to changes of the availability of nodes.
  void Tick();

 private:
  using GroupId = cluster::GroupId;
  using QueuePointer = std::shared_ptr<const cluster::Queue>;
  using Origin = QueueStates::Origin;
  using Creating = QueueStates::Creating;
  struct Found {  // A group on this node.
    GroupId group;
    bool is_empty = false;                     // Nothing was ever received.
    std::optional<queue::QueueConfig> config;  // nullopt if it is unknown at the moment.
    bool was_led = true;                       // False: the group has never had a leader.
    uint64_t config_version = 0;
    bool is_behind =
        false;  // It has entries of earlier leaders to apply, which may change `config`.
  };

  struct ConfigChange {
    uint64_t version = 0;  // Of the catalog, at or after the change.
    bool is_sent = false;  // This node repeats it. False: it is left to other nodes.
  };
  struct Attempt {          // To configure a group.
    uint32_t timeouts = 0;  // Of the earlier attempts.
  };

  // queue_reconciler.cc
  void Note(const cluster::Change& change);
  void LogLostQueues(std::span<const cluster::Change> changes) const;
  void NotifyShards();
  std::vector<cluster::NodeId> Trusted() const;  // Returns the reachable members of the cluster.
  bool IsResponsibleFor(const std::vector<cluster::NodeId>& members) const;
  std::vector<cluster::NodeId> Place(const cluster::DeclareQueue& command) const;
  std::vector<cluster::Place> Places() const;
  std::optional<cluster::Mirroring> MirroringOf(const cluster::DeclareQueue& command) const;
  std::vector<cluster::NodeId> PlaceAround(cluster::NodeId home,
                                           const cluster::DeclareQueue& command,
                                           std::vector<cluster::Place> places, uint64_t seed) const;
  struct Declaration {
    cluster::DeclareQueue command;
    DeclaredFn done;
    base::MonotonicTime deadline;  // For waiting until a lost queue with its name is deleted.
  };
  void Submit(Declaration declaration);
  void Create(const QueuePointer& queue, Origin origin);
  void AwaitLeader(const QueuePointer& queue, DeclaredFn done, bool made);
  void OnCreated(GroupId group, const absl::Status& status);
  void OnNotCreated(GroupId group, const absl::Status& status);
  // Call when the creation has succeeded or failed.
  Creating TakeCreating(GroupId group);
  void DeleteGroup(cluster::Tombstone tombstone);
  void OnGroupDeleted(const cluster::Tombstone& tombstone, const absl::Status& status);
  void DeleteTombstone(GroupId group);
  void RecordDeleted();
  void RunSoon(absl::AnyInvocable<void()> task);

  // queue_reconciler_delete.cc. `history` is for cluster::DeleteQueue.
  static amqp::ReplyError Unreachable(const cluster::Queue& queue, std::string_view why);
  void DeleteBoth(const QueuePointer& queue, DeleteConditions conditions, std::string history,
                  DeletedFn done, const std::string& acting_user);
  // `messages` is nullopt if the group has not answered.
  void DeleteRecord(const QueuePointer& queue, std::optional<uint64_t> messages,
                    std::string history, DeletedFn done, const std::string& acting_user);

  // queue_reconciler_configure.cc
  void OnConfigChanged(const cluster::Queue& queue);
  std::vector<QueuePointer> FindReconfigured(std::span<const cluster::Change> changes) const;
  bool IsOutdated(const Found& found, const cluster::Queue& queue) const;
  void Configure(GroupId group, Attempt attempt);
  void OnConfigured(GroupId group, Attempt attempt, uint64_t version,
                    const replication::Reply& reply);
  void OnNewerVersion(const cluster::Queue& queue, Attempt attempt, uint64_t version);
  void BeginEraAfter(uint64_t version, GroupId group, Attempt attempt);
  void StopSending(GroupId group);

  // queue_reconciler_start.cc: compares queues and groups, at startup and later.
  void Start();
  void CollectGroups();
  void Compare();
  void HandleUnknown(const Found& found);
  void CollectLeaderless();
  bool HasInterruptedDeletion();
  void LogStranded(replication::ShardNo shard, std::vector<GroupId> groups);
  void CreateMissingReplicas(std::vector<GroupId> groups);
  void CheckOwners();
  void DropPreviousProcess();
  void RetryStart(const amqp::ReplyError& why);
  void DropTransientExchanges();
  void DropUnmovedQueues();
  void DropIfUnmoved(replication::GroupId group, std::vector<cluster::NodeId> without_replica);
  void FinishStart();

  base::Logger logger_;
  Platform platform_;
  bool begun_ = false;
  bool started_ = false;  // The catalog was compared with the groups on this node.
  bool starting_ = false;
  // This node's catalog contains everything that was committed before the start.
  bool is_current_ = false;
  ReconcilerStats stats_;

  QueueStates queues_;
  std::vector<Declaration> postponed_;        // See TemporaryQueueRemover.
  std::vector<std::vector<QueueNews>> news_;  // Changes to report, by shard.
  std::vector<GroupId> to_forget_;            // Tombstones for the next ForgetGroups command.
  std::vector<GroupId> deleted_;              // Deleted queues that this node has not recorded yet.
  // By shard: the groups that had no leader at the last search, in ascending order.
  std::vector<std::vector<GroupId>> leaderless_;
  // By shard: the groups without a leader for which queue.majority_lost was logged.
  std::vector<std::vector<GroupId>> stranded_;
  // The queues that had a record although their group was removed, at the last search.
  absl::flat_hash_set<GroupId> half_deleted_;
  uint64_t ticks_ = 0;
  bool must_compare_again_ = false;  // A group was behind at the last comparison.
  std::vector<Found> found_;
  absl::flat_hash_set<GroupId> quarantined_;
  absl::flat_hash_map<GroupId, replication::RequestId> configuring_;
  // The changes that their groups have not confirmed to this node.
  absl::btree_map<GroupId, ConfigChange> unconfirmed_;
  size_t shards_awaited_ = 0;
  // Queues that are unused or have lost their group. Deleted when there is a majority again.
  std::vector<GroupId> to_delete_;
  struct Load {
    uint64_t members = 0;  // Number of queue replicas.
    uint64_t homes = 0;    // Number of queues with this preferred leader.
  };
  absl::flat_hash_map<cluster::NodeId, Load> loads_;
  std::vector<cluster::NodeId> trusted_;  // At the last check.
};

}  // namespace warren::broker
