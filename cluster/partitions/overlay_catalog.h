// OverlayCatalog: the catalog combined with the provisional definitions of a node.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/catalog/binding_index.h"
#include "cluster/catalog/catalog.h"
#include "cluster/partitions/observation.h"
#include "cluster/partitions/overlay.h"

namespace warren::cluster {

// The state that must survive a restart.
struct OwnDefinitions {
  Overlay overlay;
  std::optional<Seal> seal;
  // The number of queues ever created provisionally, so that ids are not reused.
  uint64_t queues_made = 0;
  friend bool operator==(const OwnDefinitions&, const OwnDefinitions&) = default;
};

// Combines the cluster's catalog with the objects that this node has defined while it had no
// majority. The resulting changes describe both as one catalog. A provisional object hides the
// cluster's object with the same name until healing has decided about it.
//
// `cluster` is always the current state of the cluster's catalog.
//
// Thread safety: use it on one thread at a time.
class OverlayCatalog {
 public:
  explicit OverlayCatalog(NodeId self) : self_(self) {}

  // Restores the state of an earlier run, except for transient queues and their bindings.
  void Restore(OwnDefinitions found);
  OwnDefinitions Contents() const;

  size_t size() const { return queues_.size() + exchanges_.size() + bindings_count_; }
  bool empty() const { return size() == 0; }
  const std::optional<Seal>& seal() const { return seal_; }
  void SetSeal(std::optional<Seal> seal) { seal_ = seal; }

  // Filters the changes of the cluster's catalog and returns the visible ones.
  std::vector<Change> Show(std::span<const Change> changes);
  // Appends all provisional objects to `changes`, for a view that contains only the cluster's
  // objects.
  void Describe(const Catalog& cluster, std::vector<Change>* changes);

  // True if the command refers to a provisional object.
  bool Concerns(const Command& command) const;
  // Executes a command only on this node. Refuses it if it would change an object of the cluster,
  // or while the overlay is sealed.
  Outcome Define(const Command& command, const Catalog& cluster, std::vector<Change>* changes);

  // Call this when the cluster's catalog contains the decisions about the overlay. Removes the
  // overlay and reports the differences. Queues that the cluster does not have are reported as
  // deleted.
  void Settle(const Catalog& cluster, std::vector<Change>* changes);

  static amqp::ReplyError NeedsMajority();
  static amqp::ReplyError IsSealed();  // The overlay cannot be changed now.

 private:
  using Name = std::pair<std::string, std::string>;  // Vhost and name.
  struct OwnQueue {
    DeclareQueue declare;
    std::shared_ptr<const Queue> record;
  };

  // Builds view_, the combined catalog, and appends the provisional objects to `own`.
  void Build(const Catalog& cluster, std::vector<Change>* own);
  void AddToView(OwnQueue* own, std::vector<Change>* changes);
  bool HasOwnEndpoint(const Binding& binding) const;
  bool IsOwn(const Binding& binding) const;
  bool IsHidden(const Change& change) const;
  // Removes a provisional object that was deleted. Returns false if it belongs to the cluster.
  bool Forget(const Change& change);
  void SettleQueues(const State& cluster, std::vector<Change>* changes) const;
  void SettleExchanges(const State& cluster, std::vector<Change>* changes) const;
  // Reports the cluster's bindings that were hidden.
  void ReportHidden(const State& cluster, std::vector<Change>* changes) const;

  Outcome Do(const DeclareQueue& command, std::vector<Change>* changes);
  Outcome Do(const DeclareExchange& command, std::vector<Change>* changes);
  Outcome Do(const AddBinding& command, std::vector<Change>* changes);
  Outcome Do(const DeleteQueue& command, std::vector<Change>* changes);
  Outcome Do(const DeleteExchange& command, std::vector<Change>* changes);
  Outcome Do(const RemoveBinding& command, std::vector<Change>* changes);
  Outcome Do(const DropOwner& command, std::vector<Change>* changes);
  Outcome Remove(const Command& command, std::vector<Change>* changes);

  const NodeId self_;
  std::map<Name, OwnQueue> queues_;
  std::map<Name, DeclareExchange> exchanges_;
  std::map<std::string, BindingIndex> bindings_;  // By vhost.
  size_t bindings_count_ = 0;
  std::optional<Seal> seal_;
  uint64_t queues_made_ = 0;
  std::unique_ptr<Catalog> view_;  // Null if it must be rebuilt.
};

}  // namespace warren::cluster
