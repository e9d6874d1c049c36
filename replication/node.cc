#include "replication/node.h"

#include <algorithm>
#include <cstdlib>
#include <random>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"

#include "base/status_macros.h"
#include "base/threads/awaited.h"
#include "replication/host/shard/create_unless_led.h"
#include "replication/host/threads/held_output.h"
#include "replication/log/disk/posix_file_system.h"

namespace warren::replication {
namespace {

// Maximum number of threads that read old entries. Further shards share them.
constexpr size_t kReadersMax = 4;

uint64_t Random() {
  static thread_local std::random_device device;
  return (uint64_t{device()} << 32) | device();
}

// The largest message is one that is almost full before it takes an entry of the maximum size.
absl::Status CheckMessageSize(const NodeConfig& config, size_t message_bytes_max) {
  constexpr size_t kHeadersBytes = size_t{64} << 10;
  const size_t entry_bytes = config.host.group.core.entry_bytes_max;
  const size_t largest = entry_bytes + kHeadersBytes +
                         std::max(config.host.group.fetch_bytes, config.queues.outcome_bytes_max);
  if (largest <= message_bytes_max) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      "node: the transport's message_bytes_max is ", message_bytes_max, "; entries of ",
      entry_bytes, " bytes (host.group.core.entry_bytes_max) need ", largest));
}

// Returns all kinds of state machines for one shard, whose queues share their scratch memory.
MachineKinds WithQueues(const QueueReplicaConfig& config, const NodePlatform& platform) {
  const QueueEventSinks sinks{.dead_letters = platform.dead_letters,
                              .events = platform.queue_events};
  MachineKinds machines = platform.machines;
  machines[GroupKind::kQueue].traits = kQueueTraits;
  machines[GroupKind::kQueue].stand_in = QueueReplica::StandIn();
  machines[GroupKind::kQueue].make = [config, sinks,
                                      scratch = std::make_shared<QueueScratch>()](Group* group) {
    return std::make_unique<QueueReplica>(config, group, sinks, scratch);
  };
  return machines;
}

[[noreturn]] void StopTheProcess(const absl::Status&) { std::_Exit(EXIT_FAILURE); }

WantedIdentity IdentityOf(const NodeConfig& config, const base::Clock& clock) {
  WantedIdentity wanted{.cluster = config.cluster, .name = config.name, .node = config.node};
  if (!config.node.IsNone() && !config.is_id_new) {
    wanted.first_incarnation = FirstIncarnationAt(clock.WallNow());
  }
  return wanted;
}

}  // namespace

std::vector<std::string> NodeConfig::Faults() const {
  std::vector<std::string> faults;
  if (directory.empty()) faults.push_back("node: directory is empty");
  if (cluster.empty()) faults.push_back("node: cluster is empty");
  if (name.empty()) faults.push_back("node: name is empty");
  log::LogConfig log_config = log;
  log_config.directory = directory;
  if (host.group.write_bytes_max > log.segment_bytes / 8) {
    faults.push_back(absl::StrCat("host: group.write_bytes_max is ", host.group.write_bytes_max,
                                  "; it must be at most an eighth of log.segment_bytes, ",
                                  log.segment_bytes / 8));
  }
  for (const auto& more : {host.Faults(), log_config.Faults(), liveness.Faults()}) {
    faults.insert(faults.end(), more.begin(), more.end());
  }
  return faults;
}

// The services of the node for one shard.
class Node::Ports final : public ShardPorts {
 public:
  Ports(Node* node, EntryReader* reader) : node_(node), reader_(reader) {}

