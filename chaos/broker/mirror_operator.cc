#include "chaos/broker/mirror_operator.h"

#include <algorithm>
#include <array>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"

#include "chaos/broker/consumer.h"
#include "chaos/broker/publisher.h"
#include "chaos/broker/world.h"
#include "chaos/seed_runs/draw.h"
#include "fmt/format.h"
#include "replication/protocol/versions.h"

namespace warren::broker_sim {
namespace {

constexpr char kMirroredDurable[] = "mirrored-durable";
constexpr char kMirroredTransient[] = "mirrored-transient";
constexpr char kRetyped[] = "mirrored-retyped";
constexpr std::array<const char*, 3> kMirroredQueues = {kMirroredDurable, kMirroredTransient,
                                                        kRetyped};
constexpr char kToMirrored[] = "to-mirrored";  // Fanout to all three.

constexpr uint64_t kMirrorChangeLabel = 643;
constexpr uint64_t kMirrorOperatorStream = 1'000'000;  // Above the numbers of all users.
constexpr Duration kMirrorChangeEvery = Milliseconds(800);
constexpr Duration kMirrorsTimeout = Seconds(60);
// Longer than the cluster waits before it deletes the temporary queues of a node.
constexpr Duration kLossOfNodeLasts = Seconds(8);

// Publishes to one exchange with one key.
class RoutePublisher final : public Publisher {
 public:
  struct Route {
    std::string exchange;
    std::string key;
    std::vector<std::string> queues;
  };
  RoutePublisher(World* world, uint64_t number, Route route)
      : Publisher(world, number), route_(std::move(route)) {}

 private:
  void PublishAny() override { Publish(route_.exchange, route_.key, route_.queues); }

  const Route route_;
};

// An application that was written for a classic queue: it declares that type, and requeues some
// messages more often than the default delivery limit of quorum queues allows.
class ClassicApplication final : public Consumer {
 public:
  ClassicApplication(World* world, uint64_t number) : Consumer(world, number, kRetyped) {}

  void OnOpen() override {
    client_.Call(amqp::QueueDeclare{.queue = kRetyped, .durable = true},
                 [](const amqp::Method&) {});
    Consumer::OnOpen();
  }
  void OnMessage(const ReceivedMessage& message) override {
    constexpr MessageId kRequeuedOneIn = 61;
    constexpr int kRequeues = 25;
    MessageId id = 0;
    const bool is_requeued = absl::SimpleAtoi(message.body, &id) && id % kRequeuedOneIn == 0 &&
                             ++deliveries_[id] <= kRequeues;
    if (!is_requeued) return Consumer::OnMessage(message);
    client_.Tell(amqp::BasicNack{.delivery_tag = message.tag, .requeue = true});
  }
  void OnChannelClosed(uint16_t code, std::string_view text) override {
    if (!text.contains("inequivalent")) return Consumer::OnChannelClosed(code, text);
    world_->timeline().Violated("FirstTypeIsAccepted", std::string(text));
  }

