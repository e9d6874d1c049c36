#include "chaos/links/definitions.h"

#include <utility>

#include "cluster/parameters/upstream.h"
#include "fmt/format.h"
#include "shovel/shovels.h"

namespace warren::link_sim {
namespace {

constexpr uint64_t kFirstPrefetch = 20;

void AddQueue(const LinkSetup& setup, const char* vhost, const char* name, cluster::Batch* batch) {
  cluster::DeclareQueue declare;
  declare.vhost = vhost;
  declare.name = name;
  declare.default_type = cluster::QueueType::kQuorum;
  for (uint64_t i = 0; i < 3; ++i) {
    declare.members.emplace_back((batch->steps.size() + i) % setup.cluster.nodes + 1);
  }
  declare.home_incarnation = replication::Incarnation(1);
  batch->steps.emplace_back(std::move(declare));
}

}  // namespace

cluster::PutParameter ShovelOf(const LinkSetup& setup, const char* name, uint64_t prefetch) {
  const bool is_early = setup.planted_bug == PlantedBug::kAckBeforeConfirm;
  return {{.vhost = "/",
           .component = shovel::kComponent,
           .name = name,
           .value_json = fmt::format(
               R"({{"src-uri": "amqp://", "src-queue": "{0}", "src-prefetch-count": {1},
                    "dest-uri": "amqp://guest:guest@any/{2}", "dest-queue": "{0}",
                    "ack-mode": "{3}"}})",
               name, prefetch, kFar, is_early ? "on-publish" : "on-confirm")}};
}

cluster::PutParameter UpstreamOf(uint64_t prefetch) {
  return {{.vhost = kFar,
           .component = cluster::kUpstreamComponent,
           .name = "near",
           .value_json = fmt::format(
               R"({{"uri": "amqp://guest:guest@any/%2F", "prefetch-count": {}}})", prefetch)}};
}

cluster::Batch FirstDefinitions(const LinkSetup& setup) {
  cluster::Batch batch;
  cluster::PutVhost far;
  far.name = kFar;
  batch.steps.emplace_back(std::move(far));
  batch.steps.emplace_back(cluster::PutPermission{
      {.user = "guest", .vhost = kFar, .configure = ".*", .write = ".*", .read = ".*"}});
  for (const char* const vhost : {"/", kFar}) {
    for (const char* const name : kShovels) AddQueue(setup, vhost, name, &batch);
    AddQueue(setup, vhost, kFederatedQueue, &batch);
    cluster::DeclareExchange exchange;
    exchange.vhost = vhost;
    exchange.name = kFederatedExchange;
    exchange.type = "fanout";
    batch.steps.emplace_back(std::move(exchange));
  }
  AddQueue(setup, kFar, kCopiedQueue, &batch);
  cluster::AddBinding add;
  add.binding.vhost = kFar;
  add.binding.source = kFederatedExchange;
  add.binding.destination = kCopiedQueue;
  batch.steps.emplace_back(std::move(add));
  for (const char* const name : kShovels) {
    batch.steps.emplace_back(ShovelOf(setup, name, kFirstPrefetch));
  }
  batch.steps.emplace_back(UpstreamOf(kFirstPrefetch));
  batch.steps.emplace_back(cluster::PutPolicy{
      .policy = {.vhost = kFar,
                 .name = "federate",
                 .pattern = fmt::format("^({}|{})$", kFederatedQueue, kFederatedExchange),
                 .definition = {{"federation-upstream", "near"}}}});
  return batch;
}

}  // namespace warren::link_sim