  bool SendToPeer(NodeId to, StreamClass stream, base::BytesChain message) override {
    Transport* const transport = node_->open_transport_.load(std::memory_order_acquire);
    const std::pair used(to, stream);
    if (std::ranges::find(unflushed_, used) == unflushed_.end()) unflushed_.push_back(used);
    return transport != nullptr && transport->Queue(to, stream, std::move(message));
  }
  bool SendRaft(NodeId to, StreamClass stream, base::BytesChain message, Haste haste) override {
    if (WaitFor(node_->held_->Hold(to, stream, message, haste))) return true;
    has_sent_round_ |= haste != Haste::kWithNext;
    return SendToPeer(to, stream, std::move(message));
  }
  bool JoinRound(size_t members) override {
    const std::optional<base::MonotonicTime> round = node_->held_->JoinRound(members);
    joined_round_ = base::Earliest({joined_round_, round});
    return WaitFor(round);
  }
  std::optional<base::MonotonicTime> FlushPeers() override {
    if (Transport* const transport = node_->open_transport_.load(std::memory_order_acquire)) {
      for (const auto& [to, stream] : unflushed_) transport->Flush(to, stream);
    }
    unflushed_.clear();
    if (std::exchange(has_sent_round_, false)) node_->held_->OnFrameSent();
    if (!holds_until_) return std::nullopt;
    const base::MonotonicTime now = node_->platform_.clock->Now();
    // Another shard may have begun the round before this one submitted its write.
    if (joined_round_ && *joined_round_ <= now) node_->log_->StartRound();
    joined_round_.reset();
    const std::optional<base::MonotonicTime> next = node_->held_->ReleaseDue(now);
    if (!next || *next > *holds_until_) holds_until_.reset();
    return holds_until_ ? next : std::nullopt;
  }
  size_t message_bytes_max() const override {
    const Transport* const transport = node_->open_transport_.load(std::memory_order_acquire);
    return transport == nullptr ? SIZE_MAX : transport->message_bytes_max();
  }
  void SendToShard(ShardNo shard, ShardItem item) override {
    node_->shards_[shard % node_->shards_.size()]->Post(std::move(item));
  }
  void Read(ReadJob job) override { reader_->Read(std::move(job)); }
  void SetLogClock(absl::Time zero) override { node_->watch_->SetLogClock(zero); }

 private:
  bool WaitFor(std::optional<base::MonotonicTime> due) {
    holds_until_ = std::max(holds_until_, due);
    return due.has_value();
  }

  Node* const node_;
  EntryReader* const reader_;
  std::vector<std::pair<NodeId, StreamClass>> unflushed_;
  std::optional<base::MonotonicTime> holds_until_;   // All that this shard has added is due then.
  std::optional<base::MonotonicTime> joined_round_;  // Since the last flush.
  bool has_sent_round_ = false;                      // The same.
};

Node::Node(NodeConfig config, NodePlatform platform)
    : config_(std::move(config)), platform_(std::move(platform)) {
  if (platform_.agreed_clock != nullptr) platform_.clock = platform_.agreed_clock;
  if (platform_.clock == nullptr) platform_.clock = &system_clock_;
  if (!platform_.failed) platform_.failed = StopTheProcess;
  config_.log.directory = config_.directory;
  config_.host.group.state_bytes_max =
      std::min<size_t>(config_.host.group.state_bytes_max, config_.log.segment_bytes / 16 * 3);
  if (config_.shards == 0) {
    config_.shards = static_cast<ShardNo>(std::max(1u, std::thread::hardware_concurrency()));
  }
}

Node::~Node() { Stop(); }

absl::StatusOr<std::unique_ptr<Node>> Node::Open(NodeConfig config, NodePlatform platform) {
  if (const std::vector<std::string> faults = config.Faults(); !faults.empty()) {
    return absl::InvalidArgumentError(absl::StrJoin(faults, "; "));
  }
  for (const auto& [kind, machine] : platform.machines) {
    if (kind > GroupKind::kQueue && machine.make) continue;
    return absl::InvalidArgumentError(
        absl::StrCat("node: kind ", static_cast<int>(kind),
                     " of state machines is reserved or has no function"));
  }
  const size_t waiters = platform.waiters.size();
  std::unique_ptr<Node> node(new Node(std::move(config), std::move(platform)));
  if (waiters != 0 && waiters != node->config_.shards) {
    return absl::InvalidArgumentError(absl::StrCat(
        "node: ", waiters, " waiters for ", node->config_.shards, " shards; each needs one"));
  }
  WARREN_RETURN_IF_ERROR(node->Start());
  return node;
}

