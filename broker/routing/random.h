// x-random exchanges select a random destination, x-local-random ones a random queue on this node.
#pragma once

#include "absl/functional/function_ref.h"

#include "broker/routing/members.h"
#include "broker/routing/route_input.h"
#include "broker/routing/route_scratch.h"
#include "cluster/catalog/records/records.h"

namespace warren::broker {

class RandomRouter {
 public:
  void Add(const cluster::Binding& binding, Destination destination) {
    members_.Add(binding, destination);
  }
  void Remove(const cluster::Binding& binding, Destination destination) {
    members_.Remove(binding, destination);
  }
  void Route(const RouteInput& input, RouteScratch* scratch) const;
  // Selects among the destinations for which `is_local` returns true, with equal probability; none
  // if there are none.
  void RouteLocal(const RouteInput& input, absl::FunctionRef<bool(Destination)> is_local,
                  RouteScratch* scratch) const;

 private:
  Members members_;
};

}  // namespace warren::broker
