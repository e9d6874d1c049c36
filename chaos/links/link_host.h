// LinkHost: the links of one simulated process. Replaces links::LinkSupervisor.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "base/rng.h"
#include "chaos/broker/world.h"
#include "chaos/links/setup.h"
#include "chaos/links/simulated_run.h"
#include "federation/provider.h"
#include "links/assignment.h"
#include "links/link_lease.h"

namespace warren::link_sim {

// Reads the definitions, renews the lease, and starts and stops links at the same interval as the
// real supervisor. Call only IsAlive() and the destructor after the process has ended.
class LinkHost {
 public:
  // Requires: the node's broker is ready. The arguments must outlive the host.
  LinkHost(const LinkSetup* setup, broker_sim::World* world, Node* node);
  LinkHost(const LinkHost&) = delete;
  LinkHost& operator=(const LinkHost&) = delete;

  bool IsAlive() const { return node_.IsUp() && node_.life() == life_; }
  // Returns the links that this process runs or connects. Returns none if the process is paused and
  // until it has noticed the end of the pause.
  std::vector<links::LinkId> Active() const;
  size_t CountRunning() const;
  void CutAnyConnection();

 private:
  struct Slot {
    links::LinkSpec spec;
    std::unique_ptr<SimulatedRun> run;
  };

  void Tick();
  void ReadDefinitions();
  std::vector<NodeId> Nodes() const;
  void Apply();
  void Keep(const links::LinkSpec& spec);
  void Retire(std::unique_ptr<SimulatedRun> run);

  const LinkSetup& setup_;
  broker_sim::World& world_;
  Node& node_;
  const uint64_t life_;
  broker_sim::BrokerProcess& process_;
  base::Rng rng_;
  federation::FederationProvider federation_;
  links::LinkLease lease_;
  links::Assignment assignment_;
  std::optional<uint64_t> seen_version_;
  std::map<links::LinkId, links::LinkSpec> defined_;
  Time ticked_at_;
  std::map<links::LinkId, Slot> slots_;
  // Ended runs with the time of their destruction. They close their connections until then.
  std::deque<std::pair<Time, std::unique_ptr<SimulatedRun>>> retired_;
};

}  // namespace warren::link_sim
