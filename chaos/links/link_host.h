// LinkHost: the links of one simulated process.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <vector>

#include "base/rng.h"
#include "chaos/broker/world.h"
#include "chaos/links/link_connection.h"
#include "chaos/links/setup.h"
#include "federation/provider.h"
#include "links/supervisor/link_lease.h"
#include "links/supervisor/link_set.h"

namespace warren::link_sim {

struct Clusters {
  broker_sim::World* source = nullptr;       // The host "source" in URIs.
  broker_sim::World* destination = nullptr;  // The host "destination".
};

// Runs the real LinkSet with simulated timers and connections, where links::LinkSupervisor uses
// threads and sockets. Call only IsAlive() and the destructor after the process has ended.
class LinkHost {
 public:
  // Requires: the broker of `node`, a node of `world`, is ready. All must outlive the host.
  LinkHost(const LinkSetup* setup, Clusters clusters, broker_sim::World* world, Node* node);
  LinkHost(const LinkHost&) = delete;
  LinkHost& operator=(const LinkHost&) = delete;
  ~LinkHost();

  bool IsAlive() const { return node_.IsUp() && node_.life() == life_; }
  // Returns the links that this process runs or connects. Returns none if the process is paused and
  // until it has noticed the end of the pause.
  std::vector<links::LinkId> Active() const;
  std::vector<links::LinkStatus> List() const { return links_.List(); }
  void CutAnyConnection();

 private:
  links::LinkPlatform Platform();
  void Post(base::Callback<void()> task);
  void RunPosted();
  void Connect(const links::Target& target, amqp::client::Connection::OnOpened opened);
  void Tick();
  void ReadDefinitions();
  std::vector<NodeId> Nodes() const;

  const LinkSetup& setup_;
  const Clusters clusters_;
  broker_sim::World& world_;
  Node& node_;
  const uint64_t life_;
  broker_sim::BrokerProcess& process_;
  base::Rng rng_;
  federation::FederationProvider federation_;
  links::LinkLease lease_;
  links::LinkSet links_;
  std::optional<uint64_t> seen_version_;
  Time ticked_at_;
  std::deque<base::Callback<void()>> posted_;
  std::vector<std::shared_ptr<LinkConnection>> connections_;
};

}  // namespace warren::link_sim