absl::Status Node::Start() {
  dispatcher_ = std::make_unique<Dispatcher>(platform_.logger, platform_.failed);
  // The log is opened first, because it locks the directory.
  files_ = std::make_unique<log::PosixFileSystem>();
  log::LogPlatform log_platform;
  log_platform.files = files_.get();
  log_platform.clock = platform_.clock;
  log_platform.listener = dispatcher_.get();
  log_platform.logger = platform_.logger;
  log_platform.random = Random;
  log_platform.uses_files = [this](const raft::Snapshot& snapshot) {
    return TraitsOf(platform_.machines, snapshot).stores_entries_in_files;
  };
  // The shards are created before any write completes; groups are added later.
  WARREN_ASSIGN_OR_RETURN(log_,
                          log::ThreadedLog::Open(config_.log, std::move(log_platform), &recovery_));
  memory_log_ = std::make_unique<log::MemoryLog>(dispatcher_.get());
  split_log_ = std::make_unique<log::SplitLog>(log_.get(), memory_log_.get());
  WARREN_ASSIGN_OR_RETURN(const auto earlier, ReadIdentity(files_.get(), config_.directory));
  WARREN_ASSIGN_OR_RETURN(identity_, OpenIdentity(files_.get(), config_.directory,
                                                  IdentityOf(config_, *platform_.clock), Random));
  identity_.protocol_max = config_.protocol_max;
  platform_.logger = platform_.logger.With({{"node", identity_.name}});
  if (!recovery_.whole) {
    platform_.logger.Error("log.not_whole", {{"why", recovery_.why_not_whole}});
  }
  MakeWatch();
  MakeHeldOutput();
  WARREN_RETURN_IF_ERROR(StartShards());
  WARREN_RETURN_IF_ERROR(
      RecoverGroups(earlier ? RemovedGroups::Start::kLater : RemovedGroups::Start::kFirst));
  WARREN_ASSIGN_OR_RETURN(transport_, platform_.transport(identity_, dispatcher_.get()));
  WARREN_RETURN_IF_ERROR(CheckMessageSize(config_, transport_->message_bytes_max()));
  open_transport_ = transport_.get();
  transport_->SetPeers(config_.peers);
  watch_->Start(transport_.get());
  watch_->SetPeers(config_.peers, {});
  platform_.logger.Info("node.started", {{"id", identity_.node.value()},
                                         {"incarnation", identity_.incarnation.value()},
                                         {"groups", recovery_.groups.size()}});
  recovery_.groups.clear();
  return absl::OkStatus();
}

void Node::MakeWatch() {
  clock_file_ = std::make_unique<ClockFile>(files_.get(), config_.directory, platform_.logger);
  base::AgreedClock* const agreed = platform_.agreed_clock;
  LivenessMonitor::Platform watch;
  watch.self = identity_.node;
  watch.incarnation = identity_.incarnation;
  watch.clock = agreed == nullptr ? platform_.clock : &agreed->machine();
  watch.stored_clock = clock_file_->Load();
  // A wall clock that starts before the stored time is probably wrong, and may be right again at
  // the next start. Its error would then count as downtime. So the earlier correction stays in the
  // file while about that error remains.
  const absl::Duration earlier = watch.stored_clock.correction;
  const absl::Duration behind = watch.stored_clock.reached + earlier - watch.clock->WallNow();
  watch.store_clock = [this, earlier, behind](ClockRecord record) {
    if (absl::AbsDuration(record.correction + behind - earlier) < behind / 2) {
      record.correction = earlier;
    }
    clock_file_->Store(record);
  };
  watch.protocol_max = config_.protocol_max;
  watch.logger = platform_.logger;
  watch.tell = [this](const NodeChanged& item) { dispatcher_->PostToAll(item); };
  watch.reach = [this](const ReachChanged& item) { dispatcher_->PostToAll(item); };
  watch.clock_changed = [this, agreed](const ClockChanged& item) {
    if (agreed != nullptr) agreed->Follow(item.clocks.wall);
    dispatcher_->PostToAll(item);
  };
  watch.lease = [this](bool holds) {
    if (holds) {
      platform_.logger.Info("node.lease_held", {});
    } else {
      platform_.logger.Warning("node.lease_lost", {});
    }
  };
  watch.progress = [this] {
    std::vector<uint64_t> progress;
    for (const auto& shard : shards_) progress.push_back(shard->progress());
    return progress;
  };
  watch.log_progress = [this] { return log_->GetProgress(); };
  watch.probe_log = [this] { log_->Probe(); };
  watch_ = std::make_unique<LivenessMonitor>(config_.liveness, std::move(watch));
}

