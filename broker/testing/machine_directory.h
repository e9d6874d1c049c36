#pragma once

#include <deque>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"

#include "broker/ports/directory.h"
#include "broker/testing/machine_handles.h"
#include "broker/topology/topology.h"
#include "cluster/catalog/catalog.h"

namespace warren::broker::testing {

// A directory with a catalog in memory: requests wait until Pump(). Updates the topology, and
// creates a machine for each queue of the catalog.
//
// Thread safety: one thread.
class MachineDirectory final : public Directory {
 public:
  // `handles` must outlive it.
  explicit MachineDirectory(MachineHandles* handles);

  void DeclareQueue(cluster::DeclareQueue command, ResultFn<QueueDeclared> done) override;
  void CountMessages(std::shared_ptr<const cluster::Queue> queue,
                     ResultFn<QueueDeclared> done) override;
  void DeleteQueueAs(const std::string& user, std::shared_ptr<const cluster::Queue> queue,
                     DeleteConditions conditions, ResultFn<MessagesGone> done) override;
  void PurgeQueue(std::shared_ptr<const cluster::Queue> queue,
                  ResultFn<MessagesGone> done) override;
  void FindBindings(cluster::Binding like, ResultFn<Bindings> done) override;
  void SubmitAs(const std::string& user, cluster::Command command, ResultFn<Changed> done) override;

  // Answers one request. Returns false if there is none.
  bool Pump();
  // Executes a command immediately, for the setup of a test.
  cluster::Outcome Apply(cluster::Command command);
  // Restarts with this catalog, like a node that starts with a snapshot. Its queues are empty.
  void Restore(cluster::Catalog catalog);

  // Calls `listener` after each later change of the catalog.
  using Listener = absl::AnyInvocable<void(const std::vector<cluster::Change>&)>;
  void Listen(Listener listener) { listener_ = std::move(listener); }

  const std::shared_ptr<const Topology>& topology() const { return topology_; }
  const cluster::Catalog& catalog() const { return catalog_; }
  // Returns null if there is none.
  std::shared_ptr<const cluster::Queue> Find(std::string_view vhost, std::string_view name) const;
  std::shared_ptr<const cluster::Queue> Find(cluster::GroupId group) const;
  size_t asked() const { return asked_.size(); }

 private:
  void Follow(const std::vector<cluster::Change>& changes);
  QueueDeclared Look(std::shared_ptr<const cluster::Queue> queue);

  MachineHandles* const handles_;
  cluster::Catalog catalog_;
  std::shared_ptr<const Topology> topology_;
  Listener listener_;
  std::deque<absl::AnyInvocable<void()>> asked_;
};

}  // namespace warren::broker::testing
