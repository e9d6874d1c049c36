#include "broker/exchange_history.h"

#include <utility>
#include <variant>

#include "broker/limits/fan_out.h"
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
  // Like all deliveries of the history, this is not guaranteed. A full queue gets nothing, and a
  // vhost near a quota gets only the latest messages.
  if (!handle->BeginBatch(nullptr)) return;
  size_t count = 0;
  for (; count < messages->size(); ++count) {
    const size_t bytes = (*messages)[messages->size() - count - 1].content.size();
    const RateDemand rates =
        MessageDemand(count % kCopiesPerMessage == 0 ? 1 : 0, bytes / kCopiesPerMessage);
    if (!meter->TryReserve(**queue, DemandIn(**queue, bytes), rates)) break;
  }
  for (size_t i = messages->size() - count; i < messages->size(); ++i) {
    RecentMessage recent = (*messages)[i];
    handle->Publish(nullptr, {}, std::move(recent.message), std::move(recent.content));
  }
  handle->EndBatch();
}

}  // namespace warren::broker
