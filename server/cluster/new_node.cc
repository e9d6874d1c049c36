#include "server/cluster/new_node.h"

#include <memory>
#include <span>
#include <utility>

#include "base/status_macros.h"
#include "replication/transport/grpc/over_grpc.h"
#include "server/cluster/join_client.h"
#include "server/cluster/peer_call_service.h"
#include "server/cluster/seeds.h"
#include "server/discovery/registration.h"

namespace warren::server {
namespace {

using cluster::ClusterFinder;

constexpr absl::Duration kFinderStep = absl::Milliseconds(50);
constexpr absl::Duration kSeedLookupInterval = absl::Seconds(1);
// Nodes that start together have a cluster before the first line.
constexpr absl::Duration kFirstWaitingLine = absl::Seconds(1);
constexpr absl::Duration kWaitingLineInterval = absl::Seconds(5);

// For a transport without peers, which reports nothing.
class NoPeers final : public replication::TransportListener {
 public:
  void OnMessages(replication::NodeId, replication::StreamClass,
                  std::span<const base::Bytes>) override {}
  void OnConnected(replication::NodeId, replication::StreamClass,
                   replication::Incarnation) override {}
  void OnDisconnected(replication::NodeId, replication::StreamClass, const absl::Status&) override {
  }
};

}  // namespace

NewNode::NewNode(const Config* config, FormationPlatform platform)
    : config_(*config),
      platform_(std::move(platform)),
      self_(Introduce(config_, NewNodeId(platform_.random))),
      finder_({.node = replication::NodeId(self_.id()),
               .name = self_.name(),
               .address = self_.address()},
              platform_.clock->Now()) {}

absl::StatusOr<Formation> NewNode::Form(const std::function<absl::Status()>& waits) {
  LookUp();
  if (!Step()) {
    WARREN_RETURN_IF_ERROR(waits());
    WARREN_RETURN_IF_ERROR(Wait());
  }
  return Conclude();
}

absl::Status NewNode::Wait() {
  const replication::NodeId id(self_.id());
  const auto authenticator = std::make_shared<replication::PeerAuthenticator>(
      SecretsOf(config_.cluster), platform_.clock, platform_.log);
  JoinService joining(platform_.log);
  RelayService relay(id);
  PeerCallService service(authenticator.get(), &joining, &relay, [this](const auto&) {
    const std::lock_guard lock(mutex_);
    return finder_.Report();
  });
  // The transport gets no log: it would warn about each member that connects before the start.
  NoPeers listener;
  const replication::NodeIdentity identity{
      .cluster = "none", .node = id, .name = self_.name(), .incarnation = {}};
  WARREN_ASSIGN_OR_RETURN(
      const std::unique_ptr<replication::Transport> port,
      PeerTransport(config_.cluster, authenticator, &service, base::Logger())(identity, &listener));
  base::MonotonicTime says_at = platform_.clock->Now() + kFirstWaitingLine;
  while (!Step()) {
    if (platform_.clock->Now() >= says_at) {
      platform_.log.Warning("cluster.waits_to_join", {{"why", WhyWaiting()}});
      says_at = platform_.clock->Now() + kWaitingLineInterval;
    }
    for (const BackgroundCalls::Handler& handle : calls_.Await(kFinderStep)) {
      const std::lock_guard lock(mutex_);
      handle();
    }
    if (!admitted_.has_value() && platform_.clock->Now() >= looks_up_at_) LookUp();
  }
  return absl::OkStatus();
}

void NewNode::LookUp() {
  cluster::Seeds seeds = platform_.registration != nullptr
                             ? platform_.registration->seeds()
                             : LookUpSeeds(config_.cluster, self_.address());
  expected_ = seeds.expected;
  looks_up_at_ = platform_.clock->Now() + kSeedLookupInterval;
  const std::lock_guard lock(mutex_);
  finder_.SetSeeds(std::move(seeds));
}

bool NewNode::Step() {
  const std::lock_guard lock(mutex_);
  const ClusterFinder::Calls due = finder_.Step(platform_.clock->Now());
  for (const cluster::SeedCall& call : due.questions) Ask(call);
  if (due.join.has_value()) Join(*due.join);
  if (platform_.registration != nullptr) platform_.registration->SetWantsLock(due.wants_lock);
  return finder_.decision() != ClusterFinder::Decision::kNone;
}

void NewNode::Ask(const cluster::SeedCall& call) {
  // The reason for a seed's silence matters only if the expected nodes are unknown.
  calls_.Start([this, call, settings = config_.cluster, checks_host = expected_ == 0] {
    const absl::Status host = checks_host ? CheckHost(call.address) : absl::OkStatus();
    absl::StatusOr<cluster::NodeReport> report =
        host.ok() ? AskForReport(call, std::nullopt, settings) : host;
    return [this, address = call.address, report = std::move(report)] {
      finder_.OnReport(address, report, platform_.clock->Now());
    };
  });
}

void NewNode::Join(const cluster::SeedCall& call) {
  join::v1::JoinRequest request;
  *request.mutable_node() = self_;
  calls_.Start([this, call, request, settings = config_.cluster] {
    return [this, reply = AskToJoin(call, request, settings)] {
      if (reply.ok()) admitted_ = *reply;
      finder_.OnJoinResult(reply.status(), platform_.clock->Now());
    };
  });
}

Formation NewNode::Conclude() {
  if (admitted_.has_value()) return JoinedBy(*admitted_, self_);
  // A list that names only this node proves as little as no list.
  if (expected_ <= 1 || expected_ < config_.cluster.target_nodes) {
    platform_.log.Warning(
        "cluster.size_unknown",
        {{"hint",
          "the node creates a cluster without proof that none exists. List all nodes in "
          "cluster_formation.classic_config.nodes, or set "
          "cluster_formation.target_cluster_size_hint for the other backends"}});
  }
  platform_.log.Info("cluster.created", {{"node", config_.node.name}});
  return FoundCluster(self_, platform_.random);
}

absl::Status NewNode::CreateWithoutMissing() {
  const std::lock_guard lock(mutex_);
  const std::string why = finder_.WhyWaiting();
  WARREN_RETURN_IF_ERROR(finder_.CreateWithoutMissing());
  platform_.log.Warning("cluster.created_by_operator", {{"waited_because", why}});
  return absl::OkStatus();
}

std::string NewNode::WhyWaiting() const {
  const std::lock_guard lock(mutex_);
  return finder_.WhyWaiting();
}

}  // namespace warren::server
