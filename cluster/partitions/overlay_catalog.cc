#include "cluster/partitions/overlay_catalog.h"

#include <algorithm>
#include <set>
#include <type_traits>
#include <variant>

#include "cluster/catalog/state_of.h"

namespace warren::cluster {
namespace {

Outcome Refused(amqp::ReplyError error) {
  Outcome outcome;
  outcome.error = std::move(error);
  return outcome;
}
Outcome Refused(std::string_view why) {
  return Refused(amqp::Refuse(amqp::ReplyCode::kResourceError, why));
}
Outcome StateWithoutMajority() { return Refused(OverlayCatalog::NeedsMajority()); }

// Returns a record with enough fields to report a deletion.
std::shared_ptr<const Queue> RecordOf(const DeclareQueue& declare) {
  Queue queue;
  queue.vhost = declare.vhost;
  queue.name = declare.name;
  queue.group = declare.group;
  queue.durable = declare.durable;
  queue.owner = declare.exclusive;
  queue.members = declare.members;
  return std::make_shared<const Queue>(std::move(queue));
}

Exchange RecordOf(const DeclareExchange& declare) {
  Exchange exchange;
  exchange.vhost = declare.vhost;
  exchange.name = declare.name;
  exchange.type = declare.type;
  exchange.arguments = declare.arguments;
  return exchange;
}

// A merge refuses nothing. Without an operator's quota, kOverlayMax is the only limit.
Outcome ApplyWithinSetQuota(Catalog& view, const Command& command, std::vector<Change>* changes) {
  const std::string* const name = ChargedVhost(command);
  const VhostContent* const vhost = name == nullptr ? nullptr : view.state().FindVhost(*name);
  return vhost != nullptr && vhost->vhost->limits.max_definition_bytes
             ? view.ApplyWithinQuota(command, 0, changes)
             : view.Apply(command, changes);
}

}  // namespace

amqp::ReplyError OverlayCatalog::NeedsMajority() {
  return amqp::Refuse(
      amqp::ReplyCode::kResourceError,
      "this node cannot reach a majority of the cluster, which this operation requires");
}

amqp::ReplyError OverlayCatalog::IsSealed() {
  return amqp::Refuse(amqp::ReplyCode::kResourceError,
                      "this node's definitions are being merged with those of the other nodes; try "
                      "again in a few seconds");
}

// ---- State that survives a restart ------------------------------------------------------------

void OverlayCatalog::Restore(OwnDefinitions found) {
  seal_ = found.seal;
  queues_made_ = found.queues_made;
  std::set<Name> gone;
  for (ProvisionalQueue& queue : found.overlay.queues) {
    Name name(queue.declare.vhost, queue.declare.name);
    if (queue.IsTransient()) {
      gone.insert(std::move(name));
      continue;
    }
    auto record = RecordOf(queue.declare);
    queues_.emplace(std::move(name),
                    OwnQueue{.declare = std::move(queue.declare), .record = std::move(record)});
  }
  for (DeclareExchange& exchange : found.overlay.exchanges) {
    Name name(exchange.vhost, exchange.name);
    exchanges_.emplace(std::move(name), std::move(exchange));
  }
  for (const Binding& binding : found.overlay.bindings) {
    const bool is_whole = binding.kind == DestinationKind::kExchange ||
                          !gone.contains({binding.vhost, binding.destination});
    if (is_whole && bindings_[binding.vhost].Add(std::make_shared<const Binding>(binding)))
      ++bindings_count_;
  }
  view_.reset();
}

OwnDefinitions OverlayCatalog::Contents() const {
  OwnDefinitions contents{.overlay = {}, .seal = seal_, .queues_made = queues_made_};
  for (const auto& [name, own] : queues_) {
    contents.overlay.queues.push_back({.declare = own.declare, .messages = 0});
  }
  for (const auto& [name, exchange] : exchanges_) contents.overlay.exchanges.push_back(exchange);
  for (const auto& [vhost, bindings] : bindings_) {
    bindings.ForEach([&contents](const std::shared_ptr<const Binding>& binding) {
      contents.overlay.bindings.push_back(*binding);
    });
  }
  return contents;
}

// ---- The combined view ------------------------------------------------------------------------

void OverlayCatalog::Build(const Catalog& cluster, std::vector<Change>* own) {
  std::vector<Change> all;
  cluster.Describe(&all);
  view_ = std::make_unique<Catalog>(StateOf(all));
  std::vector<Change> hidden;
  for (const auto& [name, exchange] : exchanges_) {
    view_->Apply(DeleteExchange{.vhost = name.first, .name = name.second, .if_unused = false},
                 &hidden);
    DeclareExchange declare = exchange;
    declare.if_exists = IfExists::kKeep;
    view_->Apply(declare, own);
  }
  for (auto& [name, queue] : queues_) AddToView(&queue, own);
  for (const auto& [vhost, bindings] : bindings_) {
    bindings.ForEach([this, own](const std::shared_ptr<const Binding>& binding) {
      view_->Apply(AddBinding{*binding}, own);
    });
  }
}

// The cluster may have a queue with this name, and may already have adopted this queue.
void OverlayCatalog::AddToView(OwnQueue* own, std::vector<Change>* changes) {
  std::vector<Change> hidden;
  const GroupId group = own->declare.group;
  if (const Shared<Queue>* adopted = view_->state().FindQueue(group)) {
    const Shared<Queue> known = *adopted;
    view_->Apply(DeleteQueue{.vhost = known->vhost, .name = known->name, .group = group}, &hidden);
  }
  view_->Apply(ForgetGroups{.groups = {group}}, &hidden);
  view_->Apply(
      DeleteQueue{.vhost = own->declare.vhost, .name = own->declare.name, .group = GroupId()},
      &hidden);
  DeclareQueue declare = own->declare;
  declare.if_exists = IfExists::kKeep;
  const Outcome outcome = view_->Apply(declare, changes);
  // Otherwise its vhost was deleted.
  if (outcome.queue != nullptr) own->record = outcome.queue;
}

void OverlayCatalog::Describe(const Catalog& cluster, std::vector<Change>* changes) {
  view_.reset();
  if (!empty()) Build(cluster, changes);
}

// ---- Changes of the cluster's catalog ---------------------------------------------------------

bool OverlayCatalog::HasOwnEndpoint(const Binding& binding) const {
  const Name to(binding.vhost, binding.destination);
  const bool is_to_own =
      binding.kind == DestinationKind::kQueue ? queues_.contains(to) : exchanges_.contains(to);
  return is_to_own || exchanges_.contains({binding.vhost, binding.source});
}

bool OverlayCatalog::IsOwn(const Binding& binding) const {
  const auto bindings = bindings_.find(binding.vhost);
  if (bindings == bindings_.end()) return false;
  Binding canonical = binding;
  canonical.arguments = binding.arguments.Sorted();
  return bindings->second.Find(canonical) != nullptr;
}

bool OverlayCatalog::IsHidden(const Change& change) const {
  const auto has_queue = [this](const Queue& queue) {
    if (queues_.contains({queue.vhost, queue.name})) return true;
    // The cluster may have renamed it.
    const auto is_it = [&queue](const auto& own) {
      return own.second.declare.group == queue.group;
    };
    return queue.group >= kFirstProvisionalGroup &&
           std::any_of(queues_.begin(), queues_.end(), is_it);
  };
  return std::visit(
      [&](const auto& each) {
        using Kind = std::decay_t<decltype(each)>;
        if constexpr (std::is_same_v<Kind, QueuePut> || std::is_same_v<Kind, QueueGone>) {
          return has_queue(*each.queue);
        } else if constexpr (std::is_same_v<Kind, ExchangePut> ||
                             std::is_same_v<Kind, ExchangeGone>) {
          return exchanges_.contains({each.exchange->vhost, each.exchange->name});
        } else if constexpr (std::is_same_v<Kind, BindingAdded> ||
                             std::is_same_v<Kind, BindingRemoved>) {
          return HasOwnEndpoint(*each.binding) || IsOwn(*each.binding);
        } else {
          return false;
        }
      },
      change);
}

std::vector<Change> OverlayCatalog::Show(std::span<const Change> changes) {
  view_.reset();
  std::vector<Change> shown;
  for (const Change& change : changes) {
    if (!IsHidden(change)) shown.push_back(change);
  }
  return shown;
}

// ---- Provisional definitions ------------------------------------------------------------------

bool OverlayCatalog::Concerns(const Command& command) const {
  return std::visit(
      [this](const auto& each) {
        using Kind = std::decay_t<decltype(each)>;
        if constexpr (std::is_same_v<Kind, DeclareQueue> || std::is_same_v<Kind, DeleteQueue>) {
          return queues_.contains({each.vhost, each.name});
        } else if constexpr (std::is_same_v<Kind, DeclareExchange> ||
                             std::is_same_v<Kind, DeleteExchange>) {
          return exchanges_.contains({each.vhost, each.name});
        } else if constexpr (std::is_same_v<Kind, AddBinding> ||
                             std::is_same_v<Kind, RemoveBinding>) {
          return HasOwnEndpoint(each.binding) || IsOwn(each.binding);
        } else {
          return false;
        }
      },
      command);
}

Outcome OverlayCatalog::Define(const Command& command, const Catalog& cluster,
                               std::vector<Change>* changes) {
  if (view_ == nullptr) {
    std::vector<Change> told_before;
    Build(cluster, &told_before);
  }
  if (auto known = view_->Confirm(command)) return *std::move(known);
  if (seal_) return Refused(IsSealed());
  return std::visit(
      [this, changes](const auto& each) {
        if constexpr (requires { Do(each, changes); }) {
          return Do(each, changes);
        } else {
          return StateWithoutMajority();
        }
      },
      command);
}

Outcome OverlayCatalog::Do(const DeclareQueue& command, std::vector<Change>* changes) {
  if (size() >= kOverlayMax)
    return Refused(
        "this node has reached the limit for definitions without a majority of the cluster");
  OwnQueue own{.declare = command, .record = nullptr};
  own.declare.members = {self_};
  own.declare.group = ProvisionalGroup(self_, queues_made_);
  std::vector<Change> made;
  Outcome outcome = ApplyWithinSetQuota(*view_, own.declare, &made);
  if (outcome.error) return outcome;
  if (outcome.queue->traits().is_always_replicated) {
    view_.reset();
    return StateWithoutMajority();
  }
  ++queues_made_;
  own.declare.arguments =
      // Includes the type, because the default type may change.
      outcome.queue->arguments.Unpack();
  own.record = outcome.queue;
  queues_.emplace(Name(command.vhost, command.name), std::move(own));
  changes->insert(changes->end(), made.begin(), made.end());
  return outcome;
}

Outcome OverlayCatalog::Do(const DeclareExchange& command, std::vector<Change>* changes) {
  if (size() >= kOverlayMax)
    return Refused(
        "this node has reached the limit for definitions without a majority of the cluster");
  Outcome outcome = ApplyWithinSetQuota(*view_, command, changes);
  if (!outcome.error) exchanges_.emplace(Name(command.vhost, command.name), command);
  return outcome;
}

Outcome OverlayCatalog::Do(const AddBinding& command, std::vector<Change>* changes) {
  if (size() >= kOverlayMax)
    return Refused(
        "this node has reached the limit for definitions without a majority of the cluster");
  const size_t told = changes->size();
  Outcome outcome = ApplyWithinSetQuota(*view_, command, changes);
  for (size_t i = told; i < changes->size(); ++i) {
    const auto* const added = std::get_if<BindingAdded>(&(*changes)[i]);
    if (added == nullptr) continue;
    if (bindings_[added->binding->vhost].Add(added->binding)) ++bindings_count_;
  }
  return outcome;
}

Outcome OverlayCatalog::Do(const DeleteQueue& command, std::vector<Change>* changes) {
  const bool is_own = queues_.contains({command.vhost, command.name});
  return is_own ? Remove(command, changes) : StateWithoutMajority();
}
Outcome OverlayCatalog::Do(const DeleteExchange& command, std::vector<Change>* changes) {
  const bool is_own = exchanges_.contains({command.vhost, command.name});
  return is_own ? Remove(command, changes) : StateWithoutMajority();
}
Outcome OverlayCatalog::Do(const RemoveBinding& command, std::vector<Change>* changes) {
  return IsOwn(command.binding) ? Remove(command, changes) : StateWithoutMajority();
}

// The cluster's catalog receives the same command for its own queues.
Outcome OverlayCatalog::Do(const DropOwner& command, std::vector<Change>* changes) {
  std::vector<DeleteQueue> gone;
  for (const auto& [name, own] : queues_) {
    const auto& owner = own.declare.exclusive;
    const bool is_its = owner && command.connection && owner->node == command.node &&
                        owner->incarnation == command.incarnation &&
                        owner->connection == *command.connection;
    if (is_its) gone.push_back({.vhost = name.first, .name = name.second, .group = {}});
  }
  for (const DeleteQueue& queue : gone) Remove(queue, changes);
  return {};
}

// Deletes an object and its bindings. An auto-delete exchange of the cluster is not deleted with
// its last binding, because only the cluster may decide that.
Outcome OverlayCatalog::Remove(const Command& command, std::vector<Change>* changes) {
  std::vector<Change> gone;
  Outcome outcome = view_->Apply(command, &gone);
  for (const Change& change : gone) {
    if (Forget(change)) {
      changes->push_back(change);
    } else {
      view_.reset();
    }
  }
  return outcome;
}

bool OverlayCatalog::Forget(const Change& change) {
  if (const auto* const queue = std::get_if<QueueGone>(&change)) {
    return queues_.erase({queue->queue->vhost, queue->queue->name}) > 0;
  }
  if (const auto* const exchange = std::get_if<ExchangeGone>(&change)) {
    return exchanges_.erase({exchange->exchange->vhost, exchange->exchange->name}) > 0;
  }
  if (const auto* const binding = std::get_if<BindingRemoved>(&change)) {
    if (!IsOwn(*binding->binding)) return false;
    --bindings_count_;
    return bindings_[binding->binding->vhost].Remove(*binding->binding);
  }
  return true;  // Other changes that deleting a queue causes.
}

// ---- Settling ---------------------------------------------------------------------------------

void OverlayCatalog::Settle(const Catalog& cluster, std::vector<Change>* changes) {
  for (const auto& [vhost, bindings] : bindings_) {
    bindings.ForEach([changes](const std::shared_ptr<const Binding>& binding) {
      changes->emplace_back(BindingRemoved{binding});
    });
  }
  SettleQueues(cluster.state(), changes);
  SettleExchanges(cluster.state(), changes);
  ReportHidden(cluster.state(), changes);
  queues_.clear();
  exchanges_.clear();
  bindings_.clear();
  bindings_count_ = 0;
  seal_.reset();
  view_.reset();
}

void OverlayCatalog::SettleQueues(const State& cluster, std::vector<Change>* changes) const {
  for (const auto& [name, own] : queues_) {
    const Shared<Queue>* const adopted = cluster.FindQueue(own.declare.group);
    const Shared<Queue>* const namesake = cluster.FindQueue(name.first, name.second);
    const bool has_stayed = namesake != nullptr && (*namesake)->group == own.declare.group;
    if (!has_stayed) changes->emplace_back(QueueGone{own.record});
    if (adopted != nullptr) {
      const bool is_changed = (*adopted)->config != own.record->config;
      changes->emplace_back(QueuePut{.queue = *adopted, .config_changed = is_changed});
    } else {
      changes->emplace_back(GroupToDelete{{.group = own.declare.group,
                                           .members = {self_},
                                           .durability = own.record->durability()}});
    }
    if (!has_stayed && namesake != nullptr) {
      changes->emplace_back(QueuePut{.queue = *namesake, .config_changed = false});
    }
  }
}

void OverlayCatalog::SettleExchanges(const State& cluster, std::vector<Change>* changes) const {
  for (const auto& [name, own] : exchanges_) {
    const Shared<Exchange>* const now = cluster.FindExchange(name.first, name.second);
    const bool is_same = now != nullptr && (*now)->type == own.type &&
                         amqp::SameTable((*now)->arguments.Unpack(), own.arguments);
    if (!is_same) {
      changes->emplace_back(ExchangeGone{std::make_shared<const Exchange>(RecordOf(own))});
    }
    if (now != nullptr) changes->emplace_back(ExchangePut{*now});
  }
}

void OverlayCatalog::ReportHidden(const State& cluster, std::vector<Change>* changes) const {
  std::set<Shared<Binding>> told;
  const auto tell = [&told, changes](const Shared<Binding>& binding) {
    if (binding != nullptr && told.insert(binding).second) {
      changes->emplace_back(BindingAdded{binding});
    }
  };
  for (const auto& [vhost, content] : cluster.vhosts()) {
    const BindingIndex& bindings = content.bindings;
    for (auto own = queues_.lower_bound({vhost, ""}); own != queues_.end(); ++own) {
      if (own->first.first != vhost) break;
      for (const auto& each : bindings.ToDestination(DestinationKind::kQueue, own->first.second)) {
        tell(each);
      }
    }
    for (auto own = exchanges_.lower_bound({vhost, ""}); own != exchanges_.end(); ++own) {
      if (own->first.first != vhost) break;
      for (const auto& each : bindings.FromSource(own->first.second)) tell(each);
      for (const auto& each :
           bindings.ToDestination(DestinationKind::kExchange, own->first.second)) {
        tell(each);
      }
    }
    const auto own = bindings_.find(vhost);
    if (own == bindings_.end()) continue;
    own->second.ForEach([&](const Shared<Binding>& binding) { tell(bindings.Find(*binding)); });
  }
}

}  // namespace warren::cluster