void Node::MakeHeldOutput() {
  HeldOutput::Platform held;
  held.clock = platform_.clock;
  held.queue = [this](NodeId to, StreamClass stream, base::BytesChain message) {
    if (Transport* const transport = open_transport_)
      transport->Queue(to, stream, std::move(message));
  };
  held.flush = [this](NodeId to, StreamClass stream) {
    if (Transport* const transport = open_transport_) transport->Flush(to, stream);
  };
  held.start_round = [this] { log_->StartRound(); };
  held_ = std::make_unique<HeldOutput>(config_.host.round_interval, std::move(held));
}

absl::Status Node::StartShards() {
  while (readers_.size() < std::min<size_t>(config_.shards, kReadersMax)) {
    readers_.push_back(std::make_unique<EntryReader>(
        split_log_.get(),
        [this](ShardNo shard, EntriesRead read) { shards_[shard]->Post(std::move(read)); }));
  }
  ShardPlatform shard_platform;
  shard_platform.shards = config_.shards;
  shard_platform.self = identity_.node;
  shard_platform.incarnation = identity_.incarnation;
  shard_platform.clock = platform_.clock;
  shard_platform.own_clocks = watch_->OwnClocks();
  shard_platform.log = split_log_.get();
  shard_platform.removed_groups = &removed_groups_;
  shard_platform.logger = platform_.logger;
  shard_platform.bug = config_.host_bug;
  for (ShardNo shard = 0; shard < config_.shards; ++shard) {
    shard_platform.shard = shard;
    ports_.push_back(std::make_unique<Ports>(this, readers_[shard % readers_.size()].get()));
    shard_platform.ports = ports_.back().get();
    shard_platform.machines = WithQueues(config_.queues, platform_);
    shards_.push_back(std::make_unique<ShardThread>(
        config_.host, shard_platform,
        platform_.waiters.empty() ? nullptr : platform_.waiters[shard]));
  }
  dispatcher_->SetTargets(&shards_, watch_.get());
  for (const auto& shard : shards_) shard->Start();
  return absl::OkStatus();
}

// The shards recover their groups in parallel.
absl::Status Node::RecoverGroups(RemovedGroups::Start start) {
  const log::RecoveredGroup* own = nullptr;
  std::vector<std::vector<const log::RecoveredGroup*>> found(shards_.size());
  for (const log::RecoveredGroup& group : recovery_.groups) {
    if (group.group == kNodeGroup) {
      own = &group;
    } else {
      found[ShardOfGroup(group.group)].push_back(&group);
    }
  }
  WARREN_RETURN_IF_ERROR(removed_groups_.Open(log_.get(), own, start));
  std::vector<base::Awaited<absl::Status>> results(shards_.size());
  for (ShardNo shard = 0; shard < shards(); ++shard) {
    Post(shard, [&groups = found[shard], done = results[shard].Callback()](Shard& owner) {
      for (const log::RecoveredGroup* group : groups) {
        if (absl::Status status = owner.Recover(*group); !status.ok()) return done(status);
      }
      done(absl::OkStatus());
    });
  }
  absl::Status first_error;
  for (base::Awaited<absl::Status>& result : results) first_error.Update(result.Wait());
  return first_error;
}