 private:
  std::map<MessageId, int> deliveries_;
};

}  // namespace

MirrorOperator::MirrorOperator(World* world)
    : world_(world),
      rng_(world->timeline().MakeRng(node_sim::RngUse::kClient, kMirrorOperatorStream)) {}

bool MirrorOperator::Await(std::string_view rule, const std::string& otherwise,
                           const node_sim::Timeline::Condition& holds) {
  if (world_->timeline().Run(kMirrorsTimeout, holds)) return true;
  world_->timeline().Violated(std::string(rule), otherwise);
  return false;
}

// Returns null if no node runs that has the queue in its catalog.
const cluster::Queue* MirrorOperator::FindQueue(const std::string& name) const {
  for (const auto& node : world_->nodes()) {
    const std::shared_ptr<BrokerProcess> process = world_->ProcessOn(node->id());
    if (process == nullptr || !process->IsReady()) continue;
    const auto* const queue = world_->CatalogOf(*node).FindQueue("/", name);
    if (queue != nullptr) return queue->get();
  }
  return nullptr;
}

// Returns whether the queue has at least the replicas that it wants, and all of them vote.
bool MirrorOperator::HasItsReplicas(const std::string& name) const {
  const cluster::Queue* const queue = FindQueue(name);
  if (queue == nullptr) return false;
  const size_t wanted = std::min<size_t>(queue->target_group_size, world_->nodes().size());
  const bool has_surplus = !queue->traits().is_always_replicated && queue->members.size() > wanted;
  if (queue->members.size() < wanted || has_surplus) return false;
  return std::ranges::all_of(world_->nodes(), [queue](const auto& node) {
    const replication::Group* const group = node->IsUp() ? node->Find(queue->group) : nullptr;
    if (std::ranges::count(queue->members, node->id()) == 0) return group == nullptr;
    return group != nullptr && group->core() != nullptr && !group->core()->membership().IsJoint() &&
           std::ranges::all_of(queue->members, [group](NodeId member) {
             return group->core()->membership().IsVoter(member);
           });
  });
}

cluster::Command MirrorOperator::DrawPolicy(const std::string& queue, Replicas replicas) {
  amqp::Table definition;
  switch (rng_.Below(replicas == Replicas::kAny ? 6 : 3)) {
    case 0:
      definition = {{"ha-mode", "all"}};
      break;
    case 1:
      definition = {{"ha-mode", "exactly"}, {"ha-params", static_cast<int>(rng_.Between(2, 4))}};
      break;
    case 2: {
      // The last name may be unknown.
      const uint64_t first = rng_.Between(1, world_->setup().nodes);
      const amqp::Array names = {fmt::format("n{}", first), fmt::format("n{}", first + 1)};
      definition = {{"ha-mode", "nodes"}, {"ha-params", names}};
      break;
    }
    case 3:
      definition = {{"ha-mode", "exactly"}, {"ha-params", 1}};
      break;
    default:
      return cluster::DeletePolicy{.vhost = "/", .name = queue};
  }
  return cluster::PutPolicy{.policy = {.vhost = "/",
                                       .name = queue,
                                       .pattern = fmt::format("^{}$", queue),
                                       .definition = std::move(definition)}};
}

bool MirrorOperator::SetFirstPolicies() {
  return std::ranges::all_of(kMirroredQueues, [this](const char* queue) {
    return world_->Order(DrawPolicy(queue, Replicas::kThreeOrMore));
  });
}

bool MirrorOperator::DeclareQueues() {
  cluster::DeclareExchange exchange;
  exchange.vhost = "/";
  exchange.name = kToMirrored;
  exchange.type = "fanout";
  cluster::Batch batch;
  batch.steps.emplace_back(std::move(exchange));
  for (const std::string_view name : kMirroredQueues) {
    cluster::DeclareQueue declare;
    declare.vhost = "/";
    declare.name = name;
    declare.durable = name != kMirroredTransient;
    for (size_t i = 0; i < 3; ++i) declare.members.push_back(world_->nodes()[i]->id());
    declare.home_incarnation = world_->ProcessOn(declare.members.front())->identity().incarnation;
    batch.steps.emplace_back(std::move(declare));
    cluster::AddBinding add;
    add.binding.vhost = "/";
    add.binding.source = kToMirrored;
    add.binding.destination = name;
    batch.steps.emplace_back(std::move(add));
  }
  return world_->Order(std::move(batch));
}

bool MirrorOperator::Start() {
  const bool is_upgraded = world_->Await("TheProtocolIsRaised", [this] {
    return world_->CatalogOf(*world_->nodes().front()).settings().protocol >=
           replication::kProtocolMirroredQueues;
  });
  if (!is_upgraded) return false;
  const bool mirrors_existing_queues = rng_.OneIn(2);
  if ((!mirrors_existing_queues && !SetFirstPolicies()) || !DeclareQueues()) {
    world_->timeline().Violated("OrdersSucceed", "the mirrored queues were not declared");
    return false;
  }
  const RoutePublisher::Route route = {
      .exchange = kToMirrored,
      .key = "",
      .queues = std::vector<std::string>(kMirroredQueues.begin(), kMirroredQueues.end())};
  world_->Add(std::make_unique<RoutePublisher>(world_, world_->users().size(), route));
  world_->AddConsumer(kMirroredDurable);
  world_->AddConsumer(kMirroredTransient);
  world_->AddConsumer(kRetyped,
                      std::make_unique<ClassicApplication>(world_, world_->users().size()));
  if (mirrors_existing_queues) {
    world_->timeline().Run(Milliseconds(500));  // The queues get their first messages.
    SetFirstPolicies();
  }
  for (const char* const name : kMirroredQueues) {
    const auto is_mirrored = [this, name] {
      return HasItsReplicas(name) && FindQueue(name)->members.size() >= 3;
    };
    if (!Await("MirroredQueuesHaveReplicas", fmt::format("queue {} lacks some", name), is_mirrored))
      return false;
  }
  ChangeForEver();
  return true;
}

void MirrorOperator::ChangeForEver() {
  const Duration pause = seed_runs::DrawAround(rng_, kMirrorChangeEvery);
  world_->timeline().In(pause, kMirrorChangeLabel, [this] {
    if (!is_changing_) return;
    ChangeForEver();
    const std::shared_ptr<BrokerProcess> process = world_->AnyReady(rng_);
    if (process == nullptr) return;
    if (rng_.OneIn(2)) {
      ++type_changes_;
      const auto type = rng_.OneIn(3) ? cluster::QueueType::kClassic : cluster::QueueType::kQuorum;
      return World::Submit(*process, cluster::ChangeQueueType{"/", kRetyped, type}, nullptr);
    }
    ++policy_changes_;
    const std::string queue = kMirroredQueues[rng_.Below(kMirroredQueues.size())];
    const bool needs_replicas = queue == kMirroredTransient || world_->setup().MayLose();
    World::Submit(*process,
                  DrawPolicy(queue, needs_replicas ? Replicas::kThreeOrMore : Replicas::kAny),
                  nullptr);
  });
}

void MirrorOperator::CheckLossOfANode() {
  for (const char* const name : kMirroredQueues) {
    const std::string otherwise = fmt::format("queue {} is gone, or has other replicas", name);
    if (!Await("MirroredQueuesHaveReplicas", otherwise, [&] { return HasItsReplicas(name); }))
      return;
  }
  // A replica that has lost data needs all others. The last mode may stop the remaining nodes.
  const BrokerSetup& setup = world_->setup();
  if (setup.MayLose() || setup.partitions.mode == cluster::PartitionMode::kPauseIfAllDown) return;
  std::vector<std::string> replicated;
  for (const char* const name : kMirroredQueues) {
    const cluster::Queue* const queue = FindQueue(name);
    if (queue != nullptr && queue->members.size() >= 3) replicated.emplace_back(name);
  }
  const cluster::Queue* const transient = FindQueue(kMirroredTransient);
  if (transient == nullptr)
    return world_->timeline().Violated("MirroredQueuesStay", "the non-durable queue is gone");
  const NodeId home = transient->members.front();
  world_->SuspendFaults();
  world_->timeline().Run(Seconds(2));  // New replicas learn that they may vote.
  for (const auto& node : world_->nodes()) {
    if (node->id() == home) node->CutPower(0);
  }
  world_->timeline().Run(kLossOfNodeLasts);
  for (const std::string& name : replicated) {
    const uint64_t before = world_->ledger().confirmed();
    User* const probe = world_->Add(std::make_unique<RoutePublisher>(
        world_, world_->users().size(), RoutePublisher::Route{"", name, {name}}));
    const auto has_confirmed = [&] {
      if (world_->ledger().confirmed() == before) return false;
      probe->Finish();
      return probe->IsDone() && FindQueue(name) != nullptr;
    };
    const std::string otherwise =
        fmt::format("without n{}, queue {} is gone or confirms nothing", home.value(), name);
    if (!Await("MirroredQueuesStay", otherwise, has_confirmed)) return;
  }
}

}  // namespace warren::broker_sim
