// x-modulus-hash exchanges: the routing key's hash modulo the number of destinations selects one.
// Binding keys are ignored.
#pragma once

#include "broker/routing/members.h"
#include "broker/routing/route_input.h"
#include "broker/routing/route_scratch.h"
#include "cluster/catalog/records/records.h"

namespace warren::broker {

// A key keeps its destination while the bindings are unchanged. Any change moves nearly all keys.
class ModulusHashRouter {
 public:
  void Add(const cluster::Binding& binding, Destination destination) {
    members_.Add(binding, destination);
  }
  void Remove(const cluster::Binding& binding, Destination destination) {
    members_.Remove(binding, destination);
  }
  void Route(const RouteInput& input, RouteScratch* scratch) const;

 private:
  Members members_;
};

}  // namespace warren::broker
