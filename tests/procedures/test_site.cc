#include "tests/procedures/test_site.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"

#include "base/threads/poll.h"
#include "broker/messages/message.h"
#include "broker/standby/host/site_host.h"
#include "operations/messages/batch_publisher.h"
#include "operations/messages/queue_requests.h"
#include "operations/messages/stored_messages.h"
#include "tests/support/status_matchers.h"

namespace warren::procedures {
namespace {

constexpr base::Polling kAMinute{.within = absl::Minutes(1)};

replication::PeerAddress AddressOfNode(size_t node) {
  const std::string name = absl::StrCat("node-", node);
  return {.node = cluster::NodeId(node), .name = name, .address = name};
}

// The other site never answers.
class SilentLink final : public broker::SiteLink {
  void Send(base::BytesChain) override {}
};

void BeginSites(broker::Broker& broker) {
  const auto after = [&broker](absl::Duration delay, absl::AnyInvocable<void()> task) {
    broker.node().Post(broker.core().catalog().shard(),
                       [delay, task = std::move(task)](replication::Shard& shard) mutable {
                         shard.CallAt(shard.Now() + delay, std::move(task));
                       });
  };
  broker.WithSites([&](broker::SiteHost& sites) {
    sites.Begin({.after = after,
                 .connect = [](auto&&...) { return std::make_unique<SilentLink>(); },
                 .changed = [](const cluster::Site&) {}},
                {});
  });
}

}  // namespace

std::vector<std::string> Numbered(size_t count) {
  std::vector<std::string> bodies;
  while (bodies.size() < count) bodies.push_back(absl::StrCat(bodies.size() + 1));
  return bodies;
}

base::BytesChain ContentOf(const std::string& body, const amqp::Properties& properties) {
  const std::string encoded = properties.Encode();
  return broker::PackMessage({.exchange = "", .routing_key = "key", .properties = encoded},
                             base::BytesChain(base::Bytes::Copy(body)));
}

TestSite::TestSite(size_t nodes) : nodes_(nodes) {
  Start(1);
  for (size_t node = 2; node <= nodes; ++node) {
    const auto [id, name, address] = AddressOfNode(node);
    WARREN_EXPECT_OK(broker().Submit(
        cluster::PutMember{{.node = id, .name = name, .address = address, .zone = ""}}));
    Start(node);
  }
  EXPECT_TRUE(base::PollUntil(kAMinute, [&] {
    size_t up = 0;
    const operations::MemberList members = On().Nodes();
    for (const auto& member : members.nodes()) up += member.is_up ? 1 : 0;
    return up == nodes;
  }));
}

TestSite::~TestSite() {
  for (size_t node = nodes_.size(); node > 0; --node) Stop(node);
}

void TestSite::Start(size_t node) {
  const replication::PeerAddress self = AddressOfNode(node);
  broker::BrokerConfig config;
  config.alarms.disk_free_absolute = 0;
  config.alarms.memory_relative = 0;
  config.cluster.name = self.name;
  config.cluster.address = self.address;
  config.cluster.founds = node == 1;
  for (size_t peer = 1; peer <= nodes_.size(); ++peer) {
    if (peer == node || nodes_[peer - 1] != nullptr)
      config.cluster.peers.push_back(AddressOfNode(peer));
  }
  replication::NodeConfig replica;
  replica.directory = directory_.File(self.name);
  replica.cluster = "test";
  replica.name = self.name;
  replica.node = self.node;
  replica.shards = 2;
  replica.log.segment_bytes = 8 << 20;
  replica.log.disk_free_min = 0;
  replica.log.reserve_bytes = 1 << 20;
  replication::NodePlatform platform;
  platform.transport = [this, self](const replication::NodeIdentity& identity,
                                    replication::TransportListener* listener) {
    return absl::StatusOr<std::unique_ptr<replication::Transport>>(
        hub_.Join(identity, self.address, listener));
  };
  auto started = std::make_unique<Node>();
  started->host.node.name = self.name;
  started->host.node.data_directory = replica.directory;
  started->host.ask_others = [this, node](const auto& question) {
    return AskOthers(node, question);
  };
  auto opened = broker::Broker::Open(std::move(config), std::move(replica), std::move(platform));
  WARREN_CHECK_MSG(opened.ok(), opened.status().ToString().c_str());
  started->broker = *std::move(opened);
  started->reporter = std::make_unique<operations::Reporter>(started->broker.get(), &started->host,
                                                             &clock_, base::Logger());
  BeginSites(*started->broker);
  started->ticks.emplace("ticks", absl::ZeroDuration(), [&broker = *started->broker] {
    for (replication::ShardNo shard = 0; shard < broker.shards(); ++shard)
      broker.node().Do(shard, [&](replication::Shard&) { broker.on(shard).Tick(); });
    return absl::Milliseconds(100);
  });
  nodes_[node - 1] = std::move(started);
}

void TestSite::Stop(size_t node) {
  if (nodes_[node - 1] != nullptr)
    broker(node).WithSites([](broker::SiteHost& sites) { sites.End(); });
  nodes_[node - 1].reset();
}

std::vector<operations::Host::Answer> TestSite::AskOthers(size_t asker,
                                                          const operations::Question& question) {
  std::vector<operations::Host::Answer> answers;
  for (size_t node = 1; node <= nodes_.size(); ++node) {
    if (node == asker || nodes_[node - 1] == nullptr) continue;
    operations::Report report;
    const absl::Status status = On(node).ask_here(question, &report);
    answers.push_back({AddressOfNode(node).name, status, {report.SerializeAsString()}});
  }
  return answers;
}

operations::Context TestSite::On(size_t node) {
  operations::Context context = nodes_[node - 1]->reporter->context();
  context.time_left = kAMinute.within;
  return context;
}

operations::Context TestSite::LeftAfter(int steps) {
  operations::Context context = On();
  context.is_cancelled = [left = std::make_shared<int>(steps)] { return (*left)-- <= 0; };
  return context;
}

void TestSite::Declare(const std::string& name, const char* type,
                       const std::vector<uint64_t>& members) {
  cluster::DeclareQueue declare;
  declare.vhost = "/";
  declare.name = name;
  declare.durable = true;
  amqp::Table arguments = {{"x-queue-type", type}};
  if (members.size() > 1)
    arguments.Set("x-quorum-initial-group-size", static_cast<int32_t>(members.size()));
  declare.arguments = arguments;
  for (const uint64_t member : members) declare.members.emplace_back(member);
  WARREN_EXPECT_OK(broker().Submit(std::move(declare)));
  BodiesIn(name);
}

broker::QueuePointer TestSite::Find(const std::string& name, size_t node) {
  broker::QueuePointer queue;
  return On(node).FindQueue("/", name, &queue).ok() ? queue : nullptr;
}

void TestSite::Publish(const std::string& queue, const std::vector<std::string>& bodies,
                       const amqp::Properties& properties) {
  std::vector<operations::BatchPublisher::Copy> copies;
  for (const std::string& body : bodies) {
    copies.push_back({.message = {}, .content = ContentOf(body, properties)});
    copies.back().message.persistent = true;
  }
  for (const auto& outcome :
       operations::BatchPublisher(&broker()).Publish(Find(queue), std::move(copies)))
    EXPECT_EQ(outcome.kind, replication::PublishOutcome::Kind::kConfirmed);
}

std::vector<std::string> TestSite::BodiesIn(const std::string& queue, size_t node) {
  std::vector<std::string> bodies;
  const auto add = [&bodies](const operations::StoredMessage& message) {
    bodies.emplace_back(message.content.body.view());
    return true;
  };
  EXPECT_TRUE(base::PollUntil(kAMinute, [&] {
    bodies.clear();
    const broker::QueuePointer found = Find(queue, node);
    if (found == nullptr) return false;
    const auto stats = operations::GetQueueStats(broker(node), *found);
    return stats.ok() && stats->counts.leased == 0 &&
           operations::StoredMessages::Open(&broker(node), found)->Read({}, add).ok();
  })) << queue;
  return bodies;
}

}  // namespace warren::procedures
