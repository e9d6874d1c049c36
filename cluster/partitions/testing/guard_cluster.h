// GuardCluster: some nodes with partition guards, a failure detector without delay, and one
// catalog.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/catalog/catalog.h"
#include "cluster/partitions/guard.h"
#include "cluster/partitions/healing.h"

namespace warren::cluster::testing {

// Long enough for all expected events.
inline constexpr absl::Duration kWhile = absl::Seconds(2);

// Nodes have the names "a", "b", ... All events happen in Pass(), in steps of 100 ms: each running
// node observes its surroundings and executes its orders.
class GuardCluster {
 public:
  GuardCluster(const std::vector<std::string>& names, PartitionPolicy policy);

  void Cut(std::string_view a, std::string_view b);       // In both directions.
  void CutOff(std::string_view name);                     // From all other nodes.
  void Split(const std::vector<std::string_view>& side);  // From all other nodes.
  void Mend(std::string_view a, std::string_view b);
  void MendAll() { cuts_.clear(); }
  void Kill(std::string_view name) { Find(name).guard.reset(); }
  void Start(std::string_view name);

  void Pass(absl::Duration time);
  void Look(std::string_view name);  // Runs one step of this node without advancing the time.

  ServiceState ServiceStateOf(std::string_view name) { return Find(name).guard->service_state(); }
  bool Serves(std::string_view name) { return ServiceStateOf(name) == ServiceState::kServing; }
  bool AllServe();

  // Simulates a client of a provisional node.
  void DefineQueue(std::string_view home, std::string queue, uint64_t messages = 0);
  Overlay& OverlayOf(std::string_view name) { return Find(name).overlay; }
  void SetConnections(std::string_view name, uint64_t count) { Find(name).connections = count; }

  const State& catalog() const { return catalog_.state(); }
  bool HasQueue(std::string_view name) const { return catalog().FindQueue("/", name) != nullptr; }
  const Healing& healing() const { return healing_; }
  // Records which nodes stopped and resumed for a healing, in order: "a stops".
  const std::vector<std::string>& events() const { return events_; }
  size_t orders() const { return orders_; }  // Number of orders of all kinds, to all nodes.

 private:
  struct Node {
    Member member;
    uint64_t life = 0;
    std::unique_ptr<PartitionGuard> guard;  // Null while the node is down.
    CatchUpNumber caught_up;
    Overlay overlay;
    std::optional<Seal> seal;
    uint64_t connections = 1;
    Healing healing;  // As of the last time with a majority.
    replication::Matrix rows;
  };

  Node& Find(std::string_view name);
  bool Works(const Node& a, const Node& b) const;
  bool HasMajority(const Node& node) const;
  replication::MatrixRow RowOf(const Node& node);
  void UpdateRows(Node& node);
  void Observe(Node& node);
  void Execute(Node& node, const Order& order);
  void Apply(const HealingEntry& entry);

  const PartitionPolicy policy_;
  std::vector<Node> nodes_;
  std::vector<Member> members_;
  std::set<std::pair<NodeId, NodeId>> cuts_;
  struct Link {
    bool works = false;
    MonotonicTime since;
  };
  std::map<std::pair<NodeId, NodeId>, Link> links_;  // As last observed.
  MonotonicTime now_{absl::Hours(1)};
  Catalog catalog_;
  Healing healing_;
  std::vector<std::string> events_;
  size_t orders_ = 0;
};

}  // namespace warren::cluster::testing
