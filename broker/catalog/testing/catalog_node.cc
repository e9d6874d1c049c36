#include "broker/catalog/testing/catalog_node.h"

#include <cstdlib>
#include <filesystem>
#include <utility>

#include "absl/synchronization/notification.h"
#include "gtest/gtest.h"

#include "base/check.h"
#include "base/logging/spdlog_sink.h"
#include "broker/catalog/queue_types.h"
#include "broker/ports/group_kinds.h"
#include "replication/testing/load.h"
#include "replication/testing/test_cluster.h"

namespace warren::broker {

namespace {

// If WARREN_TEST_LOG is set, the nodes log to the standard error stream.
base::Logger TestLogger() {
  static base::LogPipeline* const pipeline = []() -> base::LogPipeline* {
    if (std::getenv("WARREN_TEST_LOG") == nullptr) return nullptr;
    static const base::SystemClock clock;
    return new base::LogPipeline({.level_min = base::LogLevel::kDebug},
                                 base::SpdlogSink::Open({})->release(), &clock);
  }();
  return pipeline == nullptr ? base::Logger() : base::Logger(pipeline);
}

}  // namespace

using cluster::GroupId;
using replication::Shard;
using replication::ShardNo;

cluster::DeclareQueue QueueNamed(std::string name) {
  cluster::DeclareQueue command;
  command.vhost = "/";
  command.name = std::move(name);
  return command;
}

cluster::DeclareExchange ExchangeNamed(std::string name) {
  cluster::DeclareExchange command;
  command.vhost = "/";
  command.name = std::move(name);
  return command;
}

bool CatalogNode::Await(const std::function<bool()>& holds) {
  return replication::TestCluster::Await(holds);
}

replication::PeerAddress CatalogNode::address() const {
  const std::string name = "node-" + std::to_string(number_);
  return {.node = cluster::NodeId(number_), .name = name, .address = name};
}

void CatalogNode::Start(ReconcilerMode mode) { Open({}, {}, mode); }

void CatalogNode::Join(CatalogNode& other) {
  const replication::PeerAddress self = address();
  const auto joined = other.Submit(cluster::PutMember{
      {.node = self.node, .name = self.name, .address = self.address, .zone = ""}});
  WARREN_CHECK(std::holds_alternative<Changed>(joined));
  // Any member may lead by now.
  CatalogBeginning beginning{.founds = false, .others = {other.address().node}};
  std::vector<replication::PeerAddress> peers = {self, other.address()};
  other.node().Do(other.host().shard(), [&](Shard&) {
    for (const auto& [node, member] : other.host().catalog()->state().members()) {
      if (node == self.node || node == other.address().node) continue;
      beginning.others.push_back(node);
      peers.push_back({.node = node, .name = member->name, .address = member->address});
    }
  });
  Open(std::move(beginning), std::move(peers), ReconcilerMode::kRunning);
}

void CatalogNode::Open(CatalogBeginning beginning, std::vector<replication::PeerAddress> peers,
                       ReconcilerMode mode) {
  publisher_ = std::make_unique<TopologyPublisher>();
  reconciler_ = std::make_unique<QueueReconciler>(TestLogger());
  members_ = std::make_unique<CatalogReplicaReconciler>(TestLogger());
  host_ = std::make_unique<CatalogHost>(
      publisher_.get(), std::vector<CatalogListener*>{members_.get(), reconciler_.get()},
      TestLogger());
  replication::NodeConfig config;
  config.directory = directory_.File("node");
  host_->SetDisk({.directory = config.directory});
  config.cluster = "test";
  config.name = address().name;
  config.node = address().node;
  config.shards = 2;
  config.protocol_max = protocol_max_;
  config.peers = std::move(peers);
  config.log.segment_bytes = 8 << 20;
  config.log.disk_free_min = 0;
  config.log.reserve_bytes = 1 << 20;
  replication::NodePlatform platform;
  platform.queue_events = this;
  platform.logger = TestLogger();
  platform.transport = [this](const replication::NodeIdentity& self,
                              replication::TransportListener* listener) {
    return absl::StatusOr<std::unique_ptr<replication::Transport>>(
        hub_->Join(self, address().address, listener));
  };
  platform.machines[kCatalogKind] = {.make =
                                         [this](replication::GroupHandle* group) {
                                           return host_->MakeMachine(kCatalogKind, group);
                                         },
                                     .traits = kGroupKinds.front().second};
  auto opened = replication::Node::Open(std::move(config), std::move(platform));
  WARREN_CHECK_MSG(opened.ok(), opened.status().ToString().c_str());
  node_ = *std::move(opened);
  absl::Notification begun;
  host_->Begin(node_.get(), std::move(beginning), absl::Seconds(10),
               [&begun](const absl::Status& status) {
                 WARREN_CHECK_MSG(status.ok(), status.ToString().c_str());
                 begun.Notify();
               });
  begun.WaitForNotification();
  for (ShardNo no = 0; no < 2; ++no) {
    node_->Do(no, [&](Shard& shard) {
      directories_.push_back(std::make_unique<CatalogDirectory>(
          CatalogDirectory::Platform{.node = node_.get(),
                                     .shard = &shard,
                                     .catalog = host_.get(),
                                     .reconciler = reconciler_.get(),
                                     .counters = &counters_[no]}));
    });
  }
  if (mode == ReconcilerMode::kStopped) return;
  absl::Notification started;
  node_->Do(host_->shard(), [&](Shard& shard) {
    members_->Begin({.catalog = host_.get(), .node = node_.get(), .shard = &shard, .remember = {}});
    reconciler_->Begin({.catalog = host_.get(),
                        .node = node_.get(),
                        .shard = &shard,
                        .create_timeout = create_timeout_,
                        .notify = [](ShardNo, const std::vector<QueueNews>&) {},
                        .follow = [](std::span<const cluster::Change>) {},
                        .check_owner = [](const cluster::ExclusiveOwner&) {},
                        .started = [&started] { started.Notify(); }});
  });
  started.WaitForNotification();
}

void CatalogNode::Stop() {
  if (host_ != nullptr) host_->Stop();
  node_.reset();
  directories_.clear();
  host_.reset();
  members_.reset();
  reconciler_.reset();
  publisher_.reset();
}

void CatalogNode::LoseLog() {
  WARREN_CHECK(node_ == nullptr);
  for (const char* const folder : {"node/log", "node/store"}) {
    std::filesystem::remove_all(directory_.File(folder));
  }
}

void CatalogNode::SetLeaver(replication::NodeId leaver) {
  node_->Do(host_->shard(), [&](replication::Shard&) { members_->SetLeaver(leaver); });
}

void CatalogNode::KeepQueues() {
  node_->Do(host_->shard(), [this](Shard&) { reconciler_->Tick(); });
  for (ShardNo shard = 0; shard < directories_.size(); ++shard) {
    node_->Do(shard, [this, shard](Shard&) { directories_[shard]->Tick(); });
  }
}

void CatalogNode::Unused(GroupId group) {
  if (node_ == nullptr) return;
  node_->Post(host_->shard(), [this, group](Shard&) { reconciler_->DeleteIfUnused(group); });
}

ReconcilerStats CatalogNode::stats() {
  ReconcilerStats stats;
  node_->Do(host_->shard(), [&](Shard&) { stats = reconciler_->stats(); });
  return stats;
}

template <typename Result, typename Question>
Result CatalogNode::Wait(ShardNo shard, Question ask) {
  absl::Notification done;
  Result result;
  node_->Post(shard, [&](Shard&) {
    ask(*directories_[shard], [&](Result answer) {
      result = std::move(answer);
      done.Notify();
    });
    EXPECT_FALSE(done.HasBeenNotified()) << "answered from within the call";
  });
  done.WaitForNotification();
  return result;
}

void CatalogNode::Ask(ShardNo shard, absl::AnyInvocable<void(Directory&)> task) {
  node_->Post(
      shard, [this, shard, task = std::move(task)](Shard&) mutable { task(*directories_[shard]); });
}

DirectoryResult<QueueDeclared> CatalogNode::Declare(cluster::DeclareQueue command, ShardNo shard) {
  return Wait<DirectoryResult<QueueDeclared>>(shard, [&](Directory& directory, auto done) {
    directory.DeclareQueue(command, std::move(done));
  });
}
DirectoryResult<QueueDeclared> CatalogNode::LookAt(std::shared_ptr<const cluster::Queue> queue) {
  return Wait<DirectoryResult<QueueDeclared>>(
      1, [&](Directory& directory, auto done) { directory.CountMessages(queue, std::move(done)); });
}
DirectoryResult<MessagesGone> CatalogNode::Delete(std::shared_ptr<const cluster::Queue> queue,
                                                  DeleteConditions conditions) {
  return Wait<DirectoryResult<MessagesGone>>(1, [&](Directory& directory, auto done) {
    directory.DeleteQueue(queue, conditions, std::move(done));
  });
}
DirectoryResult<MessagesGone> CatalogNode::Purge(std::shared_ptr<const cluster::Queue> queue) {
  return Wait<DirectoryResult<MessagesGone>>(
      0, [&](Directory& directory, auto done) { directory.PurgeQueue(queue, std::move(done)); });
}
DirectoryResult<Changed> CatalogNode::Submit(cluster::Command command, ShardNo shard) {
  return Wait<DirectoryResult<Changed>>(
      shard, [&](Directory& directory, auto done) { directory.Submit(command, std::move(done)); });
}

std::shared_ptr<const cluster::Queue> CatalogNode::Find(const std::string& name) {
  const std::shared_ptr<const Topology> topology = publisher_->Get();
  const VhostView* vhost = topology->FindVhost("/");
  const QueuePointer* queue = vhost == nullptr ? nullptr : vhost->FindQueue(name);
  return queue == nullptr ? nullptr : *queue;
}

bool CatalogNode::HasGroup(GroupId group) {
  bool has = false;
  node_->Do(node_->ShardOfGroup(group), [&](Shard& shard) { has = shard.Find(group) != nullptr; });
  return has;
}

uint64_t CatalogNode::AppliedBy(GroupId group) {
  uint64_t applied = 0;
  node_->Do(node_->ShardOfGroup(group), [&](Shard& shard) {
    const replication::Group* found = shard.Find(group);
    if (found != nullptr) applied = found->last_applied().id.index.value();
  });
  return applied;
}

std::optional<queue::QueueConfig> CatalogNode::ConfigOf(GroupId group) {
  std::optional<queue::QueueConfig> config;
  node_->Do(node_->ShardOfGroup(group), [&](Shard& shard) {
    const replication::Group* found = shard.Find(group);
    if (found == nullptr) return;
    const QueueMachineType* const type = FindTypeOf(*found);
    if (type != nullptr) config = type->config(*found->machine());
  });
  return config;
}

void CatalogNode::Publish(const cluster::Queue& queue, uint64_t messages) {
  replication::LoadOptions options;
  options.group = queue.group;
  options.members = queue.members;
  options.messages = messages;
  absl::Notification done;
  node_->Post(0, [&](Shard& shard) {
    replication::Publisher::Start(shard, options, [&](const replication::LoadResult& result) {
      EXPECT_EQ(result.confirmed, messages);
      done.Notify();
    });
  });
  done.WaitForNotification();
}

}  // namespace warren::broker
