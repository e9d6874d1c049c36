#include "broker/topology/vhost_view.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

#include "cluster/catalog/policies.h"

namespace warren::broker {
namespace {

std::string KeyWithinSource(const cluster::Binding& binding) {
  std::string key = absl::StrCat(binding.destination.size(), ":", binding.key.size(), ":",
                                 binding.destination, binding.key);
  key += binding.arguments.bytes();
  return key;
}

}  // namespace

uint32_t VhostView::Slots::Take() {
  if (free.empty()) return next++;
  const uint32_t slot = free.Nth(0).key;
  free.Erase(slot);
  return slot;
}

void VhostView::Slots::Free(uint32_t slot) { free.Edit(slot) = 1; }

const QueuePointer* VhostView::FindQueue(std::string_view name) const {
  const NamedQueue* queue = queues_.Find(name);
  return queue == nullptr ? nullptr : &queue->record;
}

const ExchangeView* VhostView::FindExchange(std::string_view name) const {
  const uint32_t* slot = exchange_names_.Find(name);
  return slot == nullptr ? nullptr : exchanges_.Find(*slot)->get();
}

const cluster::Parameter* VhostView::FindParameter(std::string_view component,
                                                   std::string_view name) const {
  const Parameters* parameters = parameters_.Find(component);
  if (parameters == nullptr) return nullptr;
  const StoredParameter* const parameter = parameters->Find(name);
  return parameter == nullptr ? nullptr : parameter->record.get();
}

uint64_t VhostView::BirthOf(const cluster::Parameter& parameter) const {
  const Parameters* const parameters = parameters_.Find(parameter.component);
  const StoredParameter* const found =
      parameters == nullptr ? nullptr : parameters->Find(parameter.name);
  return found == nullptr ? 0 : found->birth;
}

amqp::Table VhostView::EffectivePolicy(const cluster::Queue& queue) const {
  const auto find = [this](cluster::PolicyKind kind, const std::string& name) {
    const auto* const policy = PoliciesOf(kind).Find(name);
    return policy == nullptr ? nullptr : policy->get();
  };
  return cluster::EffectivePolicy(find(cluster::PolicyKind::kUser, queue.policy),
                                  find(cluster::PolicyKind::kOperator, queue.operator_policy));
}

void VhostView::Put(std::shared_ptr<const cluster::Vhost> record) { record_ = std::move(record); }

void VhostView::Apply(const cluster::QueuePut& change) {
  const std::string& name = change.queue->name;
  const bool is_new = queues_.Find(name) == nullptr;
  NamedQueue& queue = queues_.Edit(name);
  if (is_new) queue.slot = free_queue_slots_.Take();
  queue.record = change.queue;
  queue_slots_.Edit(queue.slot) = change.queue;
}

// The bindings were already removed, so nothing refers to the slot any more.
void VhostView::Apply(const cluster::QueueGone& change) {
  const NamedQueue* queue = queues_.Find(change.queue->name);
  if (queue == nullptr) return;
  const uint32_t slot = queue->slot;
  queue_slots_.Edit(slot) = nullptr;
  queues_.Erase(change.queue->name);
  free_queue_slots_.Free(slot);
}

void VhostView::Apply(const cluster::ExchangePut& change) {
  const cluster::Exchange& record = *change.exchange;
  const uint32_t* known = exchange_names_.Find(record.name);
  const uint32_t slot = known == nullptr ? free_exchange_slots_.Take() : *known;
  if (known == nullptr) exchange_names_.Edit(record.name) = slot;
  ExchangeView& exchange = exchanges_.Edit(slot).Edit();
  exchange.record_ = change.exchange;
  exchange.delays_ = Delays(record);
  if (known != nullptr) return;  // The arguments that determine the router cannot change.
  exchange.slot_ = slot;
  exchange.kind_ = KindOf(record);
  exchange.router_ = Router(exchange.kind_, record.arguments);
}

void VhostView::Apply(const cluster::ExchangeGone& change) {
  const uint32_t* known = exchange_names_.Find(change.exchange->name);
  if (known == nullptr) return;
  const uint32_t slot = *known;
  exchanges_.Erase(slot);
  exchange_names_.Erase(change.exchange->name);
  free_exchange_slots_.Free(slot);
}

bool VhostView::FindDestination(const cluster::Binding& binding, Destination* destination) const {
  if (binding.kind == cluster::DestinationKind::kQueue) {
    const NamedQueue* queue = queues_.Find(binding.destination);
    if (queue != nullptr) *destination = Destination::Queue(queue->slot);
    return queue != nullptr;
  }
  const uint32_t* slot = exchange_names_.Find(binding.destination);
  if (slot != nullptr) *destination = Destination::Exchange(*slot);
  return slot != nullptr;
}

ExchangeView* VhostView::EditSource(const cluster::Binding& binding) {
  const uint32_t* slot = exchange_names_.Find(binding.source);
  if (slot == nullptr) return nullptr;
  unsealed_.push_back(*slot);
  return &exchanges_.Edit(*slot).Edit();
}

const QueuePointer* VhostView::FindStream(std::string_view name) const {
  const QueuePointer* const queue = FindQueue(name);
  return queue != nullptr && (*queue)->traits().is_stream ? queue : nullptr;
}

bool VhostView::IsToStream(const cluster::Binding& binding) const {
  return binding.kind == cluster::DestinationKind::kQueue &&
         FindStream(binding.destination) != nullptr;
}

void VhostView::Apply(const cluster::BindingAdded& change) {
  Destination destination;
  if (!FindDestination(*change.binding, &destination)) return;
  ExchangeView* source = EditSource(*change.binding);
  if (source == nullptr) return;
  source->router_.Add(*change.binding, destination);
  if (IsToStream(*change.binding)) {
    source->to_streams_.Edit(KeyWithinSource(*change.binding)) = change.binding;
  }
}

void VhostView::Apply(const cluster::BindingRemoved& change) {
  Destination destination;
  if (!FindDestination(*change.binding, &destination)) return;
  ExchangeView* source = EditSource(*change.binding);
  if (source == nullptr) return;
  source->router_.Remove(*change.binding, destination);
  if (IsToStream(*change.binding)) source->to_streams_.Erase(KeyWithinSource(*change.binding));
}

void VhostView::Apply(const cluster::PolicyPut& change) {
  PoliciesOf(change.kind).Edit(change.policy->name) = change.policy;
}

void VhostView::Apply(const cluster::PolicyGone& change) {
  PoliciesOf(change.kind).Erase(change.policy->name);
}

void VhostView::Apply(const cluster::ParameterPut& change) {
  StoredParameter& stored =
      parameters_.Edit(change.parameter->component).Edit(change.parameter->name);
  if (stored.record == nullptr) stored.birth = deleted_parameters_;
  stored.record = change.parameter;
}

void VhostView::Apply(const cluster::ParameterGone& change) {
  if (parameters_.Find(change.parameter->component) == nullptr) return;
  Parameters& rest = parameters_.Edit(change.parameter->component);
  rest.Erase(change.parameter->name);
  ++deleted_parameters_;
  if (rest.empty()) parameters_.Erase(change.parameter->component);
}

void VhostView::Seal() {
  std::ranges::sort(unsealed_);
  unsealed_.erase(std::unique(unsealed_.begin(), unsealed_.end()), unsealed_.end());
  for (const uint32_t slot : unsealed_) {
    if (exchanges_.Find(slot) != nullptr) exchanges_.Edit(slot).Edit().router_.Seal();
  }
  unsealed_ = {};
}

}  // namespace warren::broker
