#include "broker/catalog/migrating_queues.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/back_off.h"
#include "cluster/parameters/migration.h"

namespace warren::broker {
namespace {

constexpr absl::Duration kRedeclarationPauseMax = absl::Minutes(1);

bool HasMigration(const cluster::VhostContent& vhost) {
  return vhost.parameters.contains(
      std::pair<std::string, std::string>("federation-upstream", cluster::kMigrationParameter));
}

}  // namespace

std::optional<cluster::Batch> RedeclarationOf(const cluster::VhostContent& vhost,
                                              const cluster::Queue& queue, cluster::NodeId home,
                                              cluster::Incarnation incarnation) {
  if (!queue.auto_delete || queue.owner || queue.name.starts_with("amq.")) return std::nullopt;
  if (!HasMigration(vhost)) return std::nullopt;
  cluster::Batch batch;
  batch.steps.emplace_back(cluster::DeclareQueue{.vhost = queue.vhost,
                                                 .name = queue.name,
                                                 .durable = false,
                                                 .auto_delete = true,
                                                 .exclusive = std::nullopt,
                                                 .arguments = queue.arguments.Unpack(),
                                                 .members = {home},
                                                 .home_incarnation = incarnation,
                                                 .user = queue.user,
                                                 .if_exists = cluster::IfExists::kKeep});
  for (const auto& binding :
       vhost.bindings.ToDestination(cluster::DestinationKind::kQueue, queue.name)) {
    const cluster::Exchange& source = *vhost.exchanges.at(binding->source);
    if (source.auto_delete || !source.durable) {  // It may end with the queue or the node.
      batch.steps.emplace_back(cluster::DeclareExchange{.vhost = source.vhost,
                                                        .name = source.name,
                                                        .type = source.type,
                                                        .durable = source.durable,
                                                        .auto_delete = source.auto_delete,
                                                        .internal = source.internal,
                                                        .arguments = source.arguments.Unpack(),
                                                        .user = source.user,
                                                        .if_exists = cluster::IfExists::kKeep});
    }
    batch.steps.emplace_back(cluster::AddBinding{*binding});
  }
  return batch;
}

void Redeclare(cluster::Batch batch, CatalogHost* catalog, replication::Shard* shard,
               absl::Duration retry_after) {
  const auto& queue = std::get<cluster::DeclareQueue>(batch.steps.front());
  if (catalog->catalog() == nullptr) return;
  const auto& vhosts = catalog->catalog()->state().vhosts();
  const auto vhost = vhosts.find(queue.vhost);
  if (vhost == vhosts.end() || !HasMigration(vhost->second)) return;
  const base::Logger log =
      shard->LoggerOf(kCatalogGroup).With({{"vhost", queue.vhost}, {"queue", queue.name}});
  catalog->SubmitHere(batch, [=](const cluster::Outcome& outcome) mutable {
    if (!outcome.error) return;
    log.Warning("migration.queue_not_declared", {{"why", outcome.error->text}});
    // The exchange of a binding was deleted meanwhile.
    if (outcome.error->code == amqp::ReplyCode::kNotFound && outcome.step > 0 &&
        outcome.step < batch.steps.size())
      batch.steps.erase(batch.steps.begin() + static_cast<ptrdiff_t>(outcome.step));
    shard->CallAt(shard->Now() + retry_after, [=] {
      Redeclare(batch, catalog, shard, base::Doubled(retry_after, 1, kRedeclarationPauseMax));
    });
  });
}

}  // namespace warren::broker
