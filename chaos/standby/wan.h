// Wan: the network between the two sites, and the SitePlatform of their processes.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/rng.h"
#include "broker/standby/host/site_host.h"
#include "chaos/broker/world.h"
#include "chaos/standby/setup.h"

namespace warren::standby_sim {

using broker_sim::BrokerProcess;
using broker_sim::World;
using Worlds = std::array<World*, 2>;

std::vector<std::string> AddressesOf(Side side, const StandbySetup& setup);
// Requires: the process has been ready.
broker::SiteHost& SiteHostOf(BrokerProcess& process);

// Like TCP, a connection delivers a prefix of its messages. If a process ends, the other end may
// never be told. Must be destroyed before the worlds, whose timelines must not run afterwards.
class Wan {
 public:
  Wan(const WanSetup& setup, Worlds worlds);
  ~Wan();

  // Call after each pass. Begins the node's SiteHost when its process serves.
  void LookAt(Side side, Node& node);
  bool HasBegun(Side side, const Node& node) { return begun_[{side, node.id()}] == node.life(); }

  void StartFaults();
  void CalmDown();
  void SetCalm(bool is_calm) { is_calm_ = is_calm; }  // A calm link is fast, and has no faults.
  // While the link is severed, nothing arrives, and neither end is told.
  void SetSevered(bool is_severed) { is_severed_ = is_severed; }
  uint64_t faults() const { return faults_; }

 private:
  struct End;
  class Link;
  using EndPointer = std::shared_ptr<End>;

  node_sim::Timeline& TimelineOf(Side side) { return worlds_[side]->timeline(); }
  std::unique_ptr<broker::SiteLink> Connect(EndPointer from, const std::string& address,
                                            const std::string& secret);
  void Accept(const EndPointer& from, const EndPointer& to, const std::string& secret);
  void Transmit(const EndPointer& to);
  void Deliver(const EndPointer& to, absl::AnyInvocable<void(broker::SiteHost&)> action);
  void Reset(const EndPointer& end, const std::string& why);
  void StrikeForEver();

  const WanSetup setup_;
  const Worlds worlds_;
  base::Rng rng_;
  std::map<std::pair<Side, NodeId>, uint64_t> begun_;  // The life in which a SiteHost has begun.
  std::vector<std::pair<EndPointer, EndPointer>> connections_;
  const std::shared_ptr<Wan*> self_ = std::make_shared<Wan*>(this);  // Null after destruction.
  bool is_disturbed_ = false;
  bool is_calm_ = false;
  bool is_severed_ = false;
  uint64_t faults_ = 0;
};

}  // namespace warren::standby_sim
