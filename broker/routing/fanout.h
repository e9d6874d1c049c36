// FanoutRouter: routes messages to all bindings, for fanout and x-recent-history exchanges.
#pragma once

#include "broker/routing/destination_set.h"
#include "broker/routing/route_input.h"
#include "broker/routing/route_scratch.h"
#include "cluster/catalog/records/records.h"

namespace warren::broker {

class FanoutRouter {
 public:
  void Add(const cluster::Binding&, Destination destination) { all_.Add(destination); }
  void Remove(const cluster::Binding&, Destination destination) { all_.Remove(destination); }
  void Route(const RouteInput&, RouteScratch* scratch) const {
    all_.ForEach([&](Destination destination) { scratch->destinations.Add(destination); });
  }

 private:
  DestinationSet all_;
};

}  // namespace warren::broker
