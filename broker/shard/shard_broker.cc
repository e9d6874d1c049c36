#include "broker/shard/shard_broker.h"

#include <algorithm>
#include <atomic>
#include <map>
#include <optional>
#include <utility>

#include "broker/messages/message_position.h"
#include "broker/ports/availability.h"
#include "broker/publishing/reply_to.h"
#include "broker/settings/ineffective_settings.h"
#include "broker/shard/loss_events.h"
#include "broker/standby/flow_source.h"
#include "broker/standby/host/site_host.h"
#include "broker/streams/handle.h"

namespace warren::broker {

using replication::GroupId;
using replication::Shard;
using replication::ShardNo;

namespace {

// The names of clusters are random when nodes form them; that of a node without a cluster is not.
std::string UniqueClusterName(const replication::NodeIdentity& node) {
  constexpr size_t kRandomNameBytes = 32;
  return node.cluster.size() >= kRandomNameBytes
             ? node.cluster
             : absl::StrCat(node.cluster, "-", node.node.value());
}

// Slightly more than the limit on connections, so that clients above the limit get an AMQP error
// instead of a closed socket.
std::optional<uint64_t> SocketsMax(const NodeLimits& limits) {
  if (!limits.connections_max) return std::nullopt;
  return *limits.connections_max + *limits.connections_max / 10 + 16;
}

// After the loss of a majority, streams may give the offsets of lost messages to new ones.
bool BeginsNewHistory(const cluster::Change& change) {
  const auto* const put = std::get_if<cluster::GlobalParameterPut>(&change);
  return put != nullptr && put->parameter->name == kHistoryParameter;
}

bool ConsumesFromStream(const Client& client, const Topology& topology) {
  const VhostView* const vhost = topology.FindVhost(client.vhost());
  std::vector<ConsumerRow> consumers;
  client.AddTo(&consumers);
  return vhost != nullptr && std::ranges::any_of(consumers, [vhost](const ConsumerRow& each) {
           const QueuePointer* const queue = vhost->FindQueue(each.queue);
           return queue != nullptr && (*queue)->traits().has_offsets;
         });
}

// Notices that a shard was suspended. Call it at least once a second.
struct PauseWatch {
  // Returns whether a pause has ended so recently that the shard may still read old input.
  bool HasPaused(base::MonotonicTime now) {
    if (last && now - *last > absl::Seconds(2)) resumed_at = now;
    last = now;
    return resumed_at && now - *resumed_at < absl::Seconds(3);
  }
  std::optional<base::MonotonicTime> last = {};
  std::optional<base::MonotonicTime> resumed_at = {};
};

}  // namespace

// Sends answers to the right node and shard.
class ShardBroker::Replies final : public ReplyRouter {
 public:
  explicit Replies(ShardBroker* owner) : owner_(owner) {}
  void Begin(const ReplyAddress& address) override { owner_->shared_->replies.Add(address); }
  void End(const ReplyAddress& address) override { owner_->shared_->replies.Remove(address); }
  bool IsAwaited(const ReplyAddress& address) const override {
    const Shard& shard = *owner_->shard_;
    return address.node == shard.self() ? owner_->shared_->replies.Has(address)
                                        : shard.Trusts(address.node);
  }
  bool SendReply(const ReplyAddress& address, base::Bytes content) override {
    SharedState* const shared = owner_->shared_;
    if (address.node != owner_->shard_->self()) {
      return owner_->shard_->SendNote(address.node, address.shard,
                                      EncodeReplyNote(address, std::move(content)));
    }
    if (!IsAwaited(address)) return false;
    ShardBroker* const target = shared->shards[address.shard];
    shared->node->Post(address.shard, [target, address, content = std::move(content)](Shard&) {
      target->OnReply(address, content);
    });
    return true;
  }

