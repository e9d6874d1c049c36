#include "broker/exchange_history.h"

#include <utility>
#include <variant>

#include "broker/routing/exchange_kind.h"

namespace warren::broker {

void ExchangeHistory::Note(const cluster::Exchange& exchange, RecentMessage message) {
  const std::optional<uint32_t> length = RecentHistoryLength(exchange);
  if (length) history_.Note(exchange.vhost, exchange.name, *length, std::move(message));
}

void ExchangeHistory::OnChanges(const Topology& topology, std::span<const cluster::Change> changes,
                                QueueHandles* handles, QuotaMeter* meter) {
  for (const cluster::Change& change : changes) {
    if (const auto* added = std::get_if<cluster::BindingAdded>(&change)) {
      OnBound(topology, *added->binding, handles, meter);
    } else if (const auto* gone = std::get_if<cluster::ExchangeGone>(&change)) {
      history_.Forget(gone->exchange->vhost, gone->exchange->name);
    }
  }
}

void ExchangeHistory::OnBound(const Topology& topology, const cluster::Binding& binding,
                              QueueHandles* handles, QuotaMeter* meter) {
  if (binding.kind != cluster::DestinationKind::kQueue) return;
  const auto* messages = history_.Find(binding.vhost, binding.source);
  const VhostView* vhost = topology.FindVhost(binding.vhost);
  if (messages == nullptr || vhost == nullptr) return;
  const QueuePointer* queue = vhost->FindQueue(binding.destination);
  if (queue == nullptr) return;
  const std::shared_ptr<QueueHandle> handle = handles->Open(*queue);
  for (const RecentMessage& recent : *messages) {
    queue::NewMessage message = recent.message;
    base::BytesChain content = recent.content;
    // Like all deliveries of the history, this is not guaranteed: if the queue or its vhost has no
    // room, the rest is skipped.
    if (!meter->TryReserve(**queue, DemandIn(**queue, content.size()), Overdraft::kNone)) return;
    if (!handle->Publish(nullptr, {}, std::move(message), std::move(content))) return;
  }
}

}  // namespace warren::broker
