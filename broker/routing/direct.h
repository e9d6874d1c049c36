// direct exchanges: the binding key must be equal to the routing key.
#pragma once

#include <string>

#include "base/containers/persistent_map.h"
#include "broker/routing/destination_set.h"
#include "broker/routing/route_input.h"
#include "broker/routing/route_scratch.h"
#include "cluster/catalog/records/records.h"

namespace warren::broker {

// All routers are values with these functions. Copies share memory, and the cost of adding or
// removing a binding does not depend on the number of bindings.
class DirectRouter {
 public:
  void Add(const cluster::Binding& binding, Destination destination) {
    by_key_.Edit(binding.key).Add(destination);
  }
  void Remove(const cluster::Binding& binding, Destination destination);
  void Route(const RouteInput& input, RouteScratch* scratch) const;

 private:
  base::PersistentMap<std::string, DestinationSet> by_key_;
};

}  // namespace warren::broker
