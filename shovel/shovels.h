#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/logging/logger.h"
#include "broker/broker.h"
#include "cluster/parameters/shovel.h"
#include "links/supervisor/link_supervisor.h"

namespace warren::shovel {

inline constexpr char kComponent[] = "shovel";

// A shovel from the configuration of this node.
struct StaticShovel {
  std::string name;
  cluster::ShovelKeys keys;
};

// Returns the links of the cluster's dynamic shovels, and logs invalid definitions.
std::vector<links::LinkSpec> DynamicShovels(const broker::Topology& topology,
                                            const std::string& cluster_name,
                                            const base::Logger& log);

// Provides the links of all shovels: the dynamic shovels of the cluster (runtime parameters of the
// component "shovel"), and the static shovels in the configuration file of this node.
//
// Threads: see LinkProvider.
class Shovels final : public links::LinkProvider {
 public:
  // `cluster_name`: the name in the configuration file. Used only while the catalog contains no
  // cluster name.
  Shovels(broker::Broker* broker, std::string cluster_name,
          std::vector<StaticShovel> static_shovels, base::Logger log);

  std::vector<links::LinkSpec> List(
      const std::shared_ptr<const broker::Topology>& topology) override;
  bool OnFinished(const links::LinkSpec& link) override;

 private:
  broker::Broker& broker_;
  const std::string cluster_name_;
  const std::vector<StaticShovel> static_shovels_;
  const base::Logger log_;
};

}  // namespace warren::shovel
