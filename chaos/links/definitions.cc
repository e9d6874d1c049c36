#include "chaos/links/definitions.h"

#include <utility>

#include "cluster/parameters/upstream.h"
#include "fmt/format.h"
#include "shovel/shovels.h"

namespace warren::link_sim {
namespace {

constexpr uint64_t kFirstPrefetch = 20;
constexpr uint64_t kPrefetchMax = 50;
constexpr char kUnreadQueue[] = "unread";  // Bound to kExchange; has no consumer.
constexpr char kUser[] = "link";           // At the destination; also its password.
constexpr char kSource[] = "amqp://guest:guest@source";
constexpr char kDestination[] = "amqp://link:link@destination";

void AddQueue(size_t nodes, const std::string& name, amqp::Table arguments, cluster::Batch* batch) {
  cluster::DeclareQueue declare;
  declare.vhost = "/";
  declare.name = name;
  declare.arguments = std::move(arguments);
  declare.default_type = cluster::QueueType::kQuorum;
  for (uint64_t i = 0; i < 3; ++i)
    declare.members.emplace_back((batch->steps.size() + i) % nodes + 1);
  declare.home_incarnation = replication::Incarnation(1);
  batch->steps.emplace_back(std::move(declare));
}

cluster::DeclareExchange ExchangeOf(const char* name) {
  cluster::DeclareExchange exchange;
  exchange.vhost = "/";
  exchange.name = name;
  exchange.type = "fanout";
  return exchange;
}

cluster::AddBinding BindingOf(const char* exchange, const char* queue) {
  cluster::AddBinding add;
  add.binding.vhost = "/";
  add.binding.source = exchange;
  add.binding.destination = queue;
  return add;
}

// A new prefetch count restarts the link. `from`: "queue" or "exchange".
cluster::PutParameter ShovelOf(const LinkSetup& setup, std::string_view name, const char* from,
                               std::string_view object, uint64_t prefetch) {
  const char* const mode = setup.planted_bug == PlantedBug::kAckBeforeConfirm
                               ? R"("ack-mode": "on-publish")"
                               : R"("refused-queue": "refused")";
  return {{.vhost = "/",
           .component = shovel::kComponent,
           .name = std::string(name),
           .value_json = fmt::format(
               R"({{"src-uri": "{}", "src-{}": "{}", "src-prefetch-count": {}, "dest-uri": "{}",
                    "dest-queue": "{}", "dest-queue-args": {{"x-queue-type": "quorum"}}, {}}})",
               name == kShovels[0] ? "amqp://" : kSource, from, object, prefetch, kDestination,
               name, mode)}};
}

cluster::PutParameter QueueShovel(const LinkSetup& setup, const char* name, uint64_t prefetch) {
  return ShovelOf(setup, name, "queue", name, prefetch);
}

cluster::PutParameter UpstreamOf(uint64_t prefetch) {
  return {
      {.vhost = "/",
       .component = cluster::kUpstreamComponent,
       .name = "source",
       .value_json = fmt::format(R"({{"uri": "{}", "prefetch-count": {}}})", kSource, prefetch)}};
}

cluster::PutPermission PermissionOf(const char* write) {
  return {{.user = kUser, .vhost = "/", .configure = ".*", .write = write, .read = ".*"}};
}

// The queue refuses all messages that no consumer takes at once.
cluster::PutPolicy FullQueue(const char* queue) {
  return {.policy = {.vhost = "/",
                     .name = "full",
                     .pattern = fmt::format("^{}$", queue),
                     .definition = {{"max-length", 0}, {"overflow", "reject-publish"}}}};
}

cluster::DeleteParameter DeleteShovel(const char* name) {
  return {.vhost = "/", .component = shovel::kComponent, .name = name};
}

}  // namespace

std::vector<std::string> ConsumedQueues() {
  std::vector<std::string> queues = {kFederatedQueue, kCopiedQueue, kExchangeShovel};
  queues.insert(queues.end(), kShovels.begin(), kShovels.end());
  return queues;
}