 private:
  ShardBroker* const owner_;
};

// Sends the messages of x-recent-history exchanges to the shard that stores them. While that shard
// is far behind with the messages of a vhost, its histories miss further ones.
class ShardBroker::History final : public HistoryRecorder {
 public:
  explicit History(SharedState* shared) : shared_(shared) {}
  void Record(const std::shared_ptr<const cluster::Exchange>& exchange,
              const RecentMessage& message) override {
    std::shared_ptr<Bytes> pending = PendingOf(exchange->vhost);
    if (*pending >= kPendingBytesMax) return;
    const size_t bytes = message.content.size() + kOverheadBytes;
    *pending += bytes;
    const ShardNo shard = shared_->catalog->shard();
    ShardBroker* const target = shared_->shards[shard];
    shared_->node->Post(shard, [target, exchange, message = message, pending = std::move(pending),
                                bytes](Shard&) mutable {
      target->tasks_->history().Note(*exchange, std::move(message));
      *pending -= bytes;
    });
  }

 private:
  using Bytes = std::atomic<size_t>;
  static constexpr size_t kPendingBytesMax = RecentHistory::kSharedBytesMax;
  static constexpr size_t kOverheadBytes = 4 << 10;  // Bounds the number of messages too.

  std::shared_ptr<Bytes> PendingOf(const std::string& vhost) {
    if (std::shared_ptr<Bytes> known = pending_[vhost].lock()) return known;
    std::erase_if(pending_, [](const auto& each) { return each.second.expired(); });
    auto fresh = std::make_shared<Bytes>(0);
    pending_[vhost] = fresh;
    return fresh;
  }

