#include "broker/settings/bootstrap_check.h"

#include <memory>
#include <optional>
#include <vector>

#include "base/status_macros.h"
#include "broker/settings/bootstrap.h"
#include "broker/topology/topology.h"
#include "cluster/catalog/catalog.h"
#include "replication/transport/hello.h"

namespace warren::broker {

absl::Status CheckBootstrap(const BrokerConfig& config) {
  BrokerConfig alone = config;
  alone.cluster = {};
  const CatalogWriter writer({.config = &alone,
                              .new_salt = [] { return cluster::Salt(); },
                              .members = [] { return std::vector{cluster::NodeId(1)}; },
                              .node = cluster::NodeId(1),
                              .incarnation = cluster::Incarnation(1),
                              .logger = {}});
  Bootstrap bootstrap(&writer);
  cluster::Catalog catalog;
  std::vector<cluster::Change> changes;
  catalog.Apply(cluster::SetClusterSettings{{.protocol = replication::kProtocolMax}}, &changes);
  changes.clear();
  catalog.Describe(&changes);
  std::shared_ptr<const Topology> topology = Topology::Empty()->With(changes);
  while (true) {
    WARREN_ASSIGN_OR_RETURN(const std::optional<CatalogStep> step, bootstrap.Next(*topology));
    if (!step) return absl::OkStatus();
    changes.clear();
    WARREN_RETURN_IF_ERROR(writer.Check(*step, catalog.Apply(step->command, &changes)));
    topology = topology->With(changes);
  }
}

}  // namespace warren::broker