cluster::Batch SourceDefinitions(const LinkSetup& setup) {
  cluster::Batch batch;
  amqp::Table arguments;
  if (setup.delivery_limit) arguments.Set("x-delivery-limit", *setup.delivery_limit);
  for (const char* const name : kShovels) AddQueue(setup.source.nodes, name, arguments, &batch);
  AddQueue(setup.source.nodes, kFederatedQueue, arguments, &batch);
  AddQueue(setup.source.nodes, "refused", {}, &batch);
  batch.steps.emplace_back(ExchangeOf(kExchange));
  batch.steps.emplace_back(ExchangeOf(kUnstable));
  batch.steps.emplace_back(QueueShovel(setup, kShovels[0], kFirstPrefetch));
  return batch;
}

cluster::Batch DestinationDefinitions(const LinkSetup& setup) {
  cluster::Batch batch;
  cluster::PutUser user;
  user.name = kUser;
  user.password = *cluster::HashPassword(base::Secret(kUser), cluster::HashAlgorithm::kSha256, {});
  batch.steps.emplace_back(std::move(user));
  batch.steps.emplace_back(PermissionOf(".*"));
  for (const std::string& name : ConsumedQueues())
    AddQueue(setup.destination.nodes, name, {}, &batch);
  batch.steps.emplace_back(ExchangeOf(kExchange));
  batch.steps.emplace_back(ExchangeOf(kUnstable));
  batch.steps.emplace_back(BindingOf(kExchange, kCopiedQueue));
  AddQueue(setup.destination.nodes, kUnreadQueue, {}, &batch);
  batch.steps.emplace_back(BindingOf(kExchange, kUnreadQueue));
  batch.steps.emplace_back(BindingOf(kUnstable, kCopiedQueue));
  batch.steps.emplace_back(QueueShovel(setup, kShovels[1], kFirstPrefetch));
  batch.steps.emplace_back(QueueShovel(setup, kShovels[2], kFirstPrefetch));
  batch.steps.emplace_back(ShovelOf(setup, kExchangeShovel, "exchange", kExchange, kFirstPrefetch));
  batch.steps.emplace_back(ShovelOf(setup, kUnstable, "exchange", kUnstable, kFirstPrefetch));
  batch.steps.emplace_back(UpstreamOf(kFirstPrefetch));
  batch.steps.emplace_back(
      cluster::PutPolicy{.policy = {.vhost = "/",
                                    .name = "federate",
                                    .pattern = fmt::format("^({}|{})$", kExchange, kUnstable),
                                    .apply_to = cluster::ApplyTo::kExchanges,
                                    .definition = {{"federation-upstream", "source"}}}});
  batch.steps.emplace_back(
      cluster::PutPolicy{.policy = {.vhost = "/",
                                    .name = "federate-queue",
                                    .pattern = fmt::format("^{}$", kFederatedQueue),
                                    .definition = {{"federation-upstream", "source"}}}});
  return batch;
}

// Links from exchanges are never deleted, because that would delete the messages that wait for
// them.
Change DrawChange(const LinkSetup& setup, base::Rng& rng) {
  const char* const name = kShovels[rng.Below(kShovels.size())];
  const uint64_t prefetch = rng.Between(1, kPrefetchMax);
  switch (rng.Below(11)) {
    case 0:
      return {QueueShovel(setup, name, prefetch), name == kShovels[0]};
    case 1:
      return {UpstreamOf(prefetch)};
    case 2:
      return {ShovelOf(setup, kExchangeShovel, "exchange", kExchange, prefetch)};
    case 3:
      return {DeleteShovel(kShovels[1])};
    case 4:
      return {ShovelOf(setup, kUnrelatedShovel, "queue", kUnrelatedShovel, prefetch)};
    case 5:
      return {DeleteShovel(kUnrelatedShovel)};
    case 6:
      return {PermissionOf("^$")};
    case 7:
      return {FullQueue(name)};
    case 8:
      return {FullQueue(kUnreadQueue)};
    case 9:
      return {cluster::DeleteQueue{.vhost = "/", .name = kUnstable, .group = {}}};
    default:
      return {cluster::Batch{{cluster::DeleteExchange{.vhost = "/", .name = kUnstable},
                              ExchangeOf(kUnstable)}},
              true};
  }
}

std::vector<cluster::Command> Repairs(const LinkSetup& setup, const broker::Topology& destination) {
  std::vector<cluster::Command> repairs = {PermissionOf(".*"), FullQueue("none")};
  if (destination.FindVhost("/")->FindParameter(shovel::kComponent, kShovels[1]) == nullptr) {
    repairs.emplace_back(QueueShovel(setup, kShovels[1], kPrefetchMax));
  }
  return repairs;
}

}  // namespace warren::link_sim
