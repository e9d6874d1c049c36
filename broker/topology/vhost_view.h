// VhostView: a vhost in a topology.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "amqp/table.h"
#include "base/containers/copy_on_write.h"
#include "base/containers/persistent_array.h"
#include "base/containers/persistent_map.h"
#include "broker/routing/exchange_kind.h"
#include "broker/routing/route_input.h"
#include "broker/routing/router.h"
#include "broker/topology/route_buffer.h"
#include "cluster/catalog/records/change.h"
#include "cluster/catalog/records/records.h"

namespace warren::broker {

// An exchange with its bindings.
class ExchangeView {
 public:
  const cluster::Exchange& record() const { return *record_; }
  const std::shared_ptr<const cluster::Exchange>& record_pointer() const { return record_; }
  ExchangeKind kind() const { return kind_; }
  bool delays() const { return delays_; }  // See Delays().
  size_t binding_count() const { return router_.size(); }
  template <typename Visit>  // const cluster::Binding&; in any order
  void ForEachBindingToStream(Visit visit) const {
    to_streams_.ForEach([&](const std::string&, const auto& binding) { visit(*binding); });
  }

 private:
  friend class VhostView;

  std::shared_ptr<const cluster::Exchange> record_;
  ExchangeKind kind_ = ExchangeKind::kNone;
  bool delays_ = false;
  uint32_t slot_ = 0;
  Router router_;
  // Super streams need the arguments of these bindings, which routers do not keep.
  base::PersistentMap<std::string, std::shared_ptr<const cluster::Binding>> to_streams_;
};

// Queues and exchanges have a name and a slot, a small number that is reused after their deletion.
// Bindings refer to slots.
//
//   name --> slot, record                   FindQueue(), the default exchange
//   exchange --> router --> slots --> record     all other exchanges
//
// So a policy that changes 100,000 queues changes 100,000 records but no router, and an exchange is
// found quickly regardless of the number of its bindings. Copies share memory.
class VhostView {
 public:
  const cluster::Vhost& record() const { return *record_; }

  // Return null for unknown names. Results are valid while the topology exists.
  const QueuePointer* FindQueue(std::string_view name) const;
  const QueuePointer* FindStream(std::string_view name) const;    // Not a queue of another type.
  const ExchangeView* FindExchange(std::string_view name) const;  // "" is the default exchange.
  // A parameter of an extension; see cluster::Parameter.
  const cluster::Parameter* FindParameter(std::string_view component, std::string_view name) const;

  // Returns a number that increases if the parameter is deleted and set again, and otherwise does
  // not. It differs between nodes.
  uint64_t BirthOf(const cluster::Parameter& parameter) const;

  // Returns the merged definition of the queue's policies.
  amqp::Table EffectivePolicy(const cluster::Queue& queue) const;

  size_t queue_count() const { return queues_.size(); }
  size_t exchange_count() const { return exchanges_.size(); }

  // The ForEach functions call visit() in any order, with const QueuePointer&, const ExchangeView&
  // and so on.
  template <typename Visit>
  void ForEachQueue(Visit visit) const {
    queues_.ForEach([&](const std::string&, const NamedQueue& queue) { visit(queue.record); });
  }
  template <typename Visit>
  void ForEachExchange(Visit visit) const {
    exchanges_.ForEach([&](uint32_t, const base::CopyOnWrite<ExchangeView>& it) { visit(*it); });
  }
  template <typename Visit>  // const cluster::Parameter&
  void ForEachParameter(std::string_view component, Visit visit) const {
    const Parameters* parameters = parameters_.Find(component);
    if (parameters == nullptr) return;
    parameters->ForEach(
        [&](const std::string&, const auto& parameter) { visit(*parameter.record); });
  }
  template <typename Visit>  // const cluster::Policy&
  void ForEachPolicy(cluster::PolicyKind kind, Visit visit) const {
    PoliciesOf(kind).ForEach([&](const std::string&, const auto& policy) { visit(*policy); });
  }

 private:
  friend class Topology;

  struct NamedQueue {
    QueuePointer record;
    uint32_t slot = 0;
  };
  // All slots below `next` that are not in `free` are in use.
  struct Slots {
    uint32_t Take();
    void Free(uint32_t slot);
    uint32_t next = 0;
    base::PersistentMap<uint32_t, uint8_t> free;
  };
  struct StoredParameter {
    std::shared_ptr<const cluster::Parameter> record;
    uint64_t birth = 0;
  };
  using Parameters = base::PersistentMap<std::string, StoredParameter>;
  using Policies = base::PersistentMap<std::string, std::shared_ptr<const cluster::Policy>>;

  void Put(std::shared_ptr<const cluster::Vhost> record);
  void Apply(const cluster::QueuePut& change);
  void Apply(const cluster::QueueGone& change);
  void Apply(const cluster::ExchangePut& change);
  void Apply(const cluster::ExchangeGone& change);
  void Apply(const cluster::BindingAdded& change);
  void Apply(const cluster::BindingRemoved& change);
  void Apply(const cluster::PolicyPut& change);
  void Apply(const cluster::PolicyGone& change);
  void Apply(const cluster::ParameterPut& change);
  void Apply(const cluster::ParameterGone& change);
  // Call after a batch of changes, before other threads see the result.
  void Seal();
  bool MustSeal() const { return !unsealed_.empty(); }

  // Returns null if the exchange does not exist.
  ExchangeView* EditSource(const cluster::Binding& binding);
  bool IsToStream(const cluster::Binding& binding) const;
  bool FindDestination(const cluster::Binding& binding, Destination* destination) const;
  const Policies& PoliciesOf(cluster::PolicyKind kind) const {
    return kind == cluster::PolicyKind::kUser ? policies_ : operator_policies_;
  }
  Policies& PoliciesOf(cluster::PolicyKind kind) {
    return kind == cluster::PolicyKind::kUser ? policies_ : operator_policies_;
  }

  void Route(const ExchangeView& exchange, const RouteInput& input, RouteBuffer* buffer) const;
  void RouteAt(const ExchangeView& exchange, const RouteInput& input, RouteBuffer* buffer) const;
  void RouteByName(const RouteInput& input, RouteBuffer* buffer) const;
  bool IsLocal(Destination destination, cluster::NodeId node) const;

  std::shared_ptr<const cluster::Vhost> record_;
  base::PersistentMap<std::string, NamedQueue> queues_;
  base::PersistentArray<QueuePointer> queue_slots_;  // Null: free.
  base::PersistentMap<std::string, uint32_t> exchange_names_;
  base::PersistentMap<uint32_t, base::CopyOnWrite<ExchangeView>> exchanges_;
  Slots free_queue_slots_;
  Slots free_exchange_slots_;
  base::PersistentMap<std::string, Parameters> parameters_;  // By component.
  uint64_t deleted_parameters_ = 0;
  Policies policies_;
  Policies operator_policies_;
  std::vector<uint32_t> unsealed_;  // Slots of exchanges whose bindings have changed.
};

}  // namespace warren::broker