void Node::Stop() {
  // Stop the components that send before those that receive.
  if (watch_ != nullptr) watch_->Stop();
  clock_file_.reset();  // While the log still locks the directory.
  if (platform_.agreed_clock != nullptr) platform_.agreed_clock->Follow(std::nullopt);
  open_transport_ = nullptr;
  if (transport_ != nullptr) transport_->Stop();
  for (const auto& shard : shards_) shard->Stop();
  if (log_ != nullptr) log_->Stop();
  for (const auto& reader : readers_) reader->Stop();
}

void Node::SetPeers(std::vector<PeerAddress> peers, std::vector<NodeId> voters) {
  watch_->SetPeers(peers, std::move(voters));
  transport_->SetPeers(std::move(peers));
}

uint32_t Node::ProtocolOf(NodeId peer) const {
  for (const StreamStats& stream : transport_->GetStats()) {
    if (stream.peer == peer && stream.connected) return stream.protocol_max;
  }
  return 0;
}

size_t Node::QueuedBytesFor(NodeId peer) const {
  const Transport* const transport = open_transport_.load(std::memory_order_acquire);
  return transport == nullptr ? 0 : transport->QueuedBytes(peer, StreamClass::kData);
}

void Node::Post(ShardNo shard, ShardTask task) { shards_[shard]->Post(std::move(task)); }

void Node::Do(ShardNo shard, absl::AnyInvocable<void(Shard&)> task) {
  base::Awaited<> end;
  Post(shard, [&task, done = end.Callback()](Shard& owner) {
    task(owner);
    done();
  });
  end.Wait();
}

absl::Status Node::CreateGroup(GroupSpec spec, DeclareOptions options) {
  WARREN_RETURN_IF_ERROR(Validate(spec));
  base::Awaited<absl::Status> result;
  Post(ShardOfGroup(spec.group), [&, done = result.Callback()](Shard& shard) {
    if (options.is_new) return shard.CreateOnAll(std::move(spec), options.timeout, done);
    CreateUnlessLed(&shard, std::move(spec), Reachability(), options.timeout, done);
  });
  return result.Wait();
}

absl::Status Node::DeclareQueue(GroupId group, const std::vector<NodeId>& members,
                                const queue::QueueConfig& config, DeclareOptions options) {
  WARREN_RETURN_IF_ERROR(config.Validate());
  GroupSpec spec;
  spec.group = group;
  spec.kind = GroupKind::kQueue;
  for (const NodeId member : members) spec.voters.Insert(member);
  spec.state = QueueReplica::InitialState(config);
  spec.durability = options.durability;
  WARREN_RETURN_IF_ERROR(CreateGroup(std::move(spec), options));

  base::Awaited<absl::Status> result;
  Post(ShardOfGroup(group), [&, done = result.Callback()](Shard& shard) {
    shard.Ask(group, members, queue::Configure{.config = config}, options.timeout,
              [done](const Reply& reply) { done(absl::Status(reply.code, reply.text)); });
  });
  return result.Wait();
}

absl::Status Node::DeleteQueue(GroupId group, const std::vector<NodeId>& members,
                               absl::Duration timeout) {
  constexpr absl::Duration kPause = absl::Milliseconds(20);
  for (;; timeout -= kPause) {
    base::Awaited<absl::Status> answer;
    Post(ShardOfGroup(group), [&, done = answer.Callback()](Shard& shard) {
      shard.Ask(group, members, queue::Remove{}, timeout,
                [done](const Reply& reply) { done(absl::Status(reply.code, reply.text)); });
    });
    absl::Status result = answer.Wait();
    if (!absl::IsCancelled(result)) return result;
    if (timeout <= kPause) return absl::DeadlineExceededError(result.message());
    absl::SleepFor(kPause);
  }
}

std::vector<GroupView> Node::ListGroups() {
  std::vector<GroupView> views;
  for (ShardNo shard = 0; shard < shards(); ++shard) {
    Do(shard, [&views](Shard& owner) {
      owner.ForEachGroup([&views](const Group& group) { views.push_back(group.View()); });
    });
  }
  return views;
}

}  // namespace warren::replication
