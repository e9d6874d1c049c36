#include "shovel/shovels.h"

#include <span>
#include <utility>

#include "absl/strings/str_cat.h"

#include "amqp/uri.h"
#include "broker/routing/stable_hash.h"
#include "broker/settings/cluster_name.h"
#include "cluster/catalog/records/federation_name.h"
#include "cluster/definitions/table_json.h"
#include "cluster/parameters/shovel.h"
#include "links/amqp10/translated_channel.h"
#include "links/stream_position.h"
#include "shovel/shovel_logic.h"

namespace warren::shovel {
namespace {

// Returns LinkSpec::revision. The revision contains the user, because the shovel must restart with
// other permissions if another user defines it. Each worker has a copy, so the value is hashed.
std::string RevisionOf(const cluster::Parameter& parameter) {
  return absl::StrCat(parameter.user, "\n", broker::StableHash(parameter.value_json));
}

decltype(links::LinkSpec::make_logic) MakerOf(ShovelLogic::Purpose purpose) {
  return [purpose](const std::shared_ptr<const links::LinkData>& data) {
    return std::make_unique<ShovelLogic>(std::static_pointer_cast<const ShovelData>(data), purpose);
  };
}

// The id may be this cluster's own, which the other site uses since a switchover.
bool HasInheritedId(const broker::Topology& topology) {
  return topology.FindGlobalParameter(cluster::kLinkIdParameter) != nullptr;
}

bool IsLocal(const cluster::ShovelEnd& end) {
  for (size_t i = 0; i < end.uris.size(); ++i) {
    const absl::StatusOr<amqp::Uri> uri = amqp::ParseUri(end.uris[i].Reveal());
    if (!uri.ok() || !uri->host.empty()) return false;
  }
  return true;
}

// Adds a link for each worker.
void AddLinks(const ShovelData& shovel, const std::string& revision,
              std::vector<links::LinkSpec>* specs) {
  links::LinkSpec spec;
  spec.id = {.component = kComponent, .vhost = shovel.vhost, .name = shovel.name};
  spec.title = absl::StrCat("Shovel ", shovel.name);
  spec.source = {.uris = shovel.keys.source.uris, .user = shovel.user};
  spec.destination = {.uris = shovel.keys.destination.uris, .user = shovel.user};
  spec.destination.is_http = shovel.keys.destination.protocol == cluster::kHttpProtocol;
  using links::Translation;
  if (shovel.keys.source.is_amqp10())
    spec.source.amqp10 =
        std::make_shared<Translation>(Translation{.role = Translation::Role::kSource});
  if (const cluster::ShovelEnd& to = shovel.keys.destination; to.is_amqp10())
    spec.destination.amqp10 = std::make_shared<Translation>(
        Translation{Translation::Role::kDestination, *to.queue, shovel.keys.edits});
  spec.reconnect_delay = absl::Seconds(shovel.keys.reconnect_delay_seconds);
  spec.is_node_local = shovel.type == kStatic;
  ShovelData in_any_cluster = shovel;
  in_any_cluster.cluster_id.clear();
  spec.family = FamilyOf(in_any_cluster).value_or("");
  const amqp::Table arguments =
      cluster::TableFromJson(shovel.keys.consumer_arguments).value_or(amqp::Table());
  spec.stream = links::StreamPosition::HashOf(
      shovel.keys.source.queue.value_or(OwnQueueName(shovel)), arguments.Find("x-stream-offset"));
  spec.is_paused = shovel.keys.is_paused;
  spec.workers = shovel.keys.workers;
  spec.revision = revision;
  spec.data = std::make_shared<ShovelData>(shovel);
  spec.make_logic = MakerOf(ShovelLogic::Purpose::kRun);
  spec.source_objects = OwnQueueName(shovel);
  if (shovel.has_inherited_id && !IsLocal(shovel.keys.source))
    spec.inherited_id = shovel.cluster_id;
  if (!spec.source_objects.empty()) {
    // A clone has its links paused, and must not delete the queue of the original.
    if (spec.inherited_id.empty() || !spec.is_paused)
      spec.removal = links::CleanupOf(spec, MakerOf(ShovelLogic::Purpose::kRemove));
    spec.retirement = links::CleanupOf(spec, MakerOf(ShovelLogic::Purpose::kRetire));
  }
  for (uint32_t worker = 0; worker < shovel.keys.workers; ++worker) {
    spec.id.worker = worker;
    specs->push_back(spec);
  }
}

}  // namespace

std::vector<links::LinkSpec> DynamicShovels(const broker::Topology& topology,
                                            const std::string& cluster_name,
                                            const base::Logger& log) {
  std::vector<links::LinkSpec> specs;
  ShovelData shovel;
  shovel.cluster_name = cluster_name;
  shovel.cluster_id = broker::ClusterIdOfLinks(topology);
  shovel.has_inherited_id = HasInheritedId(topology);
  topology.ForEachVhost([&](const broker::VhostView& vhost) {
    vhost.ForEachParameter(kComponent, [&](const cluster::Parameter& parameter) {
      absl::StatusOr<cluster::ShovelKeys> keys = cluster::ParseShovel(parameter);
      if (!keys.ok()) {  // Possible only if a newer version of Warren has stored the parameter.
        return log.Error("shovel.invalid", {{"vhost", parameter.vhost},
                                            {"shovel", parameter.name},
                                            {"why", keys.status().ToString()}});
      }
      shovel.vhost = parameter.vhost;
      shovel.name = parameter.name;
      shovel.keys = *std::move(keys);
      shovel.user = parameter.user;
      AddLinks(shovel, RevisionOf(parameter), &specs);
      for (links::LinkSpec& spec : std::span(specs).last(shovel.keys.workers))
        spec.birth = vhost.BirthOf(parameter);
    });
  });
  return specs;
}

Shovels::Shovels(broker::Broker* broker, std::string cluster_name,
                 std::vector<StaticShovel> static_shovels, base::Logger log)
    : broker_(*broker),
      cluster_name_(std::move(cluster_name)),
      static_shovels_(std::move(static_shovels)),
      log_(std::move(log)) {}

std::vector<links::LinkSpec> Shovels::List(
    const std::shared_ptr<const broker::Topology>& topology) {
  ShovelData shovel;
  shovel.cluster_name = broker::ClusterName(*topology, cluster_name_);
  shovel.cluster_id = broker::ClusterIdOfLinks(*topology);
  shovel.has_inherited_id = HasInheritedId(*topology);
  shovel.type = kStatic;
  std::vector<links::LinkSpec> specs = DynamicShovels(*topology, shovel.cluster_name, log_);
  const bool are_paused =
      topology->FindGlobalParameter(cluster::kStaticShovelsPausedParameter) != nullptr;
  for (const StaticShovel& configured : static_shovels_) {
    shovel.name = configured.name;
    shovel.keys = configured.keys;
    shovel.keys.is_paused |= are_paused;
    AddLinks(shovel, are_paused ? "paused" : "", &specs);
    if (!shovel.has_inherited_id || !FamilyOf(shovel)) continue;
    // This node's position from an earlier epoch is stale, because the other site ran the shovel.
    for (links::LinkSpec& spec : std::span(specs).last(shovel.keys.workers))
      spec.period = absl::StrCat("\n", topology->site().epoch);
  }
  return specs;
}

bool Shovels::OnFinished(const links::LinkSpec& link) {
  if (link.id.component != kComponent) return true;
  const std::shared_ptr<const broker::Topology> topology = broker_.topology();
  const broker::VhostView* const vhost = topology->FindVhost(link.id.vhost);
  const cluster::Parameter* const parameter =
      vhost == nullptr ? nullptr : vhost->FindParameter(kComponent, link.id.name);
  // The finished shovel may have been replaced by a new one with the same name.
  if (parameter == nullptr || RevisionOf(*parameter) != link.revision) return true;
  const absl::Status deleted =
      broker_.Submit(cluster::DeleteParameter{.vhost = link.id.vhost,
                                              .component = kComponent,
                                              .name = link.id.name,
                                              .expected_json = parameter->value_json});
  if (deleted.ok() || absl::IsAborted(deleted)) return true;
  log_.Error("shovel.not_deleted",
             {{"vhost", link.id.vhost}, {"shovel", link.id.name}, {"why", deleted.ToString()}});
  return false;
}

}  // namespace warren::shovel
