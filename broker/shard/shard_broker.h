// ShardBroker: the part of the broker that runs on one shard.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/functional/any_invocable.h"
#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"

#include "base/logging/logger.h"
#include "broker/catalog/catalog_directory.h"
#include "broker/catalog/queue_reconciler.h"
#include "broker/catalog/replicas/replica_reconciler.h"
#include "broker/catalog/topology_publisher.h"
#include "broker/clients/client_list.h"
#include "broker/dead_letters/vhost_publishers.h"
#include "broker/events/system_event_publisher.h"
#include "broker/limits/alarms.h"
#include "broker/limits/vhost_quotas.h"
#include "broker/ports/latencies.h"
#include "broker/ports/metrics.h"
#include "broker/ports/peer.h"
#include "broker/ports/platform.h"
#include "broker/publishing/message_router.h"
#include "broker/queues/session_handles.h"
#include "broker/quotas/quota_meter.h"
#include "broker/settings/config.h"
#include "broker/shard/client_services.h"
#include "broker/shard/node_tasks.h"
#include "broker/shard/shared_state.h"
#include "broker/shard/totals.h"
#include "replication/session/queue_events.h"
#include "replication/sharded_node.h"

namespace warren::broker {

namespace streams {
class ReadShare;
}  // namespace streams

class FlowSource;

// The parts of the broker that operators enable and disable as plugins.
struct OptionalFeatures {
  bool publishes_events = true;  // To the event exchange, if it is configured.
  std::set<std::string, std::less<>> disabled_exchange_types = {};
  cluster::StreamAddresses stream_addresses = {};
};

// Creates the connections of a shard. Owns the objects that they use: queue handles, the latest
// topology, and access to the catalog. Notifies clients of alarms, and disconnects them when their
// user is deleted or the node stops.
//
// Thread safety: its shard only. Created before the node, and destroyed after it.
class ShardBroker {
 public:
  ShardBroker(SharedState* shared, replication::ShardNo number);
  ~ShardBroker();
  ShardBroker(const ShardBroker&) = delete;
  ShardBroker& operator=(const ShardBroker&) = delete;

  // ---- For the event loop of the shard's sockets

  // Creates a client: ClientT(platform, id, peer, arguments...). ClientT is a ClientContext.
  // Returns null if the node has reached its connection limit, is stopping, or is not in the
  // active site.
  //
  // Destroy the client on this shard's thread, before the broker and after ClientContext::End().
  template <typename ClientT, typename... Arguments>
  std::unique_ptr<ClientT> NewClient(const Peer& peer, Arguments&&... arguments) {
    if (!AdmitSocket()) return nullptr;
    auto client = std::make_unique<ClientT>(&platform_, last_connection_, peer,
                                            std::forward<Arguments>(arguments)...);
    clients_.Add(client.get());
    return client;
  }

  std::string WhyNotActiveSite();  // Empty if the role of the site permits clients.

  // Periodic maintenance. Call about once a second; must not be called during another call.
  void Tick();

  // Publishes to the log exchange. `line.text` is the complete body.
  void PublishLogLine(const base::LogRecord& line, std::string_view content_type) {
    event_publisher_.PublishLogLine(line, content_type);
  }

  void SetFeatures(const OptionalFeatures& features);
  void PublishEvent(Event event) { event_publisher_.PublishEvent(std::move(event)); }

  replication::ShardNo number() const { return number_; }

  // ---- For the broker

  void Begin(replication::Shard* shard);
  // Starts publishing dead letters. Call when the catalog and the groups are reconciled.
  void BeginDeadLetters();
  void OnQueues(std::vector<QueueNews> news);
  void BeginFollowingCatalog();  // Call on the catalog's shard, before FollowCatalog().
  // Call on the catalog's shard with all changes, before the changes are confirmed.
  void FollowCatalog(std::span<const cluster::Change> changes);
  // Deletes the exclusive queues of a connection of this shard, unless it is open.
  void CheckOwner(const cluster::ExclusiveOwner& owner);
  // Transfers the leadership of all groups to other members. Returns the number of groups that this
  // node still leads although other nodes could lead them.
  size_t HandOver() { return replica_reconciler_->HandOver(); }
  // Accepts no new connections, and closes existing ones with reply code 320.
  void CloseConnections();
  // Call on the catalog's shard when the limits of alarms have changed.
  void CheckResourcesNow() { tasks_->resources().CheckNow(shard_->Now()); }

