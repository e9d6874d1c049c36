// Finds the losses that the changes of the catalog reveal.
#pragma once

#include <span>

#include "broker/accounting/loss_ledger.h"
#include "broker/topology/topology.h"
#include "cluster/catalog/records/change.h"
#include "cluster/catalog/state.h"

namespace warren::broker {

struct ThisProcess {
  cluster::NodeId node;
  cluster::Incarnation incarnation;
};

// Opens and closes the vhosts of the ledger, and adds the queues that were lost with a node, each
// recovery of a majority and each failover. All nodes do that, so that the entries outlast any of
// them. `before` is the topology without the changes; `state` has them.
void FollowLosses(const Topology& before, const cluster::State& state,
                  std::span<const cluster::Change> changes, const ThisProcess& process,
                  LossLedger* ledger);

}  // namespace warren::broker