  SharedState* const shared_;
  std::map<std::string, std::weak_ptr<Bytes>> pending_;  // By vhost.
};

ShardBroker::ShardBroker(SharedState* shared, ShardNo number)
    : shared_(shared),
      number_(number),
      event_publisher_(shared->config->own_exchanges, shared->config->node_name, shared->clock),
      clients_({.counts = &shared->counts,
                .counts_changed = [this] { SendCountChanges(); },
                .connections_max = shared->config->limits.connections_max,
                .channels_max = shared->config->limits.channels_max,
                .external_users = shared->config->limits.external_users,
                .clock = shared->clock,
                .events = event_publisher_.connections(),
                .logger = shared->logger,
                .logins = &shared->logins,
                .ledger = &shared->losses}),
      services_(shared),
      replies_(std::make_unique<Replies>(this)),
      recorder_(std::make_unique<History>(shared)),
      // Each shard uses different numbers.
      last_connection_(number) {}

ShardBroker::~ShardBroker() = default;

void ShardBroker::Begin(Shard* shard) {
  shard_ = shard;
  topology_ = std::make_unique<TopologyReader>(shared_->publisher);
  router_ = std::make_unique<MessageRouter>(shared_->node->identity().node, recorder_.get());
  router_->turns().Begin([this](VhostTurns::Task task) { Defer(std::move(task)); });
  QueueHandleConfig handles = shared_->config->handles;
  handles_ = std::make_unique<SessionHandles>(
      handles, shard, [this](absl::AnyInvocable<void()> task) { Defer(std::move(task)); },
      streams::HandleMaker(shared_->random(), shared_->config->planted_bug, &shared_->losses));
  directory_ = std::make_unique<CatalogDirectory>(
      CatalogDirectory::Platform{.node = shared_->node,
                                 .shard = shard,
                                 .handles = handles_.get(),
                                 .catalog = shared_->catalog,
                                 .reconciler = shared_->reconciler,
                                 .counters = &counters_,
                                 .default_type = shared_->config->clients.default_queue_type});
  shard->SetLabels([this](const base::Logger& logger, GroupId group) {
    if (group == kCatalogGroup) return logger.With({{"group", "catalog"}});
    const auto queue = FindQueue(group);
    return queue == nullptr ? logger.With({{"group", group.value()}})
                            : logger.With({{"queue", queue->name}, {"vhost", queue->vhost}});
  });
  replica_reconciler_ = std::make_unique<ReplicaReconciler>(
      shard, [this](GroupId group) { return FindQueue(group); },
      [this] { return shared_->node->Reachability(); });
  BeginQuotas();
  BeginStandby();
  BeginNodeTasks();
  BeginEvents();
  BeginClients();
}

void ShardBroker::BeginEvents() {
  event_publisher_.Begin(
      {.topology = [this]() -> const std::shared_ptr<const Topology>& {
         return topology_->Current();
       },
       .handles = handles_.get(),
       .counters = &counters_,
       .router = router_.get(),
       .defer = [this](absl::AnyInvocable<void()> task) { Defer(std::move(task)); }});
}

void ShardBroker::BeginClients() {
  services_.Provide(&platform_);
  platform_.topology = [this]() -> const std::shared_ptr<const Topology>& {
    return topology_->Current();
  };
  platform_.directory = directory_.get();
  platform_.handles = handles_.get();
  platform_.authenticator = shared_->authenticator.get();
  platform_.losses = &shared_->losses;
  platform_.post = [this](absl::AnyInvocable<void()> task) { Defer(std::move(task)); };
  platform_.wall_now = [this] { return shard_->clock().WallNow(); };
  platform_.log_now = [this] {
    return absl::FromUnixMicros(static_cast<int64_t>(shard_->LogNow().value()));
  };
  platform_.registry = &clients_;
  platform_.replies = replies_.get();
  platform_.router = router_.get();
  platform_.audit = shared_->config->audit;
  platform_.tracer = event_publisher_.tracer();
  platform_.counters = [this](std::string_view protocol) { return &all_counters_[protocol]; };
  platform_.is_down = [this](const cluster::Queue& queue) { return IsDown(queue, *shard_); };
  platform_.is_reachable = [this](cluster::NodeId node) { return shard_->Trusts(node); };
  platform_.has_paused = [this, watch = PauseWatch()]() mutable {
    return watch.HasPaused(shard_->Now());
  };
  platform_.now = [this] { return shard_->Now(); };
  platform_.random = shared_->random;
  platform_.node = shared_->node->identity().node;
  platform_.incarnation = shared_->node->identity().incarnation;
  platform_.cluster = UniqueClusterName(shared_->node->identity());
  platform_.shard = number_;
  platform_.relays->Begin(&platform_,
                          [this] { return last_connection_ += shared_->shards.size(); });
  if (shared_->node->ShardOfGroup(kCatalogGroup) == number_)
    shared_->mqtt.Begin(&platform_, shared_->logger);
  shard_->SetNoteTaker([this](replication::NodeId from, const base::Bytes& note) {
    if (TakeCountNote(from, note, &shared_->counts) || flow_source_->TakeNote(from, note)) return;
    if (shared_->quotas.OnNote(from, note.view())) return;
    if (const auto reply = ParseReplyNote(note)) OnReply(reply->first, reply->second);
  });
}

void ShardBroker::OnReply(const ReplyAddress& address, const base::Bytes& content) {
  Client* const client = clients_.Find(address.connection);
  if (client != nullptr) client->OnReply(address, content);
}

void ShardBroker::Defer(absl::AnyInvocable<void()> task) {
  shared_->node->Post(number_, [task = std::move(task)](Shard&) mutable { task(); });
}

// ---- Connections --------------------------------------------------------------------------------

bool ShardBroker::AdmitSocket() {
  if (shared_->catalog->is_outdated() || !WhyNotActiveSite().empty()) return false;
  if (stopping_ || !shared_->counts.AddSocket(SocketsMax(shared_->config->limits))) return false;
  services_.UpdateServerProperties(*topology_->Current());
  last_connection_ += shared_->shards.size();
  return true;
}

void ShardBroker::SetFeatures(const OptionalFeatures& features) {
  event_publisher_.PublishEvents(features.publishes_events);
  services_.config().disabled_exchange_types = features.disabled_exchange_types;
  services_.config().stream_addresses = features.stream_addresses;
  tasks_->members().Advertise(features.stream_addresses);
  if (shared_->catalog->shard() == number_) tasks_->members().Tick(shared_->alarms.Get().alarms);
}

void ShardBroker::CloseConnections() {
  stopping_ = true;
  services_.config().close_timeout = services_.config().stop_timeout;
  clients_.DisconnectIf([](const Client&) { return true; },
                        "broker forced connection closure with reason 'shutdown'",
                        Outage::kPlanned);
}

void ShardBroker::Tick() {
  platform_.has_paused();  // See PauseWatch.
  handles_->Tick();
  handles_->ForgetDeleted([this](const cluster::Queue& queue) { return Exists(queue); });
  directory_->Tick();
  replica_reconciler_->Tick();
  flow_source_->Tick();
  for (const auto& [group, queue] : ending_queues_) quota_meter_->OnQueueChanged(group);
  std::erase_if(ending_queues_, [this](const auto& each) { return !shard_->Find(each.first); });
  if (serves_) quota_meter_->Tick();
  FollowSite();
  if (shared_->catalog->shard() != number_) return;
  shared_->catalog->PublishOutdated();
  tasks_->Tick();
  if (serves_ && is_active_site_) {
    mqtt::Duties duties = tasks_->DutiesForMqtt();
    duties.has_alarm = clients_.alarms().any();
    shared_->mqtt.Tick(duties);
  } else {
    shared_->mqtt.CloseAll();
  }
}

template <typename Task>
void ShardBroker::OnAllShards(const Task& task) {
  for (ShardNo shard = 0; shard < shared_->shards.size(); ++shard) {
    ShardBroker* const target = shared_->shards[shard];
    shared_->node->Post(shard, [target, task](Shard&) { task(*target); });
  }
}

void ShardBroker::SendCountChanges() {
  const ShardNo shard = shared_->catalog->shard();
  ShardBroker* const target = shared_->shards[shard];
  shared_->node->Post(shard, [target](Shard&) { target->tasks_->counts().SendChanges(); });
}

void ShardBroker::BeginNodeTasks() {
  // With outdated bindings, the node would confirm messages that it routes wrongly.
  const auto disconnect = [](ShardBroker& each) {
    each.clients_.DisconnectIf([](const Client&) { return true; }, CatalogHost::kWhyOutdated,
                               Outage::kUnplanned);
  };
  if (shared_->node->ShardOfGroup(kCatalogGroup) == number_) {
    shared_->catalog->WhenOutdated([this, disconnect] { OnAllShards(disconnect); });
  }
  const auto set_drained = [this](const std::vector<replication::NodeId>& drained) {
    OnAllShards([drained](ShardBroker& each) { each.replica_reconciler_->SetDrained(drained); });
  };
  const auto set_alarms = [this](const Alarms& alarms) {
    OnAllShards([alarms](ShardBroker& each) { each.clients_.SetAlarms(alarms); });
  };
  tasks_ = std::make_unique<NodeTasks>(NodeTasks::Platform{.shared = shared_,
                                                           .shard = shard_,
                                                           .handles = handles_.get(),
                                                           .meter = quota_meter_.get(),
                                                           .events = &event_publisher_,
                                                           .set_drained = set_drained,
                                                           .set_alarms = set_alarms},
                                       ContextOfSite());
}

// ---- The catalog --------------------------------------------------------------------------------

void ShardBroker::BeginFollowingCatalog() {
  tasks_->Follow(topology_->Current());
  topology_->Current()->ForEachVhost(
      [this](const VhostView& vhost) { shared_->losses.Open(vhost.record().name); });
}

void ShardBroker::FollowCatalog(std::span<const cluster::Change> changes) {
  const std::shared_ptr<const Topology> now = topology_->Current();
  const std::shared_ptr<const Topology> before = tasks_->Follow(now);
  tasks_->members().FollowProtocol();
  if (shared_->catalog->leads()) WarnOfIneffectiveSettings(*before, changes, shared_->logger);
  RefuseConfirmsOfLostQueues(changes);
  FollowQuotas(changes);
  FollowLosses(*before, shared_->catalog->catalog()->state(), changes,
               {platform_.node, platform_.incarnation}, &shared_->losses);
  tasks_->sites().OnChanges(changes);
  if (before->site().role != now->site().role) {
    OnAllShards([](ShardBroker& each) { each.FollowSite(); });
  }
  // Dead letters also wait for the end of a switchover.
  if (before->HasRestores() || before->site().version != now->site().version)
    OnAllShards([](ShardBroker& each) { each.dead_letters_.OnRestoreProgress(); });
  tasks_->history().OnChanges(*topology_->Current(), changes);
  event_publisher_.OnChanges(topology_->Current(), changes, shared_->catalog->leads());
  auto news = std::make_shared<std::vector<cluster::Change>>();
  for (const cluster::Change& change : changes) {
    const auto* const put = std::get_if<cluster::QueuePut>(&change);
    const auto* const gone = std::get_if<cluster::QueueGone>(&change);
    const bool concerns =
        (put != nullptr && (put->queue->has_moved || put->config_changed || put->queue->kept)) ||
        (gone != nullptr && (gone->queue->is_replicated() || gone->queue->dead_letter.enabled)) ||
        (gone != nullptr && gone->cause != cluster::DeletionCause::kRequest) ||
        BeginsNewHistory(change) || std::holds_alternative<cluster::ExchangeGone>(change) ||
        std::holds_alternative<cluster::BindingRemoved>(change) ||
        std::holds_alternative<cluster::UserGone>(change) ||
        std::holds_alternative<cluster::UserPut>(change) ||
        std::holds_alternative<cluster::VhostGone>(change) ||
        std::holds_alternative<cluster::PermissionsChanged>(change);
    if (concerns) news->push_back(change);
  }
  if (news->empty()) return;
  for (ShardNo shard = 0; shard < shared_->shards.size(); ++shard) {
    ShardBroker* const target = shared_->shards[shard];
    shared_->node->Post(shard, [target, news](Shard&) { target->OnChanges(*news); });
  }
}

// Processes the changes that concern clients and queue handles, on each shard.
void ShardBroker::OnChanges(const std::vector<cluster::Change>& changes) {
  clients_.OnChanges(changes);
  services_.exchange_watchers().OnChanges(changes);
  LeaveKeptQueues(changes);
  LeaveEndingQueues(changes);
  if (std::ranges::any_of(changes, BeginsNewHistory)) {
    handles_->confirms().RefuseIf([](GroupId) { return true; });
    clients_.DisconnectIf(
        [this](const Client& client) { return ConsumesFromStream(client, *topology_->Current()); },
        "the cluster was recovered after the loss of its majority; streams may have lost messages",
        Outage::kUnplanned);
  }
  for (const cluster::Change& change : changes) {
    if (const auto* put = std::get_if<cluster::QueuePut>(&change)) handles_->OnMoved(put->queue);
    if (const auto* gone = std::get_if<cluster::VhostGone>(&change))
      DropLettersOf(gone->vhost->name);
    if (const auto* gone = std::get_if<cluster::QueueGone>(&change)) {
      const cluster::Queue& queue = *gone->queue;
      const bool was_served_here =
          gone->cause != cluster::DeletionCause::kRequest &&
          queue.members.front() == shard_->self() &&
          (queue.uses_disk || queue.born == shared_->node->identity().incarnation);
      if (was_served_here) clients_.DisconnectClientsOf(queue);
      handles_->OnDeleted(queue.group);
    }
  }
}

void ShardBroker::OnQueues(std::vector<QueueNews> news) {
  for (QueueNews& each : news) {
    const GroupId group = each.queue->group;
    quota_meter_->OnQueueChanged(group);
    if (const QueuePointer old = FindQueue(group);
        old != nullptr && (each.gone || old != each.queue))
      quota_meter_->ChargeUntilFreed(old);
    if (each.gone) {
      CountMessagesOfGone(*each.queue);
      queues_.erase(group);
      if (each.queue->dead_letter.enabled) ending_queues_[group] = each.queue;
    } else {
      ending_queues_.erase(group);  // A merge after a partition can adopt the group.
      queues_[group] = std::move(each.queue);
      replica_reconciler_->OnChanged(group);
    }
  }
}

void ShardBroker::CheckOwner(const cluster::ExclusiveOwner& owner) {
  const bool may_be_open = owner.incarnation == shared_->node->identity().incarnation;
  Client* const client = may_be_open ? clients_.Find(owner.connection) : nullptr;
  if (client != nullptr) return client->OnExclusiveQueue();
  if (may_be_open && platform_.relays->Has(owner.connection)) return;
  directory_->Submit(
      cluster::DropOwner{
          .node = owner.node, .incarnation = owner.incarnation, .connection = owner.connection},
      [](const DirectoryResult<Changed>&) {});
}

std::shared_ptr<const cluster::Queue> ShardBroker::FindQueue(GroupId group) const {
  const auto found = queues_.find(group);
  return found == queues_.end() ? nullptr : found->second;
}

}  // namespace warren::broker