  void AddTo(Totals* totals) const;  // Without counters and queues.
  void AddTo(Latencies* latencies) const;
  // Adds the groups of this shard that need the node; see Broker::ListCritical().
  void AddTo(std::vector<CriticalGroup>* rows, replication::NodeId without) const;
  // The following functions add the next slice. Call them until it is the last one.
  void SumCounters(ProtocolCounters* sum, Slice* slice);            // `sum` is only for this shard.
  void AddTo(QueueSums* sums, uint64_t nodes, Slice* slice) const;  // `nodes`: of the cluster.
  void AddTo(std::vector<QueueRow>* rows, Slice* slice) const;
  void AddTo(std::vector<QueueTrafficRow>* rows, Slice* slice) const;
  void AddTo(std::vector<ExchangeTrafficRow>* rows, Slice* slice) const;
  template <typename Row>  // ConnectionRow, ChannelRow, ConsumerRow, ChannelCountersRow
  void AddTo(std::vector<Row>* rows, Slice* slice) const {
    clients_.AddTo(rows, slice);
  }
  uint64_t DisconnectIf(absl::FunctionRef<bool(const Client&)> which, std::string_view reason,
                        std::optional<Outage> outage = std::nullopt) {
    return clients_.DisconnectIf(which, reason, outage);
  }
  Client* FindClient(uint64_t id) const { return clients_.Find(id); }  // Null: not on this shard.
  Directory& directory() { return *directory_; }
  QueueHandles& handles() { return *handles_; }
  SiteHost& sites() { return tasks_->sites(); }  // Requires: this is the catalog's shard.

  VhostPublishers& dead_letters() { return dead_letters_; }
  // Events of this shard's groups. They are processed later.
  void OnDeadLettersLost(replication::GroupId group, uint64_t letters);
  void OnDeliveryLimit(replication::GroupId group, uint64_t messages);
  void OnNotAnnotated(replication::GroupId group, uint64_t messages);
  uint64_t OnDiscarded(replication::GroupId group, queue::Departure why, uint64_t messages);
  bool MayReadDiscarded(replication::GroupId group, uint64_t bytes);
  void OnDiscardedContent(replication::GroupId group, queue::Departure why,
                          const base::Bytes& content);
  void OnDeleted(replication::GroupId group, uint64_t messages, bool has_expired);
  void OnUnused(replication::GroupId group);
  bool PostponesTicks(replication::GroupId group) const;
  void OnExpired(replication::GroupId group);
  replication::FailoverRules FailoverRulesOf(replication::GroupId group) const;
  std::shared_ptr<streams::ReadShare> ReadShareOf(replication::GroupId stream);

 private:
  class Replies;
  class History;

  std::shared_ptr<const cluster::Queue> FindQueue(replication::GroupId group) const;
  std::shared_ptr<const cluster::Queue> FindQueueOrEnding(replication::GroupId group) const;
  bool HasLettersToHandOver();
  void CountMessagesOfGone(const cluster::Queue& queue);
  void LeaveEndingQueues(const std::vector<cluster::Change>& changes);
  void DropLettersOf(const std::string& deleted_vhost);
  void OnReply(const ReplyAddress& address, const base::Bytes& content);
  void Defer(absl::AnyInvocable<void()> task);
  void OnChanges(const std::vector<cluster::Change>& changes);
  void DeleteIfUnused(replication::GroupId group, DeleteConditions conditions);
  void AnswerDeadLetters(replication::GroupId group, queue::ConfirmDeadLetters answers);
  void BeginNodeTasks();
  template <typename Task>  // Calls task(ShardBroker&) on each shard's thread.
  void OnAllShards(const Task& task);
  void SendCountChanges();
  void BeginClients();
  bool AdmitSocket();
  void BeginEvents();
  void BeginQuotas();
  void StartQuotas();
  void FollowQuotas(std::span<const cluster::Change> changes);
  void WakeAllMeters();
  void BeginStandby();
  SiteContext ContextOfSite();
  void FollowSite();
  void RefuseConfirmsOfLostQueues(std::span<const cluster::Change> changes);
  void LeaveKeptQueues(const std::vector<cluster::Change>& changes);
  bool Exists(const cluster::Queue& queue) const;

  SharedState* const shared_;
  const replication::ShardNo number_;
  replication::Shard* shard_ = nullptr;
  ProtocolCounters all_counters_;
  Counters& counters_ = all_counters_[""];
  ProtocolCounters reported_;  // The latest result of SumCounters().
  std::unique_ptr<TopologyReader> topology_;
  std::unique_ptr<SessionHandles> handles_;
  std::unique_ptr<CatalogDirectory> directory_;
  std::unique_ptr<ReplicaReconciler> replica_reconciler_;
  std::unique_ptr<FlowSource> flow_source_;
  std::unique_ptr<QuotaMeter> quota_meter_;
  std::map<std::string, std::weak_ptr<streams::ReadShare>> read_shares_;  // By vhost.
  VhostPublishers dead_letters_;
  bool serves_ = false;  // The catalog and the groups are reconciled.
  // The queues whose groups are on this shard.
  absl::btree_map<replication::GroupId, std::shared_ptr<const cluster::Queue>> queues_;
  // Deleted queues whose groups may still have dead letters.
  std::map<replication::GroupId, std::shared_ptr<const cluster::Queue>> ending_queues_;

  SystemEventPublisher event_publisher_;
  ClientList clients_;
  ClientServices services_;
  std::unique_ptr<Replies> replies_;
  std::unique_ptr<History> recorder_;
  std::unique_ptr<MessageRouter> router_;
  ClientPlatform platform_;
  uint64_t last_connection_ = 0;
  bool stopping_ = false;
  bool is_active_site_ = true;  // False: the clients were disconnected because of the site's role.
  std::string why_fenced_;      // See SiteContext::fence.

  std::unique_ptr<NodeTasks> tasks_;
};

}  // namespace warren::broker
